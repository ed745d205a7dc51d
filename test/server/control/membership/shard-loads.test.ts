import assert from 'node:assert/strict'
import { shardId } from '../../../../src/base/ids.ts'
import type { LoadSample } from '../../../../src/placement/scheduler/load-middle.ts'
import { ShardLoads } from '../../../../src/server/control/membership/shard-loads.ts'
import type { KvReplica } from '../../../../src/server/store/replica/kv-replica.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'

describe('the load of a shard', () => {
  let nowMs: number
  let loads: ShardLoads
  let meter: { count: number; samples: LoadSample[] }

  beforeEach(() => {
    nowMs = 0
    loads = new ShardLoads({ monotonicMs: () => nowMs })
    meter = { count: 0, samples: [] }
  })

  const shard = shardId(3)
  const measure = (requests: number, serving = true) => {
    nowMs += 1000
    meter.count += requests
    const descriptor = { range: { start: 0, end: 10 } }
    return loads.measure({ shard, serving, descriptor, load: meter } as unknown as KvReplica)
  }

  it('is rounded to steps, so that a steady load does not change', () => {
    measure(0)
    const figures = [990, 1010, 1050, 2000].map((requests) => measure(requests).load)
    assert.equal(new Set(figures.slice(0, 3)).size, 1)
    assert.ok(figures[3]! > figures[0]!)
  })

  it('drops to zero when requests stop, or when another node leads', () => {
    measure(0)
    measure(500)
    assert.deepEqual([...loads.busy], [shard])
    assert.equal(measure(3).load, 0)
    assert.deepEqual([...loads.busy], [])
    measure(500)
    measure(500, false)
    assert.deepEqual([...loads.busy], [])
  })

  it('includes a split token when it is high enough', () => {
    measure(0)
    meter.samples = [1, 2, 3, 4].map((token) => ({ tokens: [token] }))
    assert.equal(measure(2000).loadMiddle, 3)
    meter.samples = [1, 7, 7, 7, 7, 7].map((token) => ({ tokens: [token] }))
    assert.equal(measure(2000).loadMiddle, 0)
  })

  it('takes no token from the half that was split off, and has none under scans', () => {
    measure(0)
    meter.samples = [1, 2, 11, 12, 13].map((token) => ({ tokens: [token] }))
    assert.equal(measure(2000).loadMiddle, 2)
    meter.samples = [[1], [2], [], [], [], []].map((tokens) => ({ tokens }))
    assert.equal(measure(2000).loadMiddle, 0)
  })

  it('counts the requests to a leader by the tokens of their keys', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    const client = cluster.client(1)
    for (let i = 0; i < 100; i++) await cluster.waitFor(client.put(`key${i}`, 'text'))
    for (let i = 0; i < 100; i++) await cluster.waitFor(client.get(`key${i}`))
    const { replica } = cluster.leader(cluster.shards[0]!)
    assert.ok(replica.load.count >= 200)
    assert.ok(new Set(replica.load.samples.flatMap(({ tokens }) => tokens)).size > 3)
    cluster.assertHealthy()
  })
})
