/** Ordinary JSON and CSV files: documents, whole rows, maps and the output of etcdctl. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { json } from '../../src/client/index.ts'
import { openInput, type InputOptions } from '../../src/load/input.ts'
import { membersOfJson } from '../../src/syntax/exact-json.ts'
import { ENCODINGS } from '../text-variants.ts'
import { read, warned } from './read-input.ts'

const WHOLE = { keyColumn: 'id', wholeRow: true }
const base64 = (content: string | Uint8Array) => Buffer.from(content).toString('base64')

/** The same rows as JSON Lines, as an array, and as the objects that jq prints. */
function layoutsOf(rows: readonly string[]): string[] {
  const indented = rows.map((row) => `{\n  ${row.slice(1)}\n`)
  return [rows.join('\n'), `[${rows.join(',')}]`, indented.join('')]
}

describe('kvctl load: JSON values', () => {
  it('reads strings, integers, bytes and lists as those types', async () => {
    const values: [string, unknown][] = [
      ['"19.99"', '19.99'],
      ['"{\\"a\\":1}"', '{"a":1}'],
      ['1999', 1999n],
      ['-0', 0n],
      ['-9223372036854775808', -(2n ** 63n)],
      ['{ "int" : "+5" }', 5n],
      ['{"bytes":"AAE"}', Uint8Array.of(0, 1)],
      ['[ ]', []],
      ['["a,]" , 9007199254740993,{"bytes":""}]', ['a,]', 2n ** 53n + 1n, Uint8Array.of()]],
    ]
    for (const text of layoutsOf(values.map(([value]) => `{"key":"k","value":${value}}`))) {
      const { pairs, warnings } = await warned(text)
      assert.deepEqual([pairs, warnings], [values.map(([, value]) => ['k', value]), ''])
    }
    const repeated = '{"key":"a","key":"b","value":1,"value":2,"x":{"y":1e999,"y":"\\ud800"}}'
    assert.deepEqual((await read(repeated, { ignoreColumn: ['x'] })).pairs, [['b', 2n]])
    const zero = await read('{"id":-0,"value":1,"expiry":-0,"ttl":6.5}', {
      keyColumn: 'id',
      accept: ['expiry', 'ttl'],
    })
    assert.deepEqual([zero.pairs, zero.rows[0]?.ttlMs], [[['0', 1n]], 6500])
  })

  it('takes {"int": …} for a ttl only if it holds an integer', async () => {
    const rows = ['"60"', '60', '1.5'].map((int) => `{"key":"k","v":1,"ttl":{"int":${int}}}`)
    const result = await read(rows.join('\n'), { valueColumn: 'v', accept: ['ttl'] })
    assert.deepEqual(
      result.rows.map((it) => it.ttlMs),
      [60_000, 60_000],
    )
    assert.match(result.errors, /^line 3: "ttl" must be/)
  })

  it('reads every other value as a document', async () => {
    const values: [string, unknown][] = [
      ['{"name":"Ada","tags":[],"boss":null}', { name: 'Ada', tags: [], boss: null }],
      ['{"id":9007199254740993}', { id: 2n ** 53n + 1n }],
      ['{"__proto__":{"a":1}}', JSON.parse('{"__proto__":{"a":1}}')],
      ['{}', {}],
      ['null', json(null)],
      ['false', json(false)],
      ['[59.9,10]', json([59.9, 10])],
      ['[{"a":1}]', json([{ a: 1 }])],
      ['{"json":5}', json(5)],
    ]
    for (const text of layoutsOf(values.map(([value]) => `{"key":"k","value":${value}}`))) {
      const { pairs, warnings } = await warned(text, {}, 5)
      assert.deepEqual([pairs, warnings], [values.map(([, value]) => ['k', value]), ''])
    }
  })

  it('warns that fractions and integers get different types, except with --document', async () => {
    for (const text of [
      '{"key":"a","value":19.99}\n{"key":"b","value":20}',
      '{"a":19.99,"b":20}',
    ]) {
      const mixed = await warned(text)
      assert.deepEqual(mixed.pairs, Object.entries({ a: json(19.99), b: 20n }))
      assert.match(mixed.warnings, /--document stores every value/)
      const uniform = await warned(text, { document: true })
      assert.deepEqual(uniform.pairs, Object.entries({ a: json(19.99), b: json(20) }))
      assert.doesNotMatch(uniform.warnings, /a fraction/)
    }
    const { pairs } = await read('key,value\na,20\nb,"{""int"":""5""}"', { document: true })
    assert.deepEqual(pairs, Object.entries({ a: json(20), b: { int: '5' } }))
  })

  it('gives a numeric key the same text as CSV does', async () => {
    for (const key of ['1', '-7', '1.50', '1e3', '123456789012345678901234567890']) {
      assert.deepEqual((await read(`{"key":${key},"value":"x"}`)).pairs, [[key, 'x']])
    }
    for (const key of ['null', 'true', '[]', '{"a":1}']) {
      assert.match((await read(`{"key":${key},"value":"x"}`)).errors, /"key" must be/)
    }
  })

  it('names the line and the path of an invalid document, and reads the others', async () => {
    const values = ['{"a":{"b":1,"b":2}}', '{"n":[18446744073709551615]}', '{"ok":true}']
    const { pairs, errors } = await read(values.map((it) => `{"key":"k","value":${it}}\n`).join(''))
    assert.match(errors, /^line 1: .*"\/a\/b".*twice\nline 2: .*"\/n\/0".*64 bits.*$/)
    assert.deepEqual(pairs, [['k', { ok: true }]])
  })

  it('reads a document of 64 levels, and no deeper one', async () => {
    const nested = (depth: number) =>
      read(`[{"key":"k","value":{"json":${'['.repeat(depth)}${']'.repeat(depth)}}}]`)
    assert.equal((await nested(64)).rows.length, 1)
    assert.match((await nested(65)).errors, /more than 64 levels/)
  })

  it('splits any JSON into the parts that JSON.parse finds', async () => {
    const indent = fc.constantFrom('', ' ', '\r\t')
    const name = fc.string({
      unit: fc.constantFrom('"', '\\', ',', ':', '[', ']', '{', '}', ' ', 'a'),
    })
    const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), name)
    await fc.assert(
      fc.property(fc.dictionary(name, value), indent, (object, space) => {
        const map = JSON.stringify(object, undefined, space)
        const parse = (text: string): unknown => JSON.parse(text)
        const members = membersOfJson(map).map(([key, text]) => [key, parse(text)])
        assert.deepEqual(members, Object.entries(parse(map) as object))
      }),
    )
  })
})

