/** Suspended machines: the monotonic clock stops while the wall clock advances. */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import type { StatusReport } from '../../../src/net/peer/transport.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const { CONSISTENCY_SNAPSHOT, CONSISTENCY_STALE } = wire.Consistency
const KEY = Buffer.from('key')
const SETTINGS = { initialShards: 1, raftHibernateAfter: 0, nodeDownAfter: '20s' }

describe('a suspended machine', () => {
  let cluster: RigCluster
  let leader: RigNode

  async function start(nodes: number): Promise<void> {
    cluster = await RigCluster.started({ nodes, settings: SETTINGS })
    await cluster.time.pass(2_000)
    leader = cluster.leader(cluster.shards[0]!).node
    await cluster.waitFor(cluster.client(leader.id).put('key', 'old'))
  }

  afterEach(() => cluster.assertHealthy())

  const others = (): RigNode[] => cluster.running.filter((node) => node !== leader)
  const terms = (): number[] =>
    cluster.running.flatMap(({ node: { store } }) => [
      store.replica(cluster.shards[0]!)!.raft.term,
      store.placement!.raft.term,
    ])

  /**
   * Suspends the leader while the others overwrite the key. It is still partitioned when it
   * resumes.
   */
  async function overwriteDuringSuspend(): Promise<void> {
    leader.time.suspend()
    cluster.network.isolate(leader.id)
    await cluster.time.pass(5_000)
    await cluster.waitFor(cluster.client(others()[0]!.id).put('key', 'new'))
    await cluster.time.pass(3_000)
    leader.time.wake()
  }

  it('serves no strict read from the lease that it had before', async () => {
    await start(3)
    await overwriteDuringSuspend()
    await assert.rejects(cluster.waitFor(cluster.client(leader.id).get('key')))
    cluster.network.heal()
    assert.equal(await cluster.waitFor(cluster.client(leader.id).get('key')), 'new')
  })

  it('serves no strict read if its wall clock was also set back too far', async () => {
    await start(3)
    await overwriteDuringSuspend()
    leader.time.wallOffsetMicros -= 60_000_000
    await assert.rejects(cluster.waitFor(cluster.client(leader.id).get('key')))
  })

  it('gets no lease from heartbeat responses that were buffered before the suspend', async () => {
    await start(3)
    cluster.network.tap = ({ to }) => (to === leader.id ? 'hold' : 'pass')
    await cluster.time.pass(250)
    cluster.network.tap = () => 'pass'
    leader.time.suspend()
    cluster.network.release()
    await cluster.time.pass(5)
    await overwriteDuringSuspend()
    await cluster.time.pass(1)
    await assert.rejects(cluster.waitFor(cluster.client(leader.id).get('key')))
  })

  it('counts the suspend against the staleness of stale and snapshot reads', async () => {
    await start(3)
    await overwriteDuringSuspend()
    const read = async (options: wire.GetRequest.$Properties): Promise<unknown> => {
      const asked = cluster.client(leader.id).ask({ get: { key: KEY, ...options } })
      return (await cluster.waitFor(asked)).get!.row?.value?.string
    }
    const recent = { consistency: CONSISTENCY_STALE, maxStalenessMs: 2_000 }
    await assert.rejects(read(recent), { code: 'NO_QUORUM' })
    await assert.rejects(read({ consistency: CONSISTENCY_SNAPSHOT }), { code: 'NO_QUORUM' })
    cluster.network.heal()
    await cluster.time.until(
      () => leader.node.peers.time.possibleLagMicros() === 0,
      'an agreed time',
    )
    assert.equal(await read(recent), 'new')
  })

  it('does not scan as a gateway at the time at which it was suspended', async () => {
    await start(3)
    const gateway = others()[0]!
    const scan = async (): Promise<unknown> => {
      const { scan: page } = await cluster.waitFor(cluster.client(gateway.id).ask({ scan: {} }))
      return page!.rows![0]!.value!.string
    }
    gateway.time.suspend()
    await cluster.time.pass(5_000)
    await cluster.waitFor(cluster.client(leader.id).put('key', 'new'))
    await cluster.time.pass(3_000)
    gateway.time.wake()
    await assert.rejects(scan(), { code: 'NO_QUORUM' })
    await cluster.time.until(
      () => gateway.node.peers.time.possibleLagMicros() === 0,
      'an agreed time',
    )
    assert.equal(await scan(), 'new')
  })

  it('does not claim, as the old placement leader, that its map is current', async () => {
    await start(3)
    leader = cluster.running.find(({ node }) => node.store.placement!.serving)!
    await overwriteDuringSuspend()
    const { registration } = others()[0]!.node.membership
    const report: StatusReport = { ...registration.describe(), shards: [], full: false }
    assert.equal(leader.node.membership.placementService.handleStatusReport(report).notLeader, true)
  })

  it('acknowledges nothing with an old majority after a suspend long enough to be replaced', async () => {
    await start(5)
    const shard = cluster.shards[0]!
    // Together they are a majority of the shard, and none of the placement group.
    const isVoter = ({ node }: RigNode): boolean => node.store.placement !== undefined
    await cluster.time.until(() => cluster.running.every(isVoter), 'five placement members', 60_000)
    leader = cluster.leader(shard).node
    const suspended = [
      leader,
      others().find(({ node }) => node.store.replica(shard) !== undefined)!,
    ]
    for (const { time } of suspended) time.suspend()
    cluster.network.isolate(...suspended.map(({ id }) => nodeId(id)))
    await cluster.time.pass(25_000)
    for (const { time } of suspended) time.wake()
    const client = cluster.client(leader.id)
    const expiry = leader.node.clock.peek() + 30_000_000
    const header = { id: { sequence: 1, expiry }, lowWater: 0, resent: false }
    const early = [client.put('key', 'lost', header), client.get('key')]
    const late = new Promise((resolve) => leader.time.after(500, () => resolve(client.get('key'))))
    const results = Promise.allSettled([...early, late])
    const states = (await cluster.waitFor(results)).map(({ status }) => status)
    assert.deepEqual(states, ['rejected', 'rejected', 'rejected'])
    const { raft } = leader.node.store.replica(shard)!
    await cluster.time.until(() => !raft.isLeader, 'the old leader steps down')
  })

  for (const nodes of [1, 3]) {
    it(`expires values and holds no election after all ${nodes} nodes were suspended for an hour`, async () => {
      await start(nodes)
      const client = cluster.client(leader.id)
      const inAMinute = (): number => leader.time.wallMicros() + 60_000_000
      const put = (sequence: number): Promise<unknown> => {
        const expiry = inAMinute()
        const header = { id: { sequence, expiry } }
        return cluster.waitFor(
          client.ask({ put: { header, key: KEY, value: { string: 'x' }, expiry } }),
        )
      }
      await put(1)
      const before = terms()
      for (const { time } of cluster.running) time.suspend()
      await cluster.time.pass(3_600_000)
      for (const { time } of cluster.running) time.wake()
      assert.equal(await cluster.waitFor(client.get('key')), undefined)
      await put(2)
      await cluster.time.pass(7_000)
      assert.equal(await cluster.waitFor(client.get('key')), 'x')
      assert.deepEqual(terms(), before)
    })
  }

  it('expires values after a suspend of all nodes that is too short to put the map in doubt', async () => {
    await start(3)
    const client = cluster.client(leader.id)
    const expiry = leader.time.wallMicros() + 2_000_000
    const put = { header: client.header(), key: KEY, value: { string: 'x' }, expiry }
    await cluster.waitFor(client.ask({ put }))
    for (const { time } of cluster.running) time.suspend()
    await cluster.time.pass(4_000)
    for (const { time } of cluster.running) time.wake()
    assert.equal(await cluster.waitFor(client.get('key')), undefined)
  })

  it('moves no leadership whenever in the second all wall clocks step forward', async () => {
    await start(3)
    const before = terms()
    for (let step = 0; step < 20; step++) {
      for (const { time } of cluster.running) time.wallOffsetMicros += 5_000_000
      await cluster.time.pass(2_050)
      assert.deepEqual(terms(), before, `step ${step}`)
    }
  })

  for (const stepMs of [100, -100, 3_600_000]) {
    it(`causes no election when it was only a step of all wall clocks by ${stepMs} ms`, async () => {
      await start(3)
      const before = terms()
      for (const { time } of cluster.running) time.wallOffsetMicros += stepMs * 1000
      assert.equal(await cluster.waitFor(cluster.client(leader.id).get('key')), 'old')
      await cluster.time.pass(7_000)
      assert.deepEqual(terms(), before)
    })
  }
})
