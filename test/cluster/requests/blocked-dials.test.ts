/** A node whose heartbeats pass, but that cannot open a new connection to one of its peers. */
import assert from 'node:assert/strict'
import { replicaId } from '../../../src/base/ids.ts'
import { diagnose } from '../../../src/doctor/diagnose.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

describe('a node that cannot dial', () => {
  let cluster: RigCluster
  let leader: RigNode
  /** Has no replica of the shard. */
  let gateway: RigNode
  let forwards: number

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const placementLeader = () => cluster.running.find(({ node }) => node.store.placement?.serving)!

  async function alarmsAt(node: RigNode): Promise<(string | null | undefined)[]> {
    const { problems } = await run(new RigAdmin(cluster, node).call('Status'))
    return problems.filter(({ kind }) => kind === 'cannot-dial').map(({ text }) => text)
  }

  /** Returns the simulated milliseconds that `count` concurrent puts take. */
  async function put(count = 1): Promise<number> {
    const [client, startMs] = [cluster.client(gateway.id), cluster.time.nowMs]
    forwards = 0
    await run(Promise.all(Array.from({ length: count }, (_, i) => client.put(`k${i}`, 'v'))))
    return cluster.time.nowMs - startMs
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 6, settings: { initialShards: 1 } })
    await cluster.time.pass(3_000)
    const shard = cluster.shards[0]!
    const holders = cluster.running.filter(({ node }) => node.store.replica(shard) !== undefined)
    leader = holders.find((node) => node !== placementLeader())!
    await run(new RigAdmin(cluster).call('TransferLeader', { shard, to: leader.id }))
    await cluster.time.pass(1_000)
    gateway = cluster.running.findLast((node) => !holders.includes(node))!
    assert(gateway !== placementLeader() && cluster.leader(shard).node === leader)
    cluster.network.tap = ({ kind }) => ((forwards += Number(kind === 'forward')), 'pass')
  })

  afterEach(() => cluster.assertHealthy())

  for (const block of ['refuse', 'drop'] as const) {
    it(`a leader relays each request once, and reports it, if the dials ${block}`, async () => {
      cluster.network.blockDials(gateway.id, leader.id, block)
      assert((await put(200)) < (block === 'drop' ? 1_200 : 200))
      assert.equal(forwards, 2 * 200)
      // Longer than a connection stays open without use.
      await cluster.time.pass(70_000)
      assert((await put()) < 50)
      assert.equal(forwards, 2)
      const text = `node ${gateway.id} cannot open a new connection to node ${leader.id} at `
      for (const node of [gateway, leader]) {
        const alarms = await alarmsAt(node)
        assert(alarms.length === 1 && alarms[0]!.startsWith(text), alarms.join())
      }
      const findings = await run(diagnose(new RigAdmin(cluster, gateway)))
      const found = findings.filter(({ problem }) => problem.startsWith(text))
      assert.match(found[0]?.advice ?? '', /firewall/)
      assert(!findings.some(({ problem }) => problem.includes('is not responding')))

      cluster.network.unblockDials(gateway.id, leader.id)
      await cluster.time.pass(8_000)
      await put()
      assert.deepEqual([forwards, await alarmsAt(leader)], [1, []])
    })
  }

  it('a leader uses its open connection until that is idle', async () => {
    await put()
    cluster.network.blockDials(gateway.id, leader.id, 'refuse')
    const snapshot = { shard: cluster.shards[0]!, replica: replicaId(9), resume: undefined }
    await assert.rejects(run(gateway.node.transport.fetchSnapshot(leader.id, snapshot)))
    assert(gateway.node.peers.dials.isFailing(leader.id))
    await put()
    assert.equal(forwards, 1)
    await cluster.time.pass(40_000)
    await put()
    assert.equal(forwards, 2)
  })

  it('the placement leader sends commands through another member, and reports it itself', async () => {
    cluster.network.blockDials(gateway.id, placementLeader().id, 'refuse')
    cluster.network.closeConnections(gateway.id, placementLeader().id)
    await cluster.time.pass(6_000)
    await run(new RigAdmin(cluster, gateway).call('CreateKeyspace', { name: 'new' }))
    assert.equal((await alarmsAt(gateway)).length, 1)
  })

  it('a leader because that has crashed reports no such fault', async () => {
    await put()
    cluster.crash(leader.id)
    await put()
    for (let second = 0; second < 12; second++) {
      if (second === 6) await cluster.start(leader.id)
      await cluster.time.pass(1_000)
      assert.deepEqual(await alarmsAt(gateway), [])
    }
  })
})

describe('a node that has died', () => {
  it('leaves no doubt about a placement command that is issued before its death is noticed', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
    const admin = new RigAdmin(
      cluster,
      cluster.running.find((node) => node !== leader),
    )
    const indexes = [{ name: 'byN', fields: ['/n'] }]
    const prefix = Buffer.from('doc:')
    await cluster.waitFor(admin.call('DefineCollection', { name: 'docs', prefix, indexes }))
    cluster.crash(leader.id)
    // This command is not repeated after an attempt that may have been logged.
    await cluster.waitFor(admin.call('DropIndex', { name: 'docs', index: 'byN' }))
    const again = cluster.waitFor(admin.call('DropIndex', { name: 'docs', index: 'byN' }))
    await assert.rejects(again, /byN/)
  })

  it('leaves no doubt about a placement command that another node could not relay to it', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
    const relay = cluster.running.find((node) => node !== leader)!
    cluster.crash(leader.id)
    // A relay passes the bytes on without decoding them.
    const relayed = relay.node.membership.placementService.propose(Buffer.from('command'))
    assert.equal((await cluster.waitFor(relayed)).notLeader, true)
  })

  it('is not reported as running while a long election timeout hides its death', async () => {
    const settings = { initialShards: 1, raftElection: 6_000 }
    const cluster = await RigCluster.started({ nodes: 3, settings })
    await cluster.time.pass(3_000)
    const [watcher, dead] = [cluster.node(1), cluster.node(3)]
    const { peers } = watcher.node
    cluster.crash(dead.id)
    peers.dials.dialFailed(dead.id)
    let seconds = 0
    for (; peers.dials.isFailing(dead.id); seconds++) {
      assert.deepEqual(peers.dials.faults, [])
      await cluster.time.pass(1_000)
    }
    assert(seconds > 5, `it was probed for ${seconds} s`)
  })
})
