import assert from 'node:assert/strict'
import { SHARDS_PER_SLICE } from '../../../../src/base/sliced.ts'
import { GcWorker } from '../../../../src/server/store/maintenance/gc-worker.ts'

describe('the MVCC garbage collection worker', () => {
  it('visits one slice of the replicas per turn, and starts no second pass meanwhile', async () => {
    const turns = []
    const visits = { advanced: 0, swept: 0 }
    const garbage = {
      isDue: true,
      dues: () => [],
      takeListedBytes: () => 0,
      begin: () => {
        visits.swept++
      },
    }
    const countsDue = () => (visits.advanced++, [])
    const machine = { hasExpiringState: true, inherits: [], countsDue, garbage }
    const replicas = Array.from({ length: 3 * SHARDS_PER_SLICE }, (_, shard) => {
      return { shard, serving: true, machine }
    })
    const worker = new GcWorker({
      clock: { peek: () => 0 } as never,
      monotonic: { wallMicros: () => 0, monotonicMs: () => 0 },
      settings: () => ({ evaluationVersion: 1 }) as never,
      scheduler: { endOfTurn: (run) => turns.push(run) },
      replicaOf: (shard) => replicas[shard],
      fatal: assert.ifError,
    })
    for (const replica of replicas) worker.track(replica as never)
    worker.tick()
    worker.tick()
    assert.ok(visits.advanced + visits.swept <= SHARDS_PER_SLICE)
    while (turns.length > 0) {
      const before = visits.advanced + visits.swept
      turns.shift()()
      await new Promise(setImmediate)
      assert.ok(visits.advanced + visits.swept - before <= SHARDS_PER_SLICE)
    }
    assert.deepEqual(visits, { advanced: replicas.length, swept: replicas.length })
  })
})
