/**
 * Leader eviction: an administrator moves all leaders off a node for a while; its replicas stay.
 */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { evictLeaders, undrainNode } from '../../../src/server/services/admin/node-tasks.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const EVICTION_MS = 20_000

describe('a node whose leaders are evicted', () => {
  let cluster: RigCluster

  beforeEach(async () => {
    // The affected node must lead some shards, and follow others.
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      settings: { initialShards: 6 },
      seed: 8,
    })
    await cluster.time.until(() => ledBy1() > 0, 'something to give away')
  })

  afterEach(() => cluster.assertHealthy())

  const ledBy1 = (): number =>
    cluster.shards.filter((s) => cluster.node(1).node.store.leads(s)).length

  function evict(forMs: number, plan = false) {
    const request = new wire.RestNodeRequest({ node: 1, forMs, plan })
    return cluster.waitFor(evictLeaders(cluster.node(2).node, request))
  }

  it('leads nothing until the eviction expires, and keeps its replicas', async () => {
    assert.equal((await evict(EVICTION_MS, true)).leaders, ledBy1())
    await cluster.time.pass(2_000)
    assert.ok(ledBy1() > 0, 'a plan changes nothing')
    await evict(EVICTION_MS)
    await cluster.time.until(() => ledBy1() === 0, 'no leader on node 1', 3_000)
    await cluster.time.pass(EVICTION_MS / 2)
    assert.equal(ledBy1(), 0)
    assert.equal(cluster.node(1).node.store.count, cluster.shards.length)
    await cluster.time.until(() => ledBy1() > 0, 'its share again', 60_000)
  })

  it('does not leave its shards leaderless while another node is down', async () => {
    await evict(EVICTION_MS)
    await cluster.time.until(() => ledBy1() === 0, 'no leader on node 1', 3_000)
    cluster.crash(2)
    await cluster.time.pass(2_000)
    await cluster.waitFor(cluster.client(1).put('key', 'value'))
    await cluster.start(2)
  })

  it('leads again when the eviction is canceled', async () => {
    await evict(600_000)
    await cluster.time.until(() => ledBy1() === 0, 'no leader on node 1', 3_000)
    await cluster.time.pass(1_000)
    const request = new wire.UndrainNodeRequest({ node: 1 })
    const back = await cluster.waitFor(undrainNode(cluster.node(3).node, request))
    assert.notEqual(back.wasMember, true)
    await cluster.time.until(() => ledBy1() > 0, 'its share again', 60_000)
  })
})
