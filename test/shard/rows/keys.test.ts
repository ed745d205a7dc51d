import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { MalformedBytes } from '../../../src/base/bytes.ts'
import {
  keyspaceId,
  segment,
  shardId,
  timestamp,
  token,
  TOKEN_END,
  type Key,
} from '../../../src/base/ids.ts'
import {
  conflictKey,
  decodeConflictKey,
  decodeHeadKey,
  decodeHistoryKey,
  decodeMarkKey,
  decodeOutcomeKey,
  garbageKey,
  headKey,
  historyAtOrBelow,
  historyKey,
  keyspaceBounds,
  markKey,
  metaBounds,
  metaKey,
  outcomeKey,
  partitionBounds,
  preparedKey,
  shardTableBounds,
  stagedMetaKey,
  type KeyBounds,
} from '../../../src/shard/rows/keys.ts'
import { operationId } from '../replica.ts'
import { runs } from '../../properties.ts'

const SEGMENT = segment(9)
const KEYSPACE = keyspaceId(3)
const aToken = fc.oneof(fc.nat(3), fc.constant(2 ** 32 - 1)).map(token)
const aTimestamp = fc.oneof(fc.nat(5), fc.nat({ max: Number.MAX_SAFE_INTEGER })).map(timestamp)
/** Short keys that are rich in the bytes that need escaping. */
const aKey = fc
  .array(fc.constantFrom(0, 1, 0x61, 0xff), { maxLength: 4 })
  .map((bytes) => Buffer.from(bytes).toString('latin1') as Key)

const inside = (key: Buffer, { gte, lt }: KeyBounds): boolean =>
  key.compare(gte) >= 0 && key.compare(lt) < 0

