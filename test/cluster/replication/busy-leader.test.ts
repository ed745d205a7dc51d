/** Nodes under overload, whose event-loop turns are long. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { RigCluster } from '../rig/rig-cluster.ts'

describe('a cluster under overload', () => {
  let cluster: RigCluster
  const leader = () => cluster.leader(cluster.shards[0]!).node
  const terms = () => cluster.shards.map((shard) => cluster.leader(shard).replica.raft.term)
  const placementLeader = () => cluster.node(cluster.node(1).node.membership.placement.leader!)
  const reportOverload = (nodes = cluster.all) => {
    for (const { node } of nodes) for (let i = 0; i < 100; i++) node.load.recordRefusal()
  }

  async function longTurn(ms: number, { time } = leader()): Promise<void> {
    time.pause()
    await cluster.time.pass(ms)
    time.resume()
    await cluster.time.pass(1)
  }

  beforeEach(async () => {
    const settings = { initialShards: 5, raftHibernateAfter: 0 }
    cluster = await RigCluster.started({ nodes: 3, seed: 1, settings })
  })

  it('keeps a leader whose turns take most of an election timeout', async () => {
    const before = terms()
    for (let turn = 0; turn < 50; turn++) await longTurn(400)
    assert.deepEqual(terms(), before)
  })

  it('keeps such a leader of a placement group that has nothing to log', async () => {
    await cluster.time.pass(15_000)
    const busy = placementLeader()
    for (let turn = 0; turn < 20; turn++) await longTurn(400, busy)
    await cluster.time.pass(2000)
    assert.equal(placementLeader().id, busy.id)
  })

  it('suspects only a dead node while placement is too slow to accept reports', async () => {
    await cluster.time.pass(2000)
    const { node, id } = placementLeader()
    const suspects = () => node.cluster.view.nodes().filter(({ liveness }) => liveness !== 'up')
    cluster.network.latencyMs = ({ kind }) => (kind === 'raft' ? 300 : 1)
    for (let ms = 0; ms < 10_000; ms += 500) {
      reportOverload()
      await cluster.time.pass(500)
      assert.deepEqual(suspects(), [])
    }
    cluster.crash((id % 3) + 1)
    for (let ms = 0; ms < 8000; ms += 500) {
      reportOverload(cluster.running)
      await cluster.time.pass(500)
    }
    assert.deepEqual(
      suspects().map((each) => each.id),
      [(id % 3) + 1],
    )
  })

  it('keeps a leader that is silent for two election timeouts, but only during overload', async () => {
    const before = terms()
    for (let turn = 0; turn < 20; turn++) {
      reportOverload()
      await longTurn(1100)
    }
    await cluster.time.pass(2000)
    assert.deepEqual(terms(), before)
    await longTurn(1100)
    await cluster.time.pass(2000)
    assert.notDeepEqual(terms(), before)
  })

  it('replaces a dead leader within three times the usual bound', async () => {
    const [shard] = cluster.shards
    const dead = leader()
    const others = cluster.all.filter((node) => node !== dead)
    cluster.crash(dead.id)
    for (let ms = 0; ms < 4500; ms += 500) {
      reportOverload(others)
      await cluster.time.pass(500)
    }
    assert.ok(others.some(({ node }) => node.store.replica(shard!)?.raft.isLeader))
  })
})

describe('the idle followers of a busy placement leader', () => {
  afterEach(() => sinon.restore())

  it('keep their lower heartbeat rate', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    await cluster.time.pass(30_000)
    const busy = cluster.node(1).node.membership.placement.leader!
    const [idle, other] = cluster.all.filter(({ id }) => id !== busy)
    sinon.stub(cluster.node(busy).node.peers.heartbeats['raft'], 'isIdle').get(() => false)
    const senders: number[] = []
    cluster.network.arriving = ({ from, to }) => {
      if (to === other!.id) senders.push(from)
    }
    await cluster.time.pass(6000)
    const sentBy = (id: number) => senders.filter((from) => from === id).length
    assert.ok(sentBy(busy) >= 55 && sentBy(idle!.id) <= 22, `${sentBy(busy)}, ${sentBy(idle!.id)}`)
  })
})
