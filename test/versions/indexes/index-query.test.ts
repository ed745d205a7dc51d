/** The order of field values, the rows of a document, and the matching of queries. */
import assert from 'node:assert/strict'
import { keyOfText } from '../../../src/base/ids.ts'
import { encodeField } from '../../../src/versions/indexes/field-values.ts'
import { IndexLayout } from '../../../src/versions/indexes/index-layout.ts'
import { positionOf, QueryFilter } from '../../../src/versions/indexes/index-query.ts'
import type { IndexQuery } from '../../../src/versions/indexes/types.ts'
import { parseJson } from '../../../src/versions/json/canonicalize.ts'

const key = keyOfText('k')
const LONG = 'x'.repeat(255)
const canonical = (text: string): string => parseJson(text).value
const quoted = (text: string): string => JSON.stringify(text)

/** Ascending. The texts of one group are equal. */
const GROUPS = [
  ...['null', 'false', 'true', '-1.7976931348623157e308', '-1e19'].map((text) => [text]),
  ['-9223372036854775808', '-9.223372036854775808e18'],
  ...[
    '-9223372036854775807',
    '-9007199254740993',
    '-9007199254740992',
    '-1000',
    '-512',
    '-100',
    '-2',
    '-1.5',
    '-5e-324',
  ].map((text) => [text]),
  ['0', '-0', '0.0'],
  ...['5e-324', '0.1', '1', '2', '10', '9007199254740991'].map((text) => [text]),
  ['9007199254740992', '9.007199254740992e15'],
  ['9007199254740993'],
  ['1152921504606846976', '1.152921504606847e18'],
  ...['1152921504606847000', '9223372036854775807', '9.223372036854775808e18'].map((text) => [
    text,
  ]),
  ...['', '\0', '\0\0', '\0a', '\x01', '\n', '"', '\\', 'a', 'a\0', 'ab'].map((s) => [quoted(s)]),
  ...['', 'a', 'aa', 'ab', 'b', 'é', 'ê'].map((end) => [quoted(LONG + end)]),
  ...['é', '\uffff', '😀'].map((text) => [quoted(text)]),
  ...[
    '[]',
    '[-512]',
    '[-2]',
    '[1]',
    '[1,2]',
    '[1,10]',
    '["a"]',
    '[[],1]',
    '[[1]]',
    '{"a":1}',
    '{}',
  ].map((text) => [text]),
].map((group) => group.map(canonical))

const rowsOf = (fields: string[], text: string) =>
  new IndexLayout({ fields }).rowsOf(key, parseJson(text))
const encoded = (...texts: string[]): string[] => texts.map((text) => encodeField(canonical(text)))

describe('the encoding of a field', () => {
  it('orders types, numbers exactly, and strings by code point', () => {
    const encodings = GROUPS.map((group) => {
      assert.equal(new Set(group.map((text) => encodeField(text))).size, 1, group.join())
      return encodeField(group[0]!)
    })
    encodings.slice(1).forEach((later, at) => {
      assert(encodings[at]! + '\xff' < later, `${GROUPS[at]![0]} < ${GROUPS[at + 1]![0]}`)
    })
  })
})

