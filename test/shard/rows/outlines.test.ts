import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { MalformedBytes } from '../../../src/base/bytes.ts'
import { keyspaceId, timestamp } from '../../../src/base/ids.ts'
import { companionOf } from '../../../src/model/receipts.ts'
import { encodeOutlineRow, isOmissible, packHead } from '../../../src/shard/rows/outlines.ts'
import { decodeHead, encodeHead } from '../../../src/shard/rows/rows.ts'
import { isOutline, loaded, whole } from '../../../src/versions/outline.ts'
import { packVersion, simpleValueBytes } from '../../../src/versions/packed-version.ts'
import { storeVersion } from '../../../src/versions/store-version.ts'
import { valueBytes } from '../../../src/versions/value-codec.ts'
import {
  arbitraryTimestamp,
  arbitraryValue,
  holds,
  INCARNATION,
  list,
  text,
} from '../../versions/support.ts'

const aValue = fc.oneof(
  arbitraryValue,
  fc.integer({ min: 2040, max: 2050 }).map((length) => text('x'.repeat(length))),
  fc.nat(200).map((length) => list(...Array(length).fill(''))),
  fc.constantFrom({ type: 'json', value: '{"a":1}' }, undefined),
)

const aVersion = fc
  .record({
    at: arbitraryTimestamp,
    author: fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('a'.repeat(200))),
    expiry: fc.oneof(fc.constant(0), fc.constant(0), arbitraryTimestamp),
    value: aValue,
    isDated: fc.boolean(),
  })
  .map(({ at, author, expiry, value, isDated }) => ({
    ...storeVersion(undefined, at, INCARNATION, author, expiry, value),
    ...(isDated && value && { recreatedAt: at }),
  }))

function isMalformed(decode) {
  try {
    decode()
    return false
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    return true
  }
}

describe('a head row that is packed for the cache', () => {
  it('equals its decoded and packed version, whether or not it had to be decoded', async () => {
    const paths = new Set()
    await holds(
      fc.property(aVersion, (version) => {
        const row = encodeHead(version, INCARNATION)
        paths.add(simpleValueBytes(row) > 0)
        assert.deepEqual(packHead(row, INCARNATION, false), {
          packed: packVersion(decodeHead(row, INCARNATION), INCARNATION),
          valueBytes: version.value === undefined ? 0 : valueBytes(version.value),
        })
      }),
      1000,
    )
    assert.equal(paths.size, 2)
  })

  it('is refused if it is damaged, exactly when decoding refuses it', async () => {
    const results = new Set()
    const aByte = fc.oneof(fc.nat(8), fc.nat(255))
    await holds(
      fc.property(aVersion, fc.nat(40), aByte, fc.nat(2), (version, at, byte, damage) => {
        let row = Buffer.from(encodeHead(version, INCARNATION))
        if (damage === 0) row[at % row.length] = byte
        else row = damage === 1 ? row.subarray(0, at) : Buffer.concat([row, Buffer.of(byte)])
        const expected = isMalformed(() => decodeHead(row, INCARNATION))
        results.add(expected)
        assert.equal(
          isMalformed(() => packHead(row, INCARNATION, false)),
          expected,
        )
      }),
      3000,
    )
    assert.equal(results.size, 2)
  })

  it('is an outline only if the reader allows that, and then has no value to read', () => {
    const version = storeVersion(undefined, timestamp(5), INCARNATION, '', timestamp(0), text('a'))
    const row = encodeOutlineRow(version, 5000, INCARNATION)
    assert.throws(() => packHead(row, INCARNATION, false), MalformedBytes)
    const { packed, valueBytes } = packHead(row, INCARNATION, true)
    assert(isOutline(packed))
    assert.equal(valueBytes, 5000)
    assert.throws(() => whole(packed), /not loaded/)
    assert.throws(() => loaded(packed.value), /not loaded/)
  })
})

describe('a value that an entry may omit', () => {
  it('is never a receipt, however low the threshold is', () => {
    const rule = { bytes: 4, hasOutlines: true, since: timestamp(0) }
    const keyspaces = [keyspaceId(1), companionOf(keyspaceId(1))]
    assert.deepEqual(
      keyspaces.map((keyspace) => isOmissible(rule, keyspace, 5)),
      [true, false],
    )
  })
})
