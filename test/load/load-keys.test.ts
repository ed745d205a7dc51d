/** The keys of a load: repeated ones, those of several columns, and the numbers of the rows. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { keyOfText } from '../../src/base/ids.ts'
import { decodeOrderedKey } from '../../src/client/index.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { Loader } from '../../src/load/loader.ts'
import { SeenKeys } from '../../src/load/seen-keys.ts'
import { runs } from '../properties.ts'
import { load, read } from './read-input.ts'

const NUMBERED = { wholeRow: true, numberRows: true }
const quote = (cell: string): string => `"${cell.replaceAll('"', '""')}"`

describe('kvctl load: repeated keys', () => {
  async function store(text: string, options: InputOptions, skip: number, hasUniqueKeys: boolean) {
    const stored: unknown[] = []
    const put = (_key: unknown, value: unknown) => Promise.resolve(stored.push(value))
    const loader = new Loader({ put, resolve: () => assert.fail() }, skip, {
      inFlight: 4,
      errorsMax: 10,
      hasUniqueKeys,
      now: () => 0,
      onBadLine: () => undefined,
    })
    const { records } = await openInput(Readable.from([Buffer.from(text)]), options)
    let error
    try {
      await loader.run(records)
    } catch (cause) {
      error = cause as Error & { exitCode: number }
    }
    return { stored, error, repeats: loader.seen.repeats }
  }

  it('stop the load before the first row is replaced, also after it has resumed', async () => {
    const ids = fc.array(fc.nat(12), { minLength: 1, maxLength: 12 })
    let stops = 0
    const law = fc.property(ids, fc.boolean(), fc.nat(), async (ids, isCsv, resumeAt) => {
      const rows = ids.map((id, n) => ({ id: String(id), n: String(n) }))
      const lines = rows.map((row) => (isCsv ? `${row.id},${row.n}` : JSON.stringify(row)))
      const header = isCsv ? 1 : 0
      const text = `${isCsv ? 'id,n\n' : ''}${lines.join('\n')}\n`
      const repeat = ids.findIndex((id, at) => ids.indexOf(id) < at)
      const end = repeat < 0 ? ids.length : repeat
      const done = resumeAt % (end + 1)
      const options = { keyColumn: 'id', wholeRow: true }
      const { stored, error } = await store(text, options, done + header, true)
      assert.deepEqual(stored, rows.slice(done, end))
      if (repeat < 0) assert.equal(error, undefined)
      else {
        stops++
        const [line, first] = [repeat, ids.indexOf(ids[repeat]!)].map((at) => at + header + 1)
        const message = `^line ${line}: the key "${ids[repeat]}" .* line ${first}\n.*--accept repeated-keys`
        assert.match(error!.message, new RegExp(message))
        assert.equal(error!.exitCode, 2)
      }
      const allowed = await store(text, options, 0, false)
      assert.deepEqual(
        [allowed.stored.length, allowed.repeats, allowed.error],
        [ids.length, ids.length - new Set(ids).size, undefined],
      )
    })
    await fc.assert(law, runs(60))
    assert(stops > 10)
  })

  it('do not include the key of an invalid row', async () => {
    const options = { keyColumn: 'id', wholeRow: true }
    for (const skip of [0, 2]) {
      const { stored, error } = await store('id,n\na,1,x\na,2\nb,3\n', options, skip, true)
      assert.deepEqual([stored.length, error], [2, undefined])
    }
  })

  it('are still counted among the keys that are remembered', () => {
    const seen = new SeenKeys(2)
    const firsts = 'abcabc'.split('').map((key, at) => seen.add(undefined, keyOfText(key), at + 1))
    assert.deepEqual(firsts.slice(2), [undefined, 1, 2, undefined])
    assert.deepEqual([seen.repeats, seen.isComplete], [2, false])
    assert.equal(seen.add('other', keyOfText('a'), 7), undefined)
  })
})

describe('kvctl load: a key of several columns', () => {
  const keyColumn = ['year', 'Country']

  it('has its parts in the order of the options, whatever they contain', async () => {
    const part = fc.string({ unit: fc.constantFrom(...'a1:#{}$ ,"é'.split('')), maxLength: 4 })
    const law = fc.property(part, part, fc.boolean(), async (country, year, isWhole) => {
      fc.pre(`${country}${year}`.trim() !== '')
      const options = { keyColumn, ...(isWhole && { wholeRow: true }) }
      for (const text of [
        `COUNTRY,value,year\n${quote(country)},x,${quote(year)}\n`,
        JSON.stringify({ COUNTRY: country, value: 'x', year }),
      ]) {
        const { rows, errors } = await read(text, options)
        assert.equal(errors, '')
        assert.deepEqual(decodeOrderedKey(rows[0]!.key as string, ['string', 'string']), [
          year,
          country,
        ])
      }
    })
    await fc.assert(law, runs(60))
  })

  it('is the same id in CSV and JSON', async () => {
    for (const text of ['Sales;\n\ncountry;year\nNO;2024\n', '[{"country":"NO","year":2024}]'])
      assert.deepEqual(Object.keys((await load(text, { keyColumn })).documents), ['é:2024#NO#'])
  })

  it('needs every column, and one that is not empty', async () => {
    await assert.rejects(load('country,n\nNO,1\n', { keyColumn }), /"year" and "Country"/)
    await assert.rejects(load('year,country,Year\n1,2,3\n', { keyColumn }), /given twice/)
    for (const [text, problem] of [
      ['{"year":1}\n', /"Country" is missing/],
      ['{"year":1,"country":{"bytes":"AA=="}}\n', /bytes cannot be part/],
      ['year,country,n\n,,1\n', /the key is empty/],
      ['year,n,country\n1,2\n', /expected 3 columns/],
    ] as const)
      assert.match((await load(text, { keyColumn })).errors, problem)
  })
})

describe('kvctl load: numbered rows', () => {
  const ROWS = ['name,city,n', 'Ada,"Oslo, NO",1', 'Ada,"Oslo, NO",1', 'Bob,Rome,2']
  const ada = { name: 'Ada', city: 'Oslo, NO', n: '1' }
  const PAIRS = [ada, ada, { name: 'Bob', city: 'Rome', n: '2' }].map((it, at) => [`${at + 1}`, it])

  it('have the same numbers in every layout of a file', async () => {
    for (const delimiter of [',', ';', '\t', '|']) {
      const lines = ROWS.map((row) => row.replace(/,(?! )/g, delimiter))
      const empty = delimiter.repeat(2)
      for (const file of [
        lines,
        ['Visitors', '', ...lines],
        [`Visitors${empty}`, empty, ...lines, empty],
        [`sep=${delimiter}`, ...lines],
        lines.flatMap((line) => [line, '']),
        [...lines.slice(0, 3), lines[0], lines[3]],
      ]) {
        const text = `${file.join('\r\n')}\r\n`
        assert.deepEqual((await read(text, NUMBERED)).pairs, PAIRS, text)
      }
    }
    const objects = PAIRS.map(([, row]) => row)
    for (const text of [
      JSON.stringify(objects, null, 1),
      objects.map((it) => JSON.stringify(it)).join('\n\n'),
    ])
      assert.deepEqual((await read(text, NUMBERED)).pairs, PAIRS)
  })

  it('count an invalid row, and ignore a column named id', async () => {
    for (const text of ['id,a\nx,y\nx,y,z\nx,y\n', '{"id":"x"}\nnonsense\n{"id":"x"}\n'])
      assert.deepEqual(Object.keys((await load(text, NUMBERED)).documents), ['é:1', 'é:3'])
  })

  it('need --header-line where a title or a row may be the header', async () => {
    for (const [text, headerLine] of [
      ['Exported,2026-01-31\nname,city\nAda,Oslo\n', 2],
      ['Visitors, March\nname,city\nAda,Oslo\n', 2],
      ['Visitors,March\n\nname,city\nAda,Oslo\n', 3],
      ['Visitors,March\nname,n\nAda,1\n', 2],
      ['Visitors,March\nname,city,zip\nAda,Oslo,N\n', 2],
      ['Visitors,March\nname;city\nAda;Oslo\n', 2],
      ['Visitors\nname\nAda\n', 2],
      ['name,1\nAda,2\n', 1],
    ] as const) {
      await assert.rejects(read(text, NUMBERED), { exitCode: 2, message: /--header-line/ }, text)
      const { rows } = await read(text, { ...NUMBERED, headerLine })
      assert.deepEqual(
        rows.map(({ key, value }) => [key, (value as { name: string }).name]),
        [['1', 'Ada']],
      )
    }
    await assert.rejects(read(',name\nx,Ada\ny,Bob\n', NUMBERED), /--header-line/)
    await assert.rejects(read('a;b,c\nd;e,f\n', NUMBERED), /--delimiter/)
  })

  it('are whole rows without a key column, and not one object around them', async () => {
    for (const [options, message] of [
      [{ numberRows: true }, /needs --collection or --whole-row/],
      [{ ...NUMBERED, keyColumn: 'a' }, /not both/],
      [{ ...NUMBERED, format: 'map' }, /has no columns/],
      [NUMBERED, /jq '\.rows'/],
    ] as const)
      await assert.rejects(read('{"rows":[{"a":1}]}', options), message)
  })
})