describe('the rows of a value', () => {
  it('have null for whatever is missing, and only documents have any', () => {
    for (const text of ['{}', '5', '"a"', '[]', '{"a":{}}', '{"a":null}', '{"a":[]}', '{"z":1}']) {
      for (const field of ['/a/b', '/a/*', '/a/0', '/constructor', '/a/length'])
        assert.deepEqual(rowsOf([field], text), encoded('null'), `${field} of ${text}`)
    }
    assert.deepEqual(
      new IndexLayout({ fields: ['/a'] }).rowsOf(key, { type: 'string', value: '{"a":1}' }),
      [],
    )
    assert.deepEqual(new IndexLayout({ fields: ['/a'] }).rowsOf(key, undefined), [])
  })

  it('follow odd names, escapes and array indexes', () => {
    const text = '{"":1,"\\"}":{"]":"}"},"__proto__":2,"a/b":3,"l":[[0],"],",4],"é":5,"~":6}'
    const fields = ['/', '/__proto__', '/a~1b', '/l/2', '/é', '/~0', '/"}/]', '/l/02']
    const values = encoded('1', '2', '3', '4', '5', '6', '"}"', 'null')
    assert.deepEqual(rowsOf(fields, text), [values.join('')])
    const deep = `${'['.repeat(64)}7${']'.repeat(64)}`
    assert.deepEqual(rowsOf(['/*'.repeat(64)], deep), encoded('7'))
  })

  it('are one for each distinct element, and take a scalar for the only one', () => {
    const text = '{"a":[{"b":1},{"b":1},{},{"b":[2]}],"m":{"x":1,"y":2}}'
    assert.deepEqual(rowsOf(['/a/*/b'], text), encoded('1', 'null', '[2]'))
    assert.deepEqual(rowsOf(['/m/*'], text), encoded('1', '2'))
    assert.deepEqual(rowsOf(['/*/*'], '["a",["b"],false]'), encoded('"a"', '"b"', 'false'))
    for (const field of ['/a/b', '/a/0', '/a/length', '/a/*/b'])
      assert.deepEqual(rowsOf([field], '{"a":"b"}'), encoded('null'))
  })

  it('are 16 overflow rows if they would be too large, whether by number, key or value', () => {
    const layout = new IndexLayout({ fields: ['/a/*', '/b'], types: [null, 'string'] })
    const count = (length: number, keyBytes: number, valueBytes: number): number => {
      const document = { a: Array.from({ length }, (_, at) => at), b: 'b'.repeat(valueBytes) }
      const value = parseJson(JSON.stringify(document))
      return layout.rowsOf(keyOfText('k'.repeat(keyBytes)), value).length
    }
    assert.deepEqual([count(5000, 9, 1), count(100, 9, 50_000)], [5000, 100])
    assert.deepEqual([count(9000, 9, 1), count(300, 4000, 1), count(300, 9, 4000)], [16, 16, 16])
  })

  it('hold the first 256 bytes of a string in a field without a type', () => {
    const rows = ['a', 'ab', 'b'].map((end) => rowsOf(['/0'], `[${quoted(LONG + end)}]`)[0])
    assert(rows[0] === rows[1] && rows[1] !== rows[2])
  })
})

describe('the filter of a query', () => {
  const documents = GROUPS.flatMap((group, rank) =>
    group.map((text) => ({ rank, text, value: { type: 'json', value: `[1,${text}]` } as const })),
  )

  function assertMatches(
    query: Partial<IndexQuery>,
    expected: (rank: number, text: string) => boolean,
  ) {
    const fields = ['/0', '/1']
    const filter = new QueryFilter({ prefix: key, fields, equals: ['1'], ...query }, false)
    for (const { rank, text, value } of documents) {
      const position = filter.positionOf(key, value)
      const where = `${text} in ${JSON.stringify(query)}`
      assert.equal(position !== undefined, expected(rank, text), where)
      if (position === undefined) continue
      assert.equal(position, positionOf(filter.layout.rowsOf(key, value)[0]!, key), where)
      assert(filter.contains(position), where)
    }
  }

  it('compares whole values, and its range has the row of every match', () => {
    assertMatches({}, () => true)
    for (const { rank: bound, text: value } of documents) {
      assertMatches({ equals: ['1', value] }, (rank) => rank === bound)
      assertMatches({ lower: { value, inclusive: true } }, (rank) => rank >= bound)
      assertMatches({ lower: { value, inclusive: false } }, (rank) => rank > bound)
      assertMatches({ upper: { value, inclusive: true } }, (rank) => rank <= bound)
      assertMatches({ upper: { value, inclusive: false } }, (rank) => rank < bound)
      if (!value.startsWith('"')) continue
      assertMatches({ startsWith: value }, (_, text) => text.startsWith(value.slice(0, -1)))
    }
  })
})
