import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { evaluateOlderWrite } from '../../src/migrations/older-writes.ts'
import { ShardMachine } from '../../src/shard/machine.ts'
import { TimedCounts } from '../../src/shard/state/usage.ts'
import { operationId, put, TestShard, write } from './replica.ts'

describe('the last change of a shard', () => {
  it('is its last write, also after a restart', () => {
    const shard = new TestShard()
    const { machine } = shard
    shard.replica.apply(shard.entry(write(operationId(1), put('a:1', 'v'))))
    const at = machine.lastTimestamp
    const restarted = ShardMachine.load(
      machine.metaBytes(),
      [],
      machine.internals.heads.budget,
      evaluateOlderWrite,
    )
    for (const each of [machine, restarted]) assert.equal(each.lastChangeBy(timestamp(2 * at)), at)
  })

  it('is never before a past expiry, in either half of a split', () => {
    const random = new SeededRandom(72)
    for (let count = 1; count <= 40; count++) {
      const times = Array.from({ length: count }, () => timestamp(random.integer(2, 2 ** 31)))
      const left = new TimedCounts()
      for (const at of times) left.add(at, 1, timestamp(0))
      for (const half of [left, left.divide(0.5)]) {
        for (const now of times.flatMap((at) => [at - 1, at, at + 2 ** 27])) {
          const last = Math.max(0, ...times.filter((at) => at <= now))
          assert(half.lastBy(now) >= last && half.lastBy(now) <= now)
        }
      }
    }
  })
})
