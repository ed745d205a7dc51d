/** The failure detector of placement: nodes that cannot be dialed, slow reports, its own stalls. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { NodeId } from '../../../src/base/ids.ts'
import { clusterProblems } from '../../../src/server/services/admin/cluster-problems.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

describe('the health of nodes', () => {
  let cluster: RigCluster
  let leader: RigNode
  /** Nodes that any map has shown as not `up`. */
  let suspected: Set<NodeId>

  async function start(nodes: number): Promise<void> {
    cluster = await RigCluster.started({ nodes, settings: { initialShards: 4, memory: '2GiB' } })
    await cluster.time.pass(3_000)
    leader = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    suspected = new Set()
    for (const { node } of cluster.running) {
      node.cluster.onChange((delta) => {
        for (const { id, liveness } of delta.nodes) if (liveness !== 'up') suspected.add(id)
      })
    }
  }

  afterEach(() => {
    sinon.restore()
    cluster.assertHealthy()
  })

  const livenessOf = ({ id }: RigNode): string => leader.node.cluster.view.node(id)!.liveness
  const problems = (): string[] => {
    const responding = { self: leader.id, rejection: undefined, knowsMap: true }
    const reports = leader.node.membership.placementService.reports()
    return clusterProblems({ ...responding, reports }).map(({ kind, text }) => `${kind}: ${text}`)
  }

  /** Calls to the node's advertised address fail. */
  function closeAddress(address: string): void {
    const { transport } = leader.node
    const probe = transport.probe.bind(transport)
    sinon.stub(transport, 'probe').callsFake((node, to) => {
      return to === address ? Promise.reject(new Error('ECONNREFUSED')) : probe(node, to)
    })
  }

  it('reports a node that cannot be dialed, and gives it no replicas until it can', async () => {
    await start(3)
    const joined = cluster.addJoiningNode('127.0.0.1:7500', [leader.address])
    closeAddress(joined.address)
    // Raft messages travel on streams that their receivers dial.
    cluster.network.tap = ({ kind, from }) =>
      kind === 'raft' && from === joined.id ? 'drop' : 'pass'
    await cluster.waitFor(joined.start())
    await cluster.time.pass(30_000)
    assert.equal(livenessOf(joined), 'suspect')
    assert.deepEqual(problems(), [
      'unreachable: node 4 is running but unreachable at its advertised address 127.0.0.1:7500: ECONNREFUSED',
    ])
    const voters = (): number =>
      [...leader.node.cluster.view.shards.descriptors()].filter(({ replicas }) =>
        replicas.some(({ node, role }) => node === joined.id && role === 'voter'),
      ).length
    const operators = (): number => leader.node.store.placement!.machine.operators().length
    const begun = operators()
    await cluster.time.pass(90_000)
    assert.deepEqual([voters(), operators()], [0, begun])

    sinon.restore()
    cluster.network.tap = () => 'pass'
    await cluster.time.until(() => voters() > 0, 'a replica on the node', 300_000)
    assert.deepEqual([livenessOf(joined), problems()], ['up', []])
  })

  it('reports a wrong advertised address while peers still use the earlier one', async () => {
    await start(3)
    const moved = cluster.running.find((node) => node !== leader)!
    closeAddress(moved.address)
    await cluster.install(moved.id, moved.release)
    await cluster.time.until(() => problems().join().startsWith('unreachable'), 'the alarm')
    assert.equal(livenessOf(moved), 'up')
    cluster.crash(moved.id)
    await cluster.time.until(() => livenessOf(moved) === 'suspect', 'the node is suspect')
    assert.deepEqual(problems(), [], 'a node that does not run is not called unreachable')
  })

  it('reports an advertised address at which another node responds', async () => {
    await start(3)
    const [moved, other] = cluster.running.filter((node) => node !== leader) as [RigNode, RigNode]
    // As with a wrong host name, or a loopback address on another machine.
    const { network } = cluster
    const nodeAt = sinon.stub(network, 'nodeAt').callThrough()
    nodeAt.withArgs(moved.address).returns(network.nodeAt(other.address))
    await cluster.install(moved.id, moved.release)
    await cluster.time.until(() => problems().join().startsWith('unreachable'), 'the alarm')
    assert.match(problems().join(), new RegExp(`this is node ${other.id}, not node ${moved.id}`))
  })

  for (const [what, address, reason] of [
    ['nothing listens', '127.0.0.1:7500', /127\.0\.0\.1:7500 \(no node listens.*--advertise/],
    ['a member listens under another name', 'localhost:7402', /another node of this cluster/],
  ] as const) {
    it(`rejects a joining node that advertises an address where ${what}`, async () => {
      await start(3)
      const { transport, peers } = cluster.node(1).node
      sinon
        .stub(transport, 'exchangeContacts')
        .callThrough()
        .withArgs('localhost:7402')
        .resolves(peers.addressBook.contacts)
      const joining = cluster.addJoiningNode(address, [cluster.node(1).address])
      const stop = sinon.spy()
      joining.listen = () => Promise.resolve(stop)
      const failure = { kind: 'bad-configuration', message: reason }
      await assert.rejects(cluster.waitFor(joining.start()), failure)
      assert.equal(leader.node.cluster.view.nodes().length, 3)
      sinon.assert.calledOnce(stop)
    })
  }

  it('suspects no node because one of its reports hangs', async () => {
    await start(3)
    const waiting = new Set(cluster.running.map(({ id }) => id))
    cluster.network.tap = ({ kind, from }) =>
      kind === 'call' && waiting.delete(from) ? 'drop' : 'pass'
    await cluster.time.pass(12_000)
    assert.deepEqual([...suspected], [])
  })

  it('never suspects the placement leader, even if it sends no reports', async () => {
    await start(3)
    leader.node.membership.statusReporter.close()
    await cluster.time.pass(12_000)
    assert.deepEqual([...suspected], [])
  })

  it('suspects no node for the time that the placement leader was stalled', async () => {
    await start(2)
    const other = cluster.running.find((node) => node !== leader)!
    // As on one overloaded machine, whose processes resume one after the other.
    for (const { time } of cluster.running) time.pause()
    await cluster.time.pass(8_000)
    leader.time.resume()
    await cluster.time.pass(200)
    other.time.resume()
    await cluster.time.pass(5_000)
    assert.deepEqual([...suspected], [])
    cluster.network.tap = ({ kind, from }) =>
      kind === 'call' && from === other.id ? 'drop' : 'pass'
    await cluster.time.until(() => suspected.has(other.id), 'real silence is still detected')
  })
})
