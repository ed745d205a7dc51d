import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { keyOfText } from '../../../src/base/ids.ts'
import { json, stringifyExactly } from '../../../src/client/wire/documents.ts'
import { decodeError } from '../../../src/client/wire/errors.ts'
import { decodeValue, encodeValue } from '../../../src/client/wire/values.ts'
import { ERROR_TABLE } from '../../../src/base/errors.ts'
import { parseJson } from '../../../src/versions/json/canonicalize.ts'
import { fromUtf8 } from '../../../src/versions/json/text.ts'
import { holds } from '../../properties.ts'
import { doc, someData } from '../../versions/json/support.ts'

const KEY = keyOfText('k')
/** The value that a read returns after a put. */
const stored = (value: object) =>
  decodeValue({ json: fromUtf8(parseJson(encodeValue(value, KEY).json!).value) }) as unknown

describe('client: documents', () => {
  it('survive a round trip, with a wrapper unless the root is an object', async () => {
    await holds(
      fc.property(someData, (data) => {
        assert.deepEqual(stored({ data }), { data })
        assert.deepEqual(stored(json([data])), json([data]))
        assert.deepEqual(parseJson(stringifyExactly(data)), doc(data))
      }),
    )
    assert.deepEqual(stored(json(null)), json(null))
    assert.deepEqual(stored(json({ a: json(1) })), { a: 1 })
  })

  it('store raw JSON as JSON.stringify writes it', async () => {
    const scalar = fc.oneof(
      fc.double({ min: -1e15, max: 1e15, noNaN: true }).map(String),
      fc.integer().map((integer) => `${integer}.50E-1`),
      fc.string({ unit: 'grapheme' }).map((text) => JSON.stringify(text)),
      fc.constantFrom('null', 'true', '1e300', '"\\u00e9\\/"'),
    )
    await holds(
      fc.property(scalar, (text) => {
        const raw = JSON.rawJSON(text)
        const value = { a: raw, b: [{ toJSON: () => raw }], c: { rawJSON: text } }
        assert.deepEqual(stored(value), JSON.parse(JSON.stringify(value)))
        assert.deepEqual(stored(raw), json(JSON.parse(text)))
      }),
    )
    assert.deepEqual(stored({ id: JSON.rawJSON('9223372036854775807') }), { id: 2n ** 63n - 1n })
    let [deepest, expected]: object[] = [JSON.rawJSON('1'), 1 as never]
    for (let depth = 0; depth < 64; depth++)
      [deepest, expected] = [{ deepest }, { deepest: expected }]
    assert.deepEqual(stored(deepest!), expected)
  })

  it('refuse raw JSON that cannot be stored, and name its place', () => {
    for (const [text, problem] of [
      ['1e400', 'the number is too large'],
      ['18446744073709551617', 'the integer does not fit in 64 bits'],
      ['"\\ud800"', '.*lone surrogate'],
    ]) {
      assert.throws(() => stored({ a: [JSON.rawJSON(text!)] }), {
        code: 'INVALID_ARGUMENT',
        message: new RegExp(`^the value of "k" is not valid JSON at "/a/0": ${problem}`),
      })
    }
  })

  it('have a bigint only for an integer that a number cannot hold', () => {
    const safe = Number.MAX_SAFE_INTEGER
    assert.deepEqual(
      stored({ n: [5n, BigInt(safe), -BigInt(safe) - 2n, 2 ** 60, -0, `${2n ** 60n}`] }),
      {
        n: [5, safe, -BigInt(safe) - 2n, 2 ** 60, 0, `${2n ** 60n}`],
      },
    )
  })

  it('refuse an iterable that would be stored as an empty object', () => {
    class Tags {
      readonly #items = ['a'];
      [Symbol.iterator]() {
        return this.#items.values()
      }
    }
    for (const tags of [new Tags(), { *[Symbol.iterator]() {} }, { [Symbol.asyncIterator]() {} }]) {
      for (const value of [tags, { tags }])
        assert.throws(() => stored(value), { code: 'INVALID_ARGUMENT', message: /an iterable is/ })
    }
    assert.deepEqual(stored(Object.assign(new Tags(), { name: 'x' })), { name: 'x' })
    assert.deepEqual(stored({ tags: Object.assign(new Tags(), { toJSON: () => [] }) }), {
      tags: [],
    })
  })

  it('omit undefined members and call toJSON', () => {
    const value = { gone: undefined, at: new Date(0), own: { toJSON: (name: string) => name } }
    assert.deepEqual(stored(value), { at: '1970-01-01T00:00:00.000Z', own: 'own' })
  })

  it('keep __proto__ as an own member', () => {
    const read = stored({ ['__proto__']: { n: 2n ** 60n } }) as object
    assert.equal(Object.getPrototypeOf(read), Object.prototype)
    assert.deepEqual(Object.entries(read), [['__proto__', { n: 2n ** 60n }]])
  })

  it('are rejected, with the path, if JSON would lose a part', () => {
    const cycle: unknown[] = []
    cycle.push(cycle)
    const deep = JSON.parse('['.repeat(63) + ']'.repeat(63))
    const lost = [NaN, Infinity, undefined, new Map(), new Set(), new Date(NaN), Uint8Array.of(1)]
    for (const part of [
      ...lost,
      () => 1,
      Symbol(),
      2n ** 63n,
      '\ud800',
      { '\ud800': 1 },
      cycle,
      deep,
    ]) {
      assert.throws(() => encodeValue({ a: [part] }, KEY), {
        code: 'INVALID_ARGUMENT',
        message: /^the value of "k" is not valid JSON at "\/a\/0/,
      })
    }
  })

  it('of a later release do not hide that a write was rejected', () => {
    const conflicts = [{ theirs: { value: {} } }]
    const { code, details } = decodeError({ code: ERROR_TABLE.CONFLICT.wire, conflicts })
    assert.deepEqual([code, details], ['CONFLICT', { conflicts: [] }])
  })
})
