import assert from 'node:assert/strict'
import { DiskStallDetector } from '../../../../src/server/store/multiraft/disk-stall-detector.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'

const TICKS = 5

describe('the disk stall detector', () => {
  let disk: DiskStallDetector

  beforeEach(() => {
    disk = new DiskStallDetector(TICKS)
  })

  const tick = (count = 1): void => {
    for (let i = 0; i < count; i++) disk.tick()
  }

  it('reports no stall while no write is pending, or while writes complete', () => {
    tick(3 * TICKS)
    assert.equal(disk.isStalled, false)
    for (let i = 0; i < 3 * TICKS; i++) {
      disk.writeStarted()
      if (i > 0) disk.writeDone()
      tick()
    }
    assert.equal(disk.isStalled, false)
  })

  it('reports a stall when a write is pending for too long, until it completes', () => {
    disk.writeStarted()
    tick(TICKS - 1)
    assert.equal(disk.isStalled, false)
    tick(2)
    assert.equal(disk.isStalled, true)
    disk.writeDone()
    tick()
    assert.equal(disk.isStalled, false)
  })
})

describe('a node with a stalled disk', () => {
  it('loses all leaderships, so that its shards accept writes again, and does not regain them', async () => {
    // The affected node must lead some shards, and follow others.
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const keys = [...keysOfShards(cluster)]
    const [shard, key] = keys[0]!
    const { node: sick } = cluster.leader(shard)
    const healthy = cluster.running.find(({ id }) => id !== sick.id)!
    await cluster.waitFor(cluster.client(healthy.id).put(key, 'before'))
    sick.diskLatencyMs = () => 1e9
    for (const [, every] of keys) {
      await cluster.waitFor(cluster.client(healthy.id).put(every, 'after'), 10_000)
    }
    await cluster.time.pass(20_000)
    for (const [every] of keys) assert.notEqual(cluster.leader(every).node.id, sick.id)
    for (const [, every] of keys) {
      assert.equal(await cluster.waitFor(cluster.client(healthy.id).get(every)), 'after')
    }
    // The node recovers when its disk does.
    cluster.crash(sick.id)
    sick.diskLatencyMs = () => 0.2
    await cluster.start(sick.id)
    for (const [every] of keys) await cluster.assertEqualReplicas(every)
    cluster.assertHealthy()
  })
})
