/**
 * The abort records that fences and aborts write. Without one, a delayed copy of the prepare could
 * succeed after the transaction was reported as aborted.
 */
import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import {
  abort,
  kindOf,
  operationId,
  prepare,
  put,
  resolve,
  SECOND,
  T0,
  TestShard,
} from '../shard/replica.ts'

const EXPIRY = T0 + 60 * SECOND

describe('an abort record', () => {
  it('is written by an abort that found a prepare record, and rejects a duplicate prepare', () => {
    const shard = new TestShard()
    const id = operationId(1)
    const prepared = prepare(id, [put('a', 'new')])
    assert.equal(kindOf(shard.one(prepared)), 'prepared')
    assert.equal(kindOf(shard.one(abort(id))), 'rejected')
    assert.equal(kindOf(shard.one(prepared)), 'rejected')
    assert.equal(kindOf(shard.one(resolve(id))), 'rejected')
  })

  it('is written by a fence before the expiry in shard time, even if the read bound is past it', () => {
    const shard = new TestShard()
    const id = operationId(1)
    shard.batchFields = { readBound: timestamp(EXPIRY + SECOND) }
    shard.one({ kind: 'raise-read-bound' })
    shard.batchFields = {}
    assert.equal(kindOf(shard.one(resolve(id))), 'rejected', 'and not gone: a prepare may come yet')
    assert.equal(kindOf(shard.one(prepare(id, [put('a', 'late')]))), 'rejected')
    assert.equal(shard.value('a'), undefined)
  })
})
