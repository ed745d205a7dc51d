import assert from 'node:assert/strict'
import { keyOfText } from '../../src/base/ids.ts'
import { ShardMachine } from '../../src/shard/machine.ts'
import { KEYSPACE, operationId, put, TestShard, write } from './replica.ts'

const rangeOf = (prefix: string) => ({
  keyspace: KEYSPACE,
  start: keyOfText(`${prefix}:`),
  end: keyOfText(`${prefix};`),
})

describe('the last change in a range', () => {
  it('is never too early, also after its eviction and after a restart', () => {
    const shard = new TestShard()
    const { machine } = shard
    for (const prefix of ['a', 'b']) machine.lastChangeIn(rangeOf(prefix))
    shard.replica.apply(shard.entry(write(operationId(1), put('a:1', 'v'))))
    const at = machine.lastTimestamp
    assert.equal(machine.lastChangeIn(rangeOf('a')), at)
    assert(machine.lastChangeIn(rangeOf('b')) < at)
    for (let other = 0; other < 100; other++) machine.lastChangeIn(rangeOf(`${other}`))
    assert.equal(machine.lastChangeIn(rangeOf('a')), at)
    const restarted = ShardMachine.load(machine.metaBytes(), [], machine.internals.heads.budget)
    assert.equal(restarted.lastChangeIn(rangeOf('a')), at)
  })
})
