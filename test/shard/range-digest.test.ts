/** Range digests. model.test.ts checks that replicas agree on them under random histories. */
import assert from 'node:assert/strict'
import { timestamp, TOKEN_END, type Key } from '../../src/base/ids.ts'
import {
  placeAfter,
  resolvedState,
  type DigestRequest,
  type KeyPlace,
} from '../../src/shard/range-digest.ts'
import { tableBounds } from '../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import {
  commit,
  KEYSPACE,
  operationId,
  prepare,
  put,
  SHARD,
  split,
  T0,
  SECOND,
  TestShard,
  write,
} from './replica.ts'
import { digestOf } from './resolved-digests.ts'

const START: KeyPlace = { token: 0, key: '' as Key }

function filled(): TestShard {
  const shard = new TestShard()
  for (let i = 0; i < 12; i++) {
    const id = operationId(i + 1, T0 + 100 * SECOND)
    shard.one(write(id, put(`key-${i % 8}`, `${i}`)))
  }
  shard.replica.flush()
  return shard
}

function requestOf({ machine }: TestShard, parts: Partial<DigestRequest> = {}): DigestRequest {
  return {
    ...resolvedState(machine),
    shard: SHARD,
    keyspace: KEYSPACE,
    rangeEpoch: machine.descriptor.epoch.range,
    start: START,
    end: undefined,
    cutBytes: 0,
    collectedUpTo: timestamp(0),
    ...parts,
  }
}

describe('the digest of a range', () => {
  it('covers only the keys in the range', () => {
    const shard = filled()
    const heads = shard.replica.engine.read(tableBounds('heads'))
    const counts: string[] = []
    for (let i = 0; i < heads.length; i++) {
      const start = i === 0 ? START : placeAfter(heads[i - 1]!)
      const end = i === heads.length - 1 ? undefined : placeAfter(heads[i]!)
      counts.push(digestOf(shard.replica, requestOf(shard, { start, end }))!.split(' of ')[1]!)
    }
    // Half of the keys were written twice.
    assert.deepEqual(counts.sort(), ['1', '1', '1', '1', '2', '2', '2', '2'])
    assert.match(digestOf(shard.replica, requestOf(shard))!, / of 12$/)
  })

  it('does not change when a prepared transaction commits', () => {
    const shard = filled()
    const id = operationId(100, T0 + 100 * SECOND)
    shard.one(prepare(id, [put('key-1', 'prepared')]))
    const at = shard.machine.lastTimestamp
    shard.one(write(operationId(101, T0 + 100 * SECOND), put('key-2', 'later')))
    shard.replica.flush()
    const request = requestOf(shard)
    const before = digestOf(shard.replica, request)
    shard.one(commit(id, at))
    shard.replica.flush()
    assert.equal(digestOf(shard.replica, request), before)
  })

  it('changes when a row is corrupt, whether or not it still decodes', () => {
    const shard = filled()
    const request = requestOf(shard)
    const whole = digestOf(shard.replica, request)
    const [head] = shard.replica.engine.read(tableBounds('heads'))
    const [old] = shard.replica.engine.read(tableBounds('history'))
    for (const { key, value } of [head!, old!]) {
      for (let at = 0; at < value.length; at++) {
        const damaged = Buffer.from(value)
        damaged[at]! ^= 0x40
        shard.replica.engine.write(new WriteBatch().put(key, damaged))
        assert.notEqual(digestOf(shard.replica, request), whole, `byte ${at}`)
      }
      shard.replica.engine.write(new WriteBatch().put(key, value))
    }
    assert.equal(digestOf(shard.replica, request), whole)
  })

  it('is unavailable from a replica that has split since', () => {
    const shard = filled()
    const request = requestOf(shard)
    assert.notEqual(digestOf(shard.replica, request), undefined)
    shard.one(split(shard.machine, TOKEN_END / 2))
    shard.replica.flush()
    assert.equal(digestOf(shard.replica, request), undefined)
  })
})
