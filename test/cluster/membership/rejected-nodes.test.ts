/** Nodes that the cluster rejects: where and how often that is reported, and what it costs. */
import assert from 'node:assert/strict'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { resolveConfig, settingsOfFlags } from '../../../src/config/load.ts'
import type { ClusterReports, NodeReport } from '../../../src/net/peer/transport.ts'
import { clusterProblems } from '../../../src/server/services/admin/cluster-problems.ts'
import { HEALTHY } from '../../../src/server/common/peers/peer-health.ts'
import { RejectedNodes } from '../../../src/server/control/rejected-nodes.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigNode } from '../rig/rig-node.ts'

function stranger(cluster: RigCluster, id: number, listen: string): RigNode {
  const members = [1, 2, 3, 9].map((node) => `${node}=127.0.0.1:${7400 + node}`)
  const config = resolveConfig(
    settingsOfFlags({
      nodeId: id,
      clusterId: 'rig',
      members,
      listen,
      data: '/data',
      insecure: true,
      replicas: 3,
      diskReserve: 0,
    }),
  )
  return new RigNode(config, cluster.time, cluster.network, new SeededRandom(id))
}

function lastIndexOfPlacement(cluster: RigCluster): number {
  return Math.max(...cluster.running.map(({ node }) => node.store.placement!.raft.lastIndex))
}

describe('a node that placement rejects', () => {
  it('reports the rejection, is not ready, and adds nothing to the placement log', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const node = stranger(cluster, 9, '127.0.0.1:7409')
    await cluster.time.waitFor(node.start(), 'its start')
    await cluster.time.pass(3_000)
    const before = lastIndexOfPlacement(cluster)
    await cluster.time.pass(60_000)
    assert.equal(lastIndexOfPlacement(cluster), before)
    assert.equal(node.node.ready, false)
    assert.match(node.node.notReadyBecause!, /rejects this node: there is no node 9/)
    assert.equal(node.failures.length, 1, 'it is said once')
    const leader = cluster.running.find((it) => it.node.store.placement?.serving)!
    assert.deepEqual(leader.node.membership.placementService.reports().refused, [
      {
        node: 9,
        address: '127.0.0.1:7409',
        reason: 'there is no node 9: register without an id to get one',
      },
    ])
    node.crash()
    await cluster.time.pass(20_000)
    assert.deepEqual(
      leader.node.membership.placementService.reports().refused,
      [],
      'it has given up',
    )
    cluster.assertHealthy()
  })

  it('is reported again only after an interval, or for another reason', () => {
    const said: string[] = []
    const rejected = new RejectedNodes(({ reason }) => said.push(reason))
    const one = { node: nodeId(9), address: 'a:1' }
    for (let second = 0; second < 600; second++) {
      rejected.add({ ...one, reason: 'unknown' }, second * 1000)
    }
    rejected.add({ ...one, reason: 'removed' }, 600_000)
    rejected.add({ ...one, reason: 'removed' }, 601_000)
    rejected.add({ ...one, reason: 'removed' }, 1_300_000)
    assert.deepEqual(said, ['unknown', 'removed', 'removed'])
  })

  it('is not a problem while it exits after its removal, only if it keeps returning', () => {
    const rejected = new RejectedNodes(() => undefined)
    const gone = { node: nodeId(4), address: 'a:1', reason: 'removed' }
    for (let ms = 0; ms <= 10_000; ms += 1000) rejected.add(gone, ms, true)
    assert.deepEqual(rejected.list(10_000), [])
    rejected.add(gone, 11_000, true)
    assert.deepEqual(rejected.list(11_000), [gone])
  })

  it('is reported however many others were rejected before', () => {
    const said: string[] = []
    const rejected = new RejectedNodes(({ address }) => said.push(address))
    for (let port = 1; port <= 300; port++) {
      rejected.add({ node: nodeId(9), address: `a:${port}`, reason: 'unknown' }, port * 1000)
    }
    assert.equal(said.length, 300)
    assert.ok(rejected.list(300_000).length <= 11)
  })
})

describe('the problem list of a cluster', () => {
  const report: NodeReport = {
    node: nodeId(2),
    bootCounter: 1,
    speaks: RELEASE.supported,
    diskFreeBytes: 2 ** 30,
    diskTotalBytes: 2 ** 31,
    diskReserveBytes: 2 ** 28,
    memoryBytes: 2 ** 28,
    memoryLimitBytes: 2 ** 29,
    uptimeSeconds: 5,
    healthFlags: HEALTHY,
    alarms: [],
  }
  const healthy: ClusterReports = {
    notLeader: false,
    leader: nodeId(0),
    nodes: [report],
    shards: [],
    refused: [],
    replicasWanted: 3,
    growth: [],
  }
  const asked = { self: nodeId(1), rejection: undefined as string | undefined, knowsMap: true }
  const kinds = (reports: ClusterReports, by: Partial<typeof asked> = {}): string[] =>
    clusterProblems({ ...asked, ...by, reports }).map(({ kind, node }) => `${kind} ${node}`)

  it('is empty if all nodes are healthy', () => {
    assert.deepEqual(kinds(healthy), [])
  })

  it('names a node with a disk, clock or memory problem, or one that is leaving', () => {
    const of = (changes: Partial<NodeReport>) =>
      kinds({ ...healthy, nodes: [{ ...report, ...changes }] })
    assert.deepEqual(of({ healthFlags: { ...HEALTHY, diskFull: true } }), ['disk-full 2'])
    assert.deepEqual(of({ healthFlags: { ...HEALTHY, diskStalled: true } }), ['disk-stalled 2'])
    assert.deepEqual(of({ healthFlags: { ...HEALTHY, stopping: true } }), ['stopping 2'])
    assert.deepEqual(of({ memoryBytes: 2 ** 30 }), ['memory 2'])
    const alarm = { shard: shardId(4), node: nodeId(3), text: 'it differs' }
    assert.deepEqual(of({ alarms: [alarm] }), ['replicas-differ 3'])
    const rejected = [{ node: nodeId(9), address: 'a:1', reason: 'unknown' }]
    assert.deepEqual(kinds({ ...healthy, refused: rejected }), ['stranger 9'])
  })

  it('includes state that cannot be determined', () => {
    const silent = { ...healthy, notLeader: true, nodes: [] }
    assert.deepEqual(kinds(silent), ['no-reports 0'])
    assert.deepEqual(kinds(silent, { knowsMap: false }), ['no-map 1'])
    const text = clusterProblems({
      ...asked,
      rejection: 'there is no node 1',
      reports: silent,
    })
    assert.deepEqual(text, [
      { kind: 'refused', node: 1, text: 'node 1 is rejected by the cluster: there is no node 1' },
    ])
  })
})
