/** Input from a producer that is still writing. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import fc from 'fast-check'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { PAUSE, withPauses } from '../../src/load/text-stream.ts'
import { ENCODINGS } from '../text-variants.ts'
import { load, read } from './read-input.ts'

/** Sends the parts with a pause after each, and counts the rows that have been read by then. */
async function piped(parts: readonly (string | Buffer)[], options: InputOptions) {
  const pairs: unknown[] = []
  const counts: number[] = []
  const warnings: string[] = []
  async function* chunks() {
    for (const part of parts) {
      yield* await Promise.resolve([Buffer.from(part).toString('latin1'), PAUSE])
      counts.push(pairs.length)
    }
  }
  const warn = (text: string): void => void warnings.push(text)
  const { records } = await openInput(chunks(), { ...options, warn, isComplete: true })
  for await (const record of records) {
    const row = record.parse()
    if (row !== undefined) pairs.push([row.key, row.value])
  }
  return { pairs, counts, warnings: warnings.join('\n') }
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
    const utf16 = ENCODINGS['UTF-16LE with CR LF']!('key,value\na,1\n')
    assert.deepEqual((await piped([utf16], {})).counts, [1])
  })

  it('reads the same rows wherever the pauses fall', async () => {
    const text = 'Title\r\nkey,value\r\na,"1\r\n""é""\n\n2"\r\n\r\nb,\nc,"\n"\rd,5" disk\ne,x'
    const { pairs } = await read(text)
    assert.equal(pairs.length, 5)
    const cuts = fc.uniqueArray(fc.integer({ min: 1, max: text.length - 1 }), { maxLength: 40 })
    const law = fc.asyncProperty(cuts, async (ends) => {
      const starts = [0, ...ends.sort((a, b) => a - b)]
      const parts = starts.map((start, at) => text.slice(start, starts[at + 1]))
      assert.deepEqual((await piped(parts, {})).pairs, pairs)
    })
    await fc.assert(law)
  })

  it('says that rows wait if it would have to refuse them', async () => {
    const { target } = await load('')
    const parts = ['id,at\na,3/4/2026\n', 'b,13/4/2026\n', 'c,14/4/2026\n']
    const { counts, warnings } = await piped(parts, { target, wholeRow: true })
    assert.deepEqual(counts, [0, 0, 3])
    assert.match(warnings, /^rows wait .* --date-order/)
  })

  it('holds back rows from the first that could be read in two ways', async () => {
    const { target } = await load('')
    const parts = ['id;price\na;7\nb;1.250\n', 'c;19,99\n', 'd;5,5\n', 'e;2.500\n']
    const { counts, pairs, warnings } = await piped(parts, { target, wholeRow: true })
    assert.deepEqual(counts, [1, 1, 4, 5])
    assert.deepEqual(pairs, (await read(parts.join(''), { target, wholeRow: true })).pairs)
    assert.match(warnings, /^rows wait from line 3 .* --decimal comma for 1250/)
    const named = await piped(parts, { target, wholeRow: true, decimal: 'comma' })
    assert.deepEqual(named.counts, [2, 3, 4, 5])
    const untyped = await piped(['key;value\na;1.250\n', 'b;0.5\nc;0.7\n'], { json: true })
    assert.deepEqual(untyped.counts, [0, 3])
  })

  it('holds back an untyped number that later rows may make ambiguous', async () => {
    for (const delimiter of [',', ';', '\t']) {
      const top = `key${delimiter}value\na${delimiter}1.250\n`
      const rest = `b${delimiter}"1.300,50"\nc${delimiter}"2.400,75"\n`
      assert.match((await read(top + rest, { json: true })).errors, /^line 2: .*ambiguous/)
      await assert.rejects(piped([top, rest], { json: true }), /ambiguous/)
      const { counts, pairs, warnings } = await piped([top], { json: true })
      assert.deepEqual([counts, pairs], [[0], (await read(top, { json: true })).pairs])
      assert.match(warnings, /^rows wait from line 2 .* --decimal point/)
      assert.deepEqual((await piped([top], { json: true, decimal: 'point' })).counts, [1])
    }
  })

  it('stores the values of a file wherever its producer stalls', async () => {
    const options = { target: (await load('')).target, wholeRow: true }
    // Each column keeps to one convention, which few of its cells show.
    const column = (open: string[], shown: string[]) =>
      fc
        .constantFrom(...shown)
        .chain((cell) =>
          fc.array(fc.constantFrom(...open, ...open, cell), { minLength: 16, maxLength: 16 }),
        )
    const numbers = column(['1.250', '7'], ['19,99', '0.5', '8'])
    const dates = column(['01.02.2026', '2026-03-04'], ['13.02.2026', '02.13.2026'])
    const rows = fc.integer({ min: 1, max: 16 })
    const inputs = fc.tuple(numbers, numbers, dates, rows, fc.constantFrom(';', ',', '\t'))
    let compared = 0
    const law = fc.asyncProperty(inputs, async ([prices, lons, ats, count, delimiter]) => {
      const lines = [
        ['id', 'price', 'place.lon', 'at'],
        ...prices.slice(0, count).map((price, at) => [at, `"${price}"`, `"${lons[at]}"`, ats[at]]),
      ].map((cells) => `${cells.join(delimiter)}\n`)
      const file = await read(lines.join(''), options).catch(() => undefined)
      if (file?.errors !== '') return
      compared++
      assert.deepEqual((await piped(lines, options)).pairs, file.pairs)
    })
    await fc.assert(law, { numRuns: 100 })
    assert.ok(compared > 30, `${compared}`)
  })

  it('judges an extra cell by the first rows, however they arrive', async () => {
    const usual = (end: string) => Array.from({ length: 11 }, (_, at) => `${at},1,${end}\n`)
    const top = 'key,price,note\n'
    await assert.rejects(piped([`${top}a,1,250,\n`, ...usual('')], { wholeRow: true }), /found 4/)
    const { pairs } = await piped([`${top}a,1,x\n`, ...usual('x,')], { wholeRow: true })
    assert.equal(pairs.length, 12)
  })

  it('holds back a row with an extra cell only if it has two readings, and names them', async () => {
    const top = 'key,value,ttl\n'
    const others = Array.from({ length: 11 }, (_, at) => `${at},1,\n`).join('')
    assert.match((await read(`${top}a,1,,\n${others}`)).errors, /^line 2: .*found 4/)
    const rows = ['a,1,,\n', 'b,2,,\n']
    const { counts, pairs, warnings } = await piped([top + rows[0]!, rows[1]!], {})
    assert.deepEqual([counts, pairs.length], [[0, 0], 2])
    assert.match(warnings, /^rows wait from line 2 .* is spare, or .* lacks quotes; .* the header/)
    assert.deepEqual((await piped([`key,value,ttl,\n${rows[0]}`, rows[1]!], {})).counts, [1, 2])
    assert.deepEqual((await piped([`${top},,,\na,1,\n`], {})).counts, [1])
  })

  it('stops if a row contradicts those that were passed on', async () => {
    await assert.rejects(
      piped(['key;value\na;1.250\nb;0.5\nc;0.7\n', 'd;19,99\n'], { json: true }),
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