describe('engine keys', () => {
  it('of heads sort by keyspace, token and key', async () => {
    const place = fc.tuple(fc.nat(2), aToken, aKey)
    await fc.assert(
      fc.property(place, place, (a, b) => {
        const [keyA, keyB] = [a, b].map(([keyspace, at, key]) =>
          headKey(SEGMENT, keyspaceId(keyspace), at, key),
        )
        const order = a[0] - b[0] || a[1] - b[1] || (a[2] === b[2] ? 0 : a[2] < b[2] ? -1 : 1)
        assert.equal(Math.sign(keyA!.compare(keyB!)), Math.sign(order))
      }),
      runs(1000),
    )
  })

  it('of history sort by keyspace, token and key, then newest first', async () => {
    const place = fc.tuple(aToken, aKey, aTimestamp)
    await fc.assert(
      fc.property(place, place, (a, b) => {
        const [keyA, keyB] = [a, b].map(([at, key, time]) =>
          historyKey(SEGMENT, KEYSPACE, at, key, time),
        )
        const order = a[0] - b[0] || (a[1] === b[1] ? b[2] - a[2] : a[1] < b[1] ? -1 : 1)
        assert.equal(Math.sign(keyA!.compare(keyB!)), Math.sign(order))
      }),
      runs(1000),
    )
  })

  it('decode to the fields that they were built from', async () => {
    await fc.assert(
      fc.property(aToken, aKey, aTimestamp, (at, key, time) => {
        const head = { keyspace: KEYSPACE, token: at, key }
        assert.deepEqual(decodeHeadKey(headKey(SEGMENT, KEYSPACE, at, key)), head)
        const history = historyKey(SEGMENT, KEYSPACE, at, key, time)
        assert.deepEqual(decodeHistoryKey(history), { ...head, timestamp: time })
        const conflict = conflictKey(SEGMENT, shardId(4), time, KEYSPACE, key)
        assert.deepEqual(decodeConflictKey(conflict), { at: time, keyspace: KEYSPACE, key })
      }),
    )
    assert.equal(decodeOutcomeKey(outcomeKey(SEGMENT, shardId(4), 77)), 77)
    assert.equal(decodeMarkKey(markKey(SEGMENT, shardId(4), 'abc')), 'abc')
  })

  it('keep their stored encoding', () => {
    const [own, key, at] = [shardId(3), 'k' as Key, timestamp(4)]
    const recorded: readonly (readonly [key: Buffer, bytes: string])[] = [
      [headKey(SEGMENT, KEYSPACE, 2, key), '100000000900000003000000026b'],
      [
        historyKey(SEGMENT, KEYSPACE, 2, key, at),
        '110000000900000003000000026b0001001ffffffffffffb',
      ],
      [
        preparedKey(SEGMENT, own, { client: 'c', sequence: 5, expiry: at }),
        '200000000900000003630000000000000005',
      ],
      [outcomeKey(SEGMENT, own, 6), '2100000009000000030000000000000006'],
      [markKey(SEGMENT, own, 'c'), '22000000090000000363'],
      [
        conflictKey(SEGMENT, own, at, KEYSPACE, key),
        '2300000009000000030000000000000004000000036b',
      ],
      [
        garbageKey(SEGMENT, own, KEYSPACE, at, 8),
        '2400000009000000030000000300000000000000040000000000000008',
      ],
      [metaKey(own), '010100000003'],
      [stagedMetaKey(own), '010200000003'],
    ]
    for (const [made, bytes] of recorded) assert.equal(made.toString('hex'), bytes)
  })

  it('of one table do not decode as keys of another', () => {
    const head = headKey(SEGMENT, KEYSPACE, 1, 'a' as Key)
    assert.throws(() => decodeHistoryKey(head), MalformedBytes)
    assert.throws(() => decodeOutcomeKey(head), MalformedBytes)
    assert.throws(() => decodeHeadKey(metaKey(shardId(1))), MalformedBytes)
  })

  it('a badly escaped history key is malformed', () => {
    const good = historyKey(SEGMENT, KEYSPACE, 1, 'a\x00b' as Key, timestamp(5))
    const at = good.indexOf(Buffer.from([0x00, 0xff]), 13)
    const bad = Buffer.from(good)
    bad[at + 1] = 0x07
    assert.throws(() => decodeHistoryKey(bad), MalformedBytes)
    assert.throws(() => decodeHistoryKey(good.subarray(0, 15)), MalformedBytes)
  })

  it("history at or below T holds exactly the key's versions up to T", async () => {
    await fc.assert(
      fc.property(aKey, aKey, aTimestamp, aTimestamp, (key, other, time, upTo) => {
        const bounds = historyAtOrBelow(SEGMENT, KEYSPACE, 1, key, upTo)
        const row = historyKey(SEGMENT, KEYSPACE, 1, other, time)
        assert.equal(inside(row, bounds), other === key && time <= upTo)
      }),
      runs(1000),
    )
  })

  it("a partition's bounds hold exactly its keys in [start, end)", async () => {
    await fc.assert(
      fc.property(aToken, aToken, aKey, aKey, aKey, (at, other, key, start, end) => {
        const bounds = partitionBounds(SEGMENT, KEYSPACE, at, start, end)
        const expected = other === at && key >= start && (end === '' || key < end)
        assert.equal(inside(headKey(SEGMENT, KEYSPACE, other, key), bounds), expected)
      }),
      runs(1000),
    )
  })

  it("a keyspace's bounds hold exactly the tokens of the range, up to the end of the ring", async () => {
    await fc.assert(
      fc.property(fc.nat(4), aToken, aKey, fc.nat(2), (keyspace, at, key, start) => {
        const range = { start, end: TOKEN_END }
        for (const table of ['heads', 'history'] as const) {
          const bounds = keyspaceBounds(table, SEGMENT, KEYSPACE, range)
          const row =
            table === 'heads'
              ? headKey(SEGMENT, keyspaceId(keyspace), at, key)
              : historyKey(SEGMENT, keyspaceId(keyspace), at, key, timestamp(5))
          assert.equal(inside(row, bounds), keyspace === KEYSPACE && at >= start)
        }
      }),
    )
  })

  it('of different tables and shards do not overlap', () => {
    const bounds = shardTableBounds('outcomes', SEGMENT, shardId(4))
    assert(inside(outcomeKey(SEGMENT, shardId(4), 0), bounds))
    assert(inside(outcomeKey(SEGMENT, shardId(4), Number.MAX_SAFE_INTEGER), bounds))
    assert(!inside(outcomeKey(SEGMENT, shardId(5), 0), bounds))
    assert(!inside(outcomeKey(segment(10), shardId(4), 0), bounds))
    assert(!inside(markKey(SEGMENT, shardId(4), 'a'), bounds))
    const prepared = shardTableBounds('prepared', SEGMENT, shardId(0xff))
    assert(inside(preparedKey(SEGMENT, shardId(0xff), operationId(1)), prepared))
    assert(inside(metaKey(shardId(0xffffffff)), metaBounds()))
  })
})
