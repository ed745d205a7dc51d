/**
 * The law of `kvctl load`: in a file of more than a few rows, changing one cell changes at most its
 * own row, or the load stops and names an option.
 */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { InputOptions } from '../../src/load/input.ts'
import { runs } from '../properties.ts'
import { ENCODINGS } from '../text-variants.ts'
import { load } from './read-input.ts'
import {
  COLUMNS,
  DAMAGE,
  ID_STYLES,
  NUMBERS,
  TEXTS,
  TIMES,
  TITLES,
  type Style,
} from './sample-cells.ts'

/** Mostly one style, with up to two rows of others, so that one more cell could tip the balance. */
const column = (styles: readonly Style[]) =>
  fc
    .tuple(
      fc.constantFrom(...styles),
      fc.array(fc.tuple(fc.nat(10), fc.constantFrom(...styles)), { maxLength: 2 }),
    )
    .map(
      ([usual, others]): Style =>
        (row) =>
          (others.find(([at]) => at === row)?.[1] ?? usual)(row),
    )

const columnsOf = (names: readonly (keyof typeof COLUMNS)[]) =>
  fc.tuple(...names.map((name) => column(COLUMNS[name])))

const MODES = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      names: fc.shuffledSubarray(Object.keys(COLUMNS) as (keyof typeof COLUMNS)[], {
        minLength: 1,
        maxLength: 4,
      }),
      options: fc.constantFrom<InputOptions>({}, { json: true }, { decimal: 'comma' }),
    }),
  },
  fc.record({
    names: fc.constantFrom(['untyped'] as const, ['note'] as const),
    options: fc
      .constantFrom<InputOptions>({}, { json: true }, { int: true }, { header: false })
      .map((it) => ({ ...it, target: undefined, wholeRow: undefined })),
  }),
)

const CASES = MODES.chain(({ names, options }) =>
  fc.record({
    names: fc.constant(names),
    options: fc.constant(options),
    styles: columnsOf(names),
    id: fc.constantFrom(...ID_STYLES),
    length: fc.integer({ min: 12, max: 30 }),
    title: fc.constantFrom(...TITLES),
    delimiter: fc.constantFrom(',', ';', '\t', '|'),
    ending: fc.constantFrom('complete', 'complete', 'extra delimiter', 'short'),
    encoding: fc.constantFrom(...Object.keys(ENCODINGS)),
    row: fc.nat(11),
    change: fc.nat(names.length - 1).chain((at) =>
      fc.record({
        at: fc.constant(at),
        cell: fc.oneof(
          { weight: 3, arbitrary: fc.constantFrom(...COLUMNS[names[at]!]) },
          fc.constantFrom(...NUMBERS, ...TIMES, ...TEXTS),
          fc.constantFrom(...DAMAGE),
        ),
      }),
    ),
  }),
)

/** The rows other than `own`, or undefined if the load stops and names an option. */
async function others(file: Buffer, options: InputOptions, ids: readonly string[], own: number) {
  try {
    const { documents } = await load(file, { ...options, accept: ['short-years', 'json-types'] })
    const prefix = 'target' in options ? '' : 'é:'
    return ids.map((id, at) => (at === own ? undefined : documents[prefix + id]))
  } catch (error) {
    assert.match(
      (error as Error).message,
      / --(?:decimal|date-order|quotes|delimiter|header-line|accept|text)/,
    )
    return undefined
  }
}