describe('kvctl load --whole-row', () => {
  it('stores a JSON row with all its fields, none of which has a meaning', async () => {
    const row = { id: 7, value: 1.5, ttl: 60, keyspace: 'x', expiry: null, int: '5' }
    for (const text of layoutsOf([JSON.stringify(row)])) {
      const { rows, warnings } = await warned(text, WHOLE)
      assert.deepEqual(rows, [{ key: '7', value: row, expiry: 0, ttlMs: 0, keyspace: undefined }])
      assert.equal(warnings, '')
    }
  })

  it('stores the cells of CSV as strings, or with --json as JSON where they are', async () => {
    for (const delimiter of ',;\t') {
      const text = 'ID,größe,zip,note,__proto__\n1,1.5,007,,null\n'.replaceAll(',', delimiter)
      const row = (cells: string) =>
        [['1', JSON.parse(`{${cells},"zip":"007","note":""}`)]] as const
      const plain = await warned(text, WHOLE)
      assert.deepEqual(plain.pairs, row('"ID":"1","größe":"1.5","__proto__":"null"'))
      const typed = await warned(text, { ...WHOLE, json: true })
      assert.deepEqual(typed.pairs, row('"ID":1,"größe":1.5,"__proto__":null'))
    }
  })

  it('stops at a column of text and JSON, and at numbers that may be codes', async () => {
    const column = (cells: string[], more: InputOptions = {}) => {
      const rows = cells.map((cell, i) => `k${i};${cell}\n`).join('')
      return warned(`id;a\n${rows}`, { ...WHOLE, json: true, ...more })
    }
    for (const cells of [
      ['02134', '90210'],
      ['1', 'null', 'x'],
      ['true', 'TRUE'],
      ['12E3'],
      ['1.9', '1.10'],
      ['0.12345678901234567890123'],
    ]) {
      await assert.rejects(column(cells), /column 2 .*--text-column "a".*--accept/, cells.join())
      const { rows } = await column(cells, { textColumn: ['A'] })
      assert.deepEqual(
        rows.map(({ value }) => (value as { a: unknown }).a),
        cells,
      )
    }
    const numbers = [
      '1',
      '-19.99',
      'null',
      '',
      '9223372036854775807',
      '19.90',
      '5.5',
      '5.0',
      '1.5e-7',
      '0.10000000000000001',
    ]
    assert.equal((await column([...numbers, '[]'])).warnings, '')
    assert.equal((await column(['12E3', 'x'], { ignoreColumn: ['a'] })).warnings, '')
    assert.equal((await warned('id;a\n1;12E3\n2;x\n', WHOLE)).warnings, '')
    const values = await warned('key,value\na,20\nb,19.99\n', { json: true })
    assert.match(values.warnings, /a fraction is stored as a document/)
  })

  it('keeps a cell that resembles the end of a member inside its field', async () => {
    const { pairs } = await read('id,a\n1,"1,""admin"":true"', { ...WHOLE, json: true })
    assert.deepEqual(pairs, [['1', { id: 1, a: '1,"admin":true' }]])
  })

  it('keeps a quoted TSV cell of several lines in its row', async () => {
    const { pairs } = await warned('id\ta\tb\n1\t"x\ny"\tz\n2\t\t\n', WHOLE)
    const rows = { 1: { id: '1', a: 'x\ny', b: 'z' }, 2: { id: '2', a: '', b: '' } }
    assert.deepEqual(pairs, Object.entries(rows))
  })

  it('omits ignored columns', async () => {
    const options = { ...WHOLE, ignoreColumn: ['ID', 'secret'] }
    for (const text of ['id,a,secret\n1,x,y', '{"id":1,"a":"x","secret":"y"}']) {
      assert.deepEqual((await warned(text, options)).pairs, [['1', { a: 'x' }]])
    }
  })

  it('rejects rows that would lose or lack a field', async () => {
    await assert.rejects(read('id,a,a\n1,2,3', WHOLE), /"a" is given twice/)
    assert.match((await read('id,a,b\n1,2,3,4\n1,2', WHOLE)).errors, /found 4.*\n.*found 2/)
    assert.match((await read('{"id":1,"a":1,"a":2}', WHOLE)).errors, /"\/a".*twice/)
    assert.match((await read('{"a":1}', WHOLE)).errors, /"id" is missing/)
  })

  it('is suggested for records without a value, as is --key-column', async () => {
    await assert.rejects(read('id,name\n1,Ada', { keyColumn: 'id' }), /--whole-row/)
    assert.match((await read('[{"id":1}]', { keyColumn: 'id' })).errors, /--whole-row/)
    assert.match((await read('[{"id":1}]')).errors, /--key-column/)
  })
})

