import assert from 'node:assert/strict'
import { ProjectedLocks } from '../../../../../src/server/store/replica/txn/projected-locks.ts'
import type { Command } from '../../../../../src/shard/messages/command.ts'
import {
  abort,
  commit,
  KEYSPACE,
  LIMITS,
  operationId,
  prepare,
  put,
  readCheck,
  RULES,
  prepareTimestampOf,
  T0,
  TestShard,
  write,
} from '../../../../shard/replica.ts'

const on = (sequence: number, key: string): Command =>
  prepare(operationId(sequence), [put(key, 'x'), put(key, 'y')])

describe('projected locks', () => {
  let shard: TestShard
  let locks: ProjectedLocks

  beforeEach(() => {
    shard = new TestShard()
    const settings = {
      limits: LIMITS,
      keyspaces: new Map([[KEYSPACE, RULES]]),
      evaluationVersion: 1,
      wasDropped: () => false,
    }
    locks = new ProjectedLocks(shard.replica.machine, { settings })
  })

  function blockerOf(command: Command): number | undefined {
    return locks.blockerOf(command)?.holder.id.sequence
  }

  it('include the locks of the state machine', () => {
    shard.one(on(1, 'a'))
    assert.equal(blockerOf(on(2, 'a')), 1)
    assert.equal(blockerOf(write(operationId(3), put('a', 'x'))), 1)
    assert.equal(blockerOf(on(2, 'b')), undefined)
  })

  it('include the write locks of in-flight prepares', () => {
    locks.proposed(on(1, 'a'))
    assert.equal(blockerOf(on(2, 'a')), 1)
    assert.equal(blockerOf(write(operationId(3), put('a', 'x'))), 1)
    assert.equal(blockerOf(on(2, 'b')), undefined)
    locks.completed(on(1, 'a'))
    assert.equal(blockerOf(on(2, 'a')), undefined)
  })

  it('include the read locks of in-flight prepares', () => {
    locks.proposed(prepare(operationId(1), [], { reads: [readCheck('a', 0, T0)] }))
    assert.equal(blockerOf(on(2, 'a')), 1)
    const reads = [readCheck('a', 0, T0)]
    assert.equal(blockerOf(prepare(operationId(3), [], { reads })), undefined)
  })

  it('exclude locks that an in-flight commit or abort will release', () => {
    const preparedAt = prepareTimestampOf(shard.one(on(1, 'a')))
    locks.proposed(commit(operationId(1), preparedAt))
    assert.equal(blockerOf(on(2, 'a')), undefined)
    locks.proposed(on(2, 'a'))
    assert.equal(blockerOf(on(3, 'a')), 2)
    // The commit never reached the log.
    locks.completed(commit(operationId(1), preparedAt))
    assert.equal(blockerOf(on(3, 'a')), 1)
  })

  it('are released by a commit or abort only for prepares proposed before it', () => {
    locks.proposed(on(1, 'a'))
    locks.proposed(abort(operationId(1)))
    assert.equal(blockerOf(on(2, 'a')), undefined)
    locks.proposed(on(1, 'a'))
    assert.equal(blockerOf(on(2, 'a')), 1)
  })

  it('never block the transaction that holds them', () => {
    locks.proposed(on(1, 'a'))
    assert.equal(blockerOf(on(1, 'a')), undefined)
    locks.proposed(on(1, 'a'))
    assert.equal(blockerOf(on(2, 'a')), 1)
    locks.completed(on(1, 'a'))
    shard.one(on(1, 'a'))
    assert.equal(blockerOf(on(1, 'a')), undefined)
  })
})
