/** Pops at apply: their locks, and the expiry rule by which a gateway repeats them. */
import assert from 'node:assert/strict'
import { timestamp, type Key } from '../../src/base/ids.ts'
import { valueSeenAt } from '../../src/server/gateway/lists/recall-pop.ts'
import type { WriteOperation } from '../../src/shard/messages/command.ts'
import {
  commit,
  KEYSPACE,
  kindOf,
  operationId,
  plain,
  prepare,
  prepareTimestampOf,
  put,
  SECOND,
  T0,
  TestShard,
  text,
  write,
} from './replica.ts'

const TARGET = { keyspace: KEYSPACE, key: 'jobs' as Key }
const POP: WriteOperation = { op: 'pop', ...TARGET, back: false, count: 1 }
const APPEND: WriteOperation = { op: 'append', ...TARGET, elements: [{ type: 'int', value: 1n }] }

describe('a pop at apply', () => {
  it('keeps an empty list empty from its prepare to its commit, and writes no version', () => {
    const shard = new TestShard()
    const at = prepareTimestampOf(shard.one(prepare(operationId(1), [POP])))
    assert.equal(kindOf(shard.one(write(operationId(2), APPEND))), 'locked')
    shard.restart()
    assert.equal(kindOf(shard.one(write(operationId(2), APPEND))), 'locked')
    shard.one(commit(operationId(1), at))
    assert.equal(shard.row('jobs').timestamp, 0)
    assert.equal(kindOf(shard.one(write(operationId(2), APPEND))), 'written')
  })

  it('rejects another type with a stored message', () => {
    const shard = new TestShard()
    shard.one(write(operationId(1), put('jobs', text('a'))))
    const reply = shard.one(write(operationId(2), POP))
    assert(reply.kind === 'rejected', reply.kind)
    assert.equal(
      reply.rejection.message,
      'key "jobs": pop needs a list, but the key holds a string',
    )
  })

  for (const earlyMicros of [1, 0]) {
    it(`finds what its retry finds, ${earlyMicros} µs before the list expires`, () => {
      const shard = new TestShard()
      const expiry = timestamp(T0 + SECOND)
      const list = { type: 'list', value: [{ type: 'string', value: 'a' }] } as const
      shard.one(write(operationId(1), put('jobs', list, { expiry })))
      const at = timestamp((shard.now = expiry - earlyMicros))
      const reply = shard.one(write(operationId(2), POP))
      assert(reply.kind === 'written', reply.kind)
      assert.equal(plain(reply.result.value), earlyMicros === 1 ? '[a]' : '[]')
      const seen = valueSeenAt(shard.rowAt('jobs', at - 1), at)
      assert.equal(plain(seen) ?? '[]', plain(reply.result.value))
    })
  }
})