describe('kvctl load: maps and exports', () => {
  it('reads one object as a map, with a notice, with any line ends', async () => {
    const map = { a: '1', grün: 2, header: { b: null } }
    for (const text of [JSON.stringify(map), `\n${JSON.stringify(map, undefined, 2)}\n\n`]) {
      assert.match((await warned(text)).warnings, /as a map/)
      for (const encode of Object.values(ENCODINGS)) {
        const { pairs } = await read(encode(text), {}, 3)
        assert.deepEqual(pairs, Object.entries({ ...map, grün: 2n }))
      }
    }
  })

  it('does not take rows with other field names for a map', async () => {
    const row = '{"id":1,"name":"Ada"}'
    const inputs: [string, InputOptions][] = [
      [`${row}\n\n${row}`, {}],
      [`${row}\nnonsense`, {}],
      [`[${row}]`, {}],
      [row, { file: 'users.jsonl' }],
      [row, { format: 'json' }],
      [row, { keyColumn: 'id' }],
      ['{"key":"a","valeu":1}', {}],
    ]
    for (const [text, options] of inputs) {
      const { rows, errors } = await read(text, options)
      assert.deepEqual(rows, [], text)
      assert.match(errors, /^line 1: "(key|value)" is missing/)
    }
  })

  it('reads any objects as maps with --format map, and names an invalid member', async () => {
    const text = '{"key":"a","value":"b"} {"c":{"int":"x"},\n"d":"e"}'
    const { pairs, errors } = await read(text, { format: 'map' })
    assert.deepEqual(pairs, Object.entries({ key: 'a', value: 'b', d: 'e' }))
    assert.equal(errors, 'line 1: key "c": "x" is not an integer')
    await assert.rejects(read('{"a":}', { format: 'map' }), /line 1: not JSON/)
  })

  it('decodes the output of etcdctl, and reports invalid items', async () => {
    const binary = Uint8Array.of(255, 0)
    const kvs = [
      { key: base64('foo'), mod_revision: 2, value: base64('bär') },
      { key: base64(binary), value: base64(binary) },
      { key: base64('empty') },
    ]
    const output = { header: { revision: 2 }, kvs, count: 3 }
    for (const indent of [0, 2]) {
      const { pairs, warnings } = await warned(JSON.stringify(output, undefined, indent))
      const bytes = (text: string) => new TextEncoder().encode(text)
      assert.deepEqual(pairs, [
        [bytes('foo'), 'bär'],
        [binary, binary],
        [bytes('empty'), ''],
      ])
      assert.equal(warnings, '')
    }
    const damaged = await read(JSON.stringify({ ...output, kvs: [{ key: '?' }, 5, kvs[0]] }))
    assert.match(damaged.errors, /not base64\n.*must have a key/)
    assert.equal(damaged.rows.length, 1)
  })

  it('reads no rows from an etcdctl get that matched nothing', async () => {
    const { rows, warnings } = await warned('{"header":{"cluster_id":1,"revision":1}}')
    assert.deepEqual([rows, warnings], [[], ''])
  })

  it('yields the records before a truncated one, and then fails', async () => {
    async function* input() {
      yield await Promise.resolve(Buffer.from('{\n"a":1}\n{\n"b"'))
    }
    const lines: number[] = []
    const { records } = await openInput(input(), {})
    await assert.rejects(async () => {
      for await (const { line } of records) lines.push(line)
    }, /line 3: this row is never closed/)
    assert.deepEqual(lines, [1])
  })

  it('rejects options that would have no effect', async () => {
    const inputs: [string, InputOptions, RegExp][] = [
      ['{"a":1}', { format: 'map', keyColumn: 'a' }, /has no columns/],
      ['[]', { format: 'map' }, /not an array/],
      ['{"a":1}', { format: 'etcd' }, /expected the output of/],
      ['{"header":{},"kvs":[]}', { document: true }, /does not apply/],
      ['[]', { format: 'consul', document: true }, /does not apply/],
      ['key,value', { document: true, int: true }, /cannot be combined/],
      ['id,a', { ...WHOLE, valueColumn: 'a' }, /cannot be combined/],
      ['id,a', { ...WHOLE, header: false }, /cannot be combined/],
    ]
    for (const [text, options, message] of inputs)
      await assert.rejects(read(text, options), message)
  })
})
