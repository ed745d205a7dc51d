import assert from 'node:assert/strict'
import { keyspaceId, shardId, type Key } from '../../../../src/base/ids.ts'
import { SHARDS_PER_SLICE, type Sliced } from '../../../../src/base/sliced.ts'
import { LoadWindows } from '../../../../src/server/node/diagnostics/load-windows.ts'
import { HotKeys } from '../../../../src/server/store/replica/hot-keys.ts'
import { LoadMeter } from '../../../../src/server/store/replica/load-meter.ts'

function finished<Result>(work: Sliced<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

function nodeWith(shards: number) {
  let nowMs = 0
  const hotKeys = new HotKeys()
  const replicas = Array.from({ length: shards }, (_, at) => {
    const shard = shardId(at + 1)
    return { shard, load: new LoadMeter(shard, () => assert.fail('no sample is taken'), hotKeys) }
  })
  const windows = new LoadWindows(
    { monotonicMs: () => nowMs },
    { hotKeys, replicas: () => replicas },
  )
  /** Passes seconds with these rates on one key and on each shard. Returns the slices needed. */
  const pass = (seconds: number, onKey: number, onShards = 0, stepSeconds = 1): number => {
    let slices = 0
    for (let second = 0; second < seconds; second += stepSeconds) {
      const ref = { keyspace: keyspaceId(1), key: 'hot' as Key }
      hotKeys.countsOf(shardId(1), ref).requests += onKey * stepSeconds
      replicas[0]!.load.count += onKey * stepSeconds
      for (const { load } of replicas) load.count += onShards * stepSeconds
      nowMs += 1000 * stepSeconds
      slices = [...windows.everySecond()].length + 1
    }
    return slices
  }
  return { windows, pass, hot: () => finished(windows.dominantKey()) }
}

describe('load windows', () => {
  it('finds a key that was hot for ten seconds, wherever the periods begin', () => {
    for (let idle = 0; idle < 20; idle++) {
      const { pass, hot } = nodeWith(2)
      pass(idle, 0)
      pass(10, 210)
      const { key, requests, nodeRequests, sinceMs } = hot() ?? {}
      assert.deepEqual(
        [key, requests, Math.round(nodeRequests!), sinceMs],
        ['hot', 210, 210, idle * 1000],
      )
      pass(1, 0)
      assert.equal(hot(), undefined)
    }
  })

  it('finds a hot key when a starved event loop skips seconds', () => {
    const { pass, hot } = nodeWith(2)
    pass(30, 0, 0, 3)
    pass(12, 210, 0, 3)
    assert.equal(hot()?.requests, 210)
  })

  it("ignores a key below the rate, or below a third of the node's requests", () => {
    const { pass, hot } = nodeWith(2)
    pass(25, 199)
    assert.equal(hot(), undefined)
    pass(25, 300, 310)
    assert.equal(hot(), undefined)
    pass(25, 300, 290)
    assert.equal(Math.round(hot()!.nodeRequests), 880)
  })

  it('visits many shards in slices, and omits those that were idle for two periods', () => {
    const shards = 3 * SHARDS_PER_SLICE + 1
    const { windows, pass } = nodeWith(shards)
    assert.equal(pass(20, 0, 7), 4)
    assert.equal([...windows.shards()].length + 1, 4)
    const rates = finished(windows.shards()).map(({ requests }) => requests)
    assert.deepEqual(rates, Array<number>(shards).fill(7))
    pass(10, 0)
    assert.deepEqual(finished(windows.shards()), [])
  })
})
