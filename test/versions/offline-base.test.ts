import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { xxh32 } from '@node-rs/xxhash'
import * as fc from 'fast-check'
import { typedValue } from '../../src/client/wire/values.ts'
import { applySplice, digestOf, offlineBaseOf, spliceOf } from '../../src/versions/offline-base.ts'
import { isWellFormedValue, valuesEqual } from '../../src/versions/value-codec.ts'
import { runs } from '../properties.ts'

const word = fc.string({
  unit: fc.constantFrom('a', 'b', 'é', '😀', '"'),
  maxLength: 150,
  size: 'max',
})
const aValue = fc
  .oneof(
    word,
    fc.bigInt({ min: -5n, max: 5n }),
    fc.uint8Array({ maxLength: 400, size: 'max' }),
    fc.array(word, { maxLength: 40, size: 'max' }),
    fc.dictionary(word, fc.oneof(word, fc.array(fc.integer())), {
      maxKeys: 5,
      noNullPrototype: true,
    }),
  )
  .map((value) => typedValue(value))
const aResult = fc.option(aValue, { nil: undefined })

describe('the base of an offline write', () => {
  it('is rebuilt from its splice, and is a valid value even if it is cut short', async () => {
    await fc.assert(
      fc.property(aValue, aResult, fc.boolean(), (base, value, isContinued) => {
        assert.ok(valuesEqual(applySplice(spliceOf(base, value), value), base))
        const { baseSplice, baseDigest } = offlineBaseOf(base, value, isContinued)
        const sent = applySplice(baseSplice!, value)
        assert.ok(isWellFormedValue(sent))
        assert.ok(
          baseDigest === undefined ? valuesEqual(sent, base) : digestOf(base).equals(baseDigest),
        )
      }),
      runs(200),
    )
  })

  it('costs only the bytes that changed, or a few if it cannot be merged', () => {
    const text = 'x'.repeat(100_000)
    const sentOf = (base: unknown, value?: unknown) =>
      offlineBaseOf(typedValue(base as never), typedValue(value as never), true).baseSplice!.middle
        .length
    assert.equal(sentOf([text, 'a'], [text, 'a', 'b']), 0)
    assert.equal(sentOf({ a: text, n: 9, z: text }, { a: text, n: 10, z: text }), 1)
    assert.ok(sentOf(text) <= 256)
    assert.ok(sentOf(Buffer.from(text), Buffer.alloc(9)) <= 256)
  })

  it('has a digest that never changes', () => {
    const bytes = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 0])
    const expected = Buffer.alloc(8)
    expected.writeUInt32BE(crc32(bytes))
    expected.writeUInt32BE(xxh32(bytes), 4)
    assert.deepEqual(digestOf({ type: 'int', value: 0n }), expected)
  })
})
