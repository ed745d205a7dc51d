import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { decodeValue, encodeValue, type Value } from '../../../src/client/wire/values.ts'
import { toKey } from '../../../src/client/wire/keys.ts'
import { endOfPrefix, keyOfBytes, keyOfText } from '../../../src/base/ids.ts'
import { plainReason } from '../../../src/client/wire/reasons.ts'
import { readTime, resolveConnectOptions } from '../../../src/client/api/options/options.ts'

const scalar = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.uint8Array(),
)
const KEY = keyOfText('k')
const value: fc.Arbitrary<Value> = fc.oneof(scalar, fc.array(scalar))

describe('client: values', () => {
  it('survive a round trip', async () => {
    await fc.assert(
      fc.property(value, (given) => {
        assert.deepEqual(decodeValue(encodeValue(given, KEY)), given)
      }),
    )
  })

  it('accept safe integers as ints, and reject numbers that would lose precision', () => {
    assert.deepEqual(encodeValue(5, KEY), { int: 5n })
    assert.deepEqual(encodeValue([1, 'a'], KEY), {
      list: { elements: [{ int: 1n }, { string: 'a' }] },
    })
    assert.throws(() => encodeValue(0.5, KEY), /number 0.5 is not a valid value/)
    assert.throws(() => encodeValue(2 ** 53, KEY), /not a valid value/)
    assert.throws(() => encodeValue(2n ** 63n, KEY), /64-bit/)
    assert.throws(() => encodeValue(new Map(), KEY), /an object of type Map is not/)
    assert.throws(() => encodeValue(new Date(0), KEY), /an object of type Date is not/)
    assert.throws(() => encodeValue([['nested']] as never, KEY), /nested/)
    assert.throws(() => encodeValue(undefined as never, KEY), /undefined/)
  })

  it('do not share bytes with their frame', () => {
    const bytes = Buffer.from('abc')
    const decoded = decodeValue({ bytes }) as Uint8Array
    bytes.fill(0)
    assert.deepEqual(decoded, Uint8Array.from(Buffer.from('abc')))
  })
})

describe('client: keys', () => {
  it('have at least 1 byte, and at most what any cluster allows', () => {
    assert.throws(() => toKey(''), /empty/)
    assert.throws(() => toKey('ü'.repeat(32_769)), /65538 bytes.*keyBytes/)
    assert.equal(toKey('ü').length, 2)
    assert.throws(() => toKey(undefined as never), /string or a Uint8Array/)
  })

  it('with a prefix are exactly those between the prefix and its end bound', async () => {
    const bytes = fc
      .uint8Array({ maxLength: 4 })
      .map((array) => array.map((b) => (b > 128 ? 255 : b)))
    await fc.assert(
      fc.property(bytes, bytes, (prefixBytes, keyBytes) => {
        const prefix = keyOfBytes(prefixBytes)
        const key = keyOfBytes(keyBytes)
        const end = endOfPrefix(prefix)
        assert.equal(key >= prefix && (end === '' || key < end), key.startsWith(prefix))
      }),
    )
  })
})

describe('client: options and texts', () => {
  it('reject invalid actors and timeouts', () => {
    assert.throws(() => resolveConnectOptions({ actor: 'x'.repeat(65) }), /actor/)
    for (const timeoutMs of [0, -1, NaN, 600_000]) {
      assert.throws(() => resolveConnectOptions({ timeoutMs }), /timeoutMs/)
    }
  })

  it('reject invalid read times', () => {
    assert.equal(readTime(undefined), 0)
    assert.equal(readTime(new Date(5)), 5000)
    assert.equal(readTime(1_795_396_875_064_000), 1_795_396_875_064_000)
    for (const at of [0, -5, 1.5, NaN, Infinity, 2 ** 60, new Date(NaN), new Date(-1)]) {
      assert.throws(() => readTime(at), { code: 'INVALID_ARGUMENT' })
    }
    for (const at of [5n, '5', null, {}]) {
      assert.throws(() => readTime(at as never), { code: 'INVALID_ARGUMENT' })
    }
    assert.throws(() => readTime(5n as never), /not 5n/)
  })

  it('shorten the reason why a node is unreachable', () => {
    const rejected =
      '14 UNAVAILABLE: No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:7401. Resolution note: '
    assert.equal(plainReason(rejected), 'connection refused')
    assert.equal(plainReason('14 UNAVAILABLE: Connection dropped'), 'Connection dropped')
    assert.equal(plainReason('no response for 3000 ms'), 'no response for 3000 ms')
  })
})
