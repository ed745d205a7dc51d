/** Input from a producer that is still writing. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { PAUSE, withPauses } from '../../src/load/text-stream.ts'
import { load, read } from './read-input.ts'

/** Sends the parts with a pause after each, and counts the rows that have been read by then. */
async function piped(parts: readonly (string | Buffer)[], options: InputOptions) {
  const pairs: unknown[] = []
  const counts: number[] = []
  async function* chunks() {
    for (const part of parts) {
      yield* await Promise.resolve([Buffer.from(part), Buffer.from(PAUSE)])
      counts.push(pairs.length)
    }
  }
  const { records } = await openInput(chunks(), { ...options, isPipe: true })
  for await (const record of records) {
    const row = record.parse()
    if (row !== undefined) pairs.push([row.key, row.value])
  }
  return { pairs, counts }
}

describe('kvctl load: a pipe', () => {
  it('passes on every complete row when the producer pauses', async () => {
    for (const [top, options] of [
      ['key,value\n', { json: true }],
      ['Readings\n\nkey,value\n', { document: true }],
      ['', { json: true, header: false }],
    ] as const) {
      const parts = [`${top}a,21.37\n`, 'b,21.38\nc,21', '.377\n']
      const { pairs, counts } = await piped(parts, options)
      assert.deepEqual(pairs, (await read(parts.join(''), options)).pairs)
      assert.deepEqual(counts, [1, 2, 3])
    }
  })

  it('reads the same rows wherever the pauses fall', async () => {
    const text = 'Title\r\nkey,value\r\na,"1\r\n""é""\n\n2"\r\n\r\nb,\nc,"\n"\rd,5" disk\ne,x'
    const { pairs } = await read(text)
    assert.equal(pairs.length, 5)
    const cuts = fc.uniqueArray(fc.integer({ min: 1, max: text.length - 1 }), { maxLength: 40 })
    const law = fc.property(cuts, async (ends) => {
      const starts = [0, ...ends.sort((a, b) => a - b)]
      const parts = starts.map((start, at) => text.slice(start, starts[at + 1]))
      assert.deepEqual((await piped(parts, {})).pairs, pairs)
    })
    await fc.assert(law)
  })

  it('stops at an ambiguous cell that later rows decide in a file', async () => {
    const collection = { target: (await load('')).target, wholeRow: true }
    for (const [parts, options, stop] of [
      [['id,at\na,3/4/2026\n', 'b,13/4/2026\n'], collection, /--date-order/],
      [['id;price\na;7\nb;1.250\n', 'c;19,99\n'], collection, /--decimal/],
      [['key;value\na;1.250\n', 'b;0.5\n'], { json: true }, /--decimal/],
      [['key,value,ttl\na,1,,\n', 'b,2,,\n'], {}, /--ignore-column 4/],
    ] as const) {
      assert.equal((await read(parts.join(''), options)).errors, '')
      await assert.rejects(piped(parts, options), stop)
      await assert.rejects(piped([parts.join('')], options), stop)
    }
  })

  it('holds back no row that an option or an earlier row decides', async () => {
    const options = { target: (await load('')).target, wholeRow: true }
    const parts = ['id;price\na;1.250\n', 'b;2.500\n']
    assert.deepEqual((await piped(parts, { ...options, decimal: 'comma' })).counts, [1, 2])
    assert.deepEqual((await piped(['id;price\na;19,99\n', parts[1]!], options)).counts, [1, 2])
    const spare = await piped(['key,value,ttl\na,1,,\n', 'b,2,,\n'], { ignoreColumn: ['4'] })
    assert.deepEqual(spare.counts, [1, 2])
  })

  it('stores the values of a file, or stops and names an option', async () => {
    const options = { target: (await load('')).target, wholeRow: true }
    // Each column keeps to one convention, which few of its cells show.
    const column = (open: string[], shown: string[]) =>
      fc
        .constantFrom(...shown)
        .chain((cell) =>
          fc.array(fc.constantFrom(...open, cell, cell), { minLength: 16, maxLength: 16 }),
        )
    const numbers = column(['1.250', '7'], ['19,99', '0.5', '8'])
    const dates = column(['01.02.2026', '2026-03-04'], ['13.02.2026', '02.13.2026'])
    const rows = fc.integer({ min: 1, max: 16 })
    const inputs = fc.tuple(numbers, numbers, dates, rows, fc.constantFrom(';', ',', '\t'))
    let compared = 0
    const law = fc.property(inputs, async ([prices, lons, ats, count, delimiter]) => {
      const lines = [
        ['id', 'price', 'place.lon', 'at'],
        ...prices.slice(0, count).map((price, at) => [at, `"${price}"`, `"${lons[at]}"`, ats[at]]),
      ].map((cells) => `${cells.join(delimiter)}\n`)
      const file = await read(lines.join(''), options).catch(() => undefined)
      if (file?.errors !== '') return
      const pipe = await piped(lines, options).catch(String)
      if (typeof pipe === 'string') assert.match(pipe, /--decimal|--date-order/)
      else {
        compared++
        assert.deepEqual(pipe.pairs, file.pairs)
      }
    })
    await fc.assert(law, { numRuns: 200 })
    assert.ok(compared > 30, `${compared}`)
  })

  it('stops if a row contradicts those that were passed on', async () => {
    await assert.rejects(
      piped(['key;value\nb;0.5\nc;0.7\na;1.250\n', 'd;19,99\n'], { json: true }),
      /line 5: this row contradicts .*--decimal/,
    )
  })

  it('pauses when the producer is silent, and loses no input', async () => {
    const pipe = new Readable({ encoding: 'latin1', read: () => undefined })
    pipe.push('a')
    const chunks = []
    for await (const chunk of withPauses(pipe)) {
      chunks.push(chunk)
      if (chunks.length === 2) for (const rest of ['b', null]) pipe.push(rest)
    }
    assert.deepEqual(chunks.slice(0, 3), ['a', PAUSE, 'b'])
  })
})