describe('kvctl load: one changed cell', () => {
  it('changes no other row of a CSV file, or stops the load and names an option', async () => {
    const seen = { compared: 0, stopped: 0 }
    const law = fc.property(CASES, async (drawn) => {
      const { names, options, styles, length, delimiter, ending, row, change } = drawn
      const quoted = (cell: string): string =>
        /["\n]/.test(cell) || cell.includes(delimiter) ? `"${cell.replaceAll('"', '""')}"` : cell
      const ids = Array.from({ length }, (_, at) => drawn.id(at))
      const table = ids.map((id, at) => [id, ...styles.map((style) => quoted(style(at)))])
      const { at, cell } = change
      const text = typeof cell === 'string' ? cell.replace('\x01', delimiter) : quoted(cell(row))
      const changed = table.with(row, table[row]!.with(at + 1, text))
      const header = 'target' in options ? ['key', 'value'] : ['id', ...names]
      const top = options.header === false ? '' : `${drawn.title}${header.join(delimiter)}\n`
      const lineOf = (cells: readonly string[]): string => {
        const kept = ending === 'short' ? cells.slice(0, cells.findLastIndex(Boolean) + 1) : cells
        return `${kept.join(delimiter)}${ending === 'extra delimiter' ? delimiter : ''}\n`
      }
      const files = [table, changed].map((rows) => top + rows.map(lineOf).join(''))
      const [before, after] = await Promise.all(
        files.map((file) => others(ENCODINGS[drawn.encoding]!(file), options, ids, row)),
      )
      if (before === undefined || after === undefined) seen.stopped++
      else {
        if (before.some(Boolean)) seen.compared++
        assert.deepEqual(after, before, JSON.stringify({ files, options }))
      }
    })
    await fc.assert(law, runs(400))
    assert.ok(
      seen.stopped > 10 && seen.compared > Math.max(200, seen.stopped),
      JSON.stringify(seen),
    )
  })

  it('changes no other row of a JSON file', async () => {
    const ids = Array.from({ length: 12 }, (_, at) => `k${at}`)
    const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom('id', ['a', 'id', 'b']))
    const writers = [
      (rows: object[]) => rows.map((it) => JSON.stringify(it)).join('\n'),
      (rows: object[]) => rows.map((it) => JSON.stringify(it, null, 2)).join('\n'),
      (rows: object[]) => JSON.stringify(rows, null, '\t'),
    ]
    const law = fc.property(
      fc.constantFrom(...writers),
      fc.constantFrom('id', 'price', 'at', 'header', 'value'),
      fc.nat(2),
      value,
      async (write, name, row, cell) => {
        const table = ids.map((id) => ({ id, price: 1.25, at: '2026-01-02' }))
        const changed = table.with(row, { ...table[row]!, [name]: cell })
        const [before, after] = await Promise.all(
          [table, changed].map((rows) => others(Buffer.from(write(rows)), {}, ids, row)),
        )
        assert.equal(before?.filter(Boolean).length, ids.length - 1)
        assert.deepEqual(after, before)
      },
    )
    await fc.assert(law, runs(60))
  })

  it('does not decide how the other rows are read', async () => {
    for (const [names, usual, odd, option] of [
      ['price;place.lon', '1.250;4', '1.250;4,5', '--decimal'],
      ['price;place.lon', '1.250;4', '19,99;4,5', '--decimal'],
      ['price;place.lon', '1,250;4', '1;4.5', '--decimal'],
      ['at', '03/04/25', '31/09/25', '--date-order'],
      ['at', '03/04/2025', '13/04/2025', '--date-order'],
      ['at', '03.04.2025', '04.13.2025', '--date-order'],
    ]) {
      for (const at of [0, 30, 59]) {
        const rows = Array.from({ length: 60 }, (_, n) => `${n};${n === at ? odd : usual}\n`)
        const stop = new RegExp(`in line ${at + 2}, which may be a typo; specify ${option}`)
        await assert.rejects(load(`id;${names}\n${rows.join('')}`), stop)
      }
    }
  })

  it('decides with a second one, unless both may be days that their months lack', async () => {
    const file = (...cells: string[]) =>
      `id,at\n${[...Array<string>(20).fill('03/04/25'), ...cells].map((it, n) => `${n},${it}\n`).join('')}`
    const { documents, warnings } = await load(file('98/09/25', '99/06/25'), {
      accept: ['short-years'],
    })
    assert.deepEqual(documents['é:0'], { id: '0', at: '2003-04-25' })
    assert.match(warnings(), /year first, as with --date-order ymd/)
    await assert.rejects(load(file('31/09/25', '30/02/25')), /may be a typo/)
  })

  it('does not make its row the header of a file without a key column', async () => {
    const rows = ['k1,Ada,London', 'k2,Bob,Paris', 'k3,Cy,Rome', 'k4,Dee,Oslo'].map((it) =>
      it.split(','),
    )
    for (const [at, cells] of rows.entries()) {
      for (const column of cells.keys()) {
        for (const name of ['id', 'ID', 'Key']) {
          const text = `sku,name,city\n${rows.with(at, cells.with(column, name)).join('\n')}\n`
          await assert.rejects(load(text), /--key-column/, text)
        }
      }
    }
  })
})
