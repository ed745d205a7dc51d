/**
 * A leader whose wall clock is far from its peers' transfers leadership until the clock is
 * corrected. Clocks within the tolerance cause no errors.
 */
import assert from 'node:assert/strict'
import { timestamp, type ShardId } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { pastTimestamp } from '../../../src/server/services/admin/backups.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { protectTimestamp } from '../../../src/server/services/admin/protected-timestamps.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

const SECOND_MICROS = 1_000_000
/** Time allowed to detect a skewed clock and move the node's leaders. */
const NOTICED_MS = 20_000

function leadsOf(cluster: RigCluster, id: number): number {
  const { store } = cluster.node(id).node
  return cluster.shards.filter((shard) => store.replica(shard)?.serving === true).length
}

function placementLeader(cluster: RigCluster): number {
  return cluster.running.find(({ node }) => node.store.placement?.serving === true)?.id ?? 0
}

/** Whether every shard and the placement group have a leader, and node `id` leads `led` shards. */
function isStableWith(cluster: RigCluster, id: number, led: number): boolean {
  const all = cluster.running.reduce((sum, node) => sum + leadsOf(cluster, node.id), 0)
  const isPlaced = placementLeader(cluster) !== 0 && (led > 0 || placementLeader(cluster) !== id)
  return all === cluster.shards.length && leadsOf(cluster, id) === led && isPlaced
}

async function spreadCluster(seed: number): Promise<RigCluster> {
  // Each leader takes timestamps from its own clock.
  const cluster = await RigCluster.started({
    nodes: 3,
    spreadLeaders: true,
    seed,
    settings: { initialShards: 6 },
  })
  await cluster.time.until(
    () => cluster.running.every(({ id }) => isStableWith(cluster, id, 2)),
    'leaders where they are meant to be',
    60_000,
  )
  return cluster
}

describe('a node with a skewed wall clock', () => {
  for (const seconds of [2, -2]) {
    for (const leadsPlacement of [true, false]) {
      const which = leadsPlacement ? 'that leads placement' : 'like any other'
      it(`by ${seconds} s, ${which}, transfers its leaderships and regains them once corrected`, async () => {
        const cluster = await spreadCluster(seconds + 10)
        const wrong = leadsPlacement
          ? placementLeader(cluster)
          : cluster.running.find(({ id }) => id !== placementLeader(cluster))!.id
        cluster.node(wrong).time.wallOffsetMicros = seconds * SECOND_MICROS
        await cluster.time.until(
          () => isStableWith(cluster, wrong, 0),
          'everything led by others',
          NOTICED_MS,
        )
        await cluster.time.pass(20_000)
        assert.equal(leadsOf(cluster, wrong), 0, 'it was given something back')
        for (const key of keysOfShards(cluster).values()) {
          await cluster.waitFor(cluster.client(wrong).put(key, 'through its gateway'))
        }
        cluster.node(wrong).time.wallOffsetMicros = 0
        await cluster.time.until(
          () => isStableWith(cluster, wrong, 2),
          'what it is meant to lead',
          60_000,
        )
        cluster.assertHealthy()
      })
    }
  }

  it('keeps serving if the clocks of all live nodes are skewed', async () => {
    const cluster = await RigCluster.started({
      nodes: 5,
      spreadLeaders: true,
      seed: 7,
      settings: { initialShards: 16 },
    })
    // An even number of clocks has two medians; the evaluating node's own is preferred.
    const accurate = placementLeader(cluster)
    const membersOf = (shard: ShardId): number[] =>
      cluster.leader(shard).replica.descriptor.replicas.map(({ node }) => node)
    const shard = cluster.shards.find((one) => !membersOf(one).includes(accurate))
    assert(shard !== undefined, 'a shard of nodes that will be wrong')
    const dead = membersOf(shard).find((id) => id > 3)!
    const wrong = cluster.running.filter(({ id }) => id !== accurate && id !== dead)
    wrong.forEach(({ time }, i) => (time.wallOffsetMicros = (i === 0 ? -5 : 2) * SECOND_MICROS))
    cluster.crash(dead)
    await cluster.time.pass(NOTICED_MS)
    const key = keysOfShards(cluster).get(shard)!
    await cluster.waitFor(cluster.client(accurate).put(key, 'late, but not lost'))
    assert.notEqual(cluster.leader(shard).node.id, accurate)
    cluster.assertHealthy()
  })

  it('keeps leading if the skew is within the bound', async () => {
    const cluster = await spreadCluster(5)
    cluster.node(2).time.wallOffsetMicros = 0.4 * SECOND_MICROS
    await cluster.time.pass(30_000)
    assert.equal(leadsOf(cluster, 2), 2)
    cluster.assertHealthy()
  })

  it('keeps leading if the skew is an artifact of a slow link', async () => {
    const cluster = await spreadCluster(6)
    // An asymmetric delay, so that half the round trip is a poor estimate.
    cluster.network.latencyMs = ({ from, kind }) => (from === 2 && kind === 'call' ? 1_500 : 1)
    await cluster.time.pass(30_000)
    assert.equal(leadsOf(cluster, 2), 2)
    cluster.assertHealthy()
  })
})

describe('a cluster with clocks at both edges of the tolerance', () => {
  const [FAST, SLOW] = [1, 3]
  let cluster: RigCluster
  const fastNow = () => cluster.node(FAST).node.clock.now()

  beforeEach(async () => {
    cluster = await spreadCluster(8)
    cluster.node(FAST).time.wallOffsetMicros = 0.5 * SECOND_MICROS
    cluster.node(SLOW).time.wallOffsetMicros = -0.5 * SECOND_MICROS
    await cluster.time.pass(3_000)
    assert(fastNow() - cluster.node(SLOW).node.peers.time.wallMicros() > 0.99 * SECOND_MICROS)
  })

  afterEach(() => cluster.assertHealthy())

  it("serves reads at the fast node's time through the slow node", async () => {
    for (const key of keysOfShards(cluster).values()) {
      await cluster.waitFor(cluster.client(FAST).put(key, 'value'))
      assert.equal(await cluster.waitFor(cluster.client(SLOW).get(key, fastNow())), 'value')
    }
  })

  it("begins a transaction on the slow node above the fast node's time", async () => {
    const floor = fastNow()
    const { begin } = await cluster.waitFor(cluster.client(SLOW).ask({ begin: { floor } }))
    assert(begin!.timestamp! > floor)
  })

  it("protects and backs up the fast node's time on the slow node", async () => {
    const { node } = cluster.node(SLOW)
    const request = new wire.TakeHoldRequest({ readAt: fastNow(), purpose: 'test', lifeMs: 60_000 })
    const hold = await cluster.waitFor(protectTimestamp(node, request))
    assert(hold.takenAt! > request.readAt)
    const at = fastNow()
    assert.equal(pastTimestamp(node, at), at)
  })

  for (const aheadSeconds of [0, 10]) {
    it(`issues timestamps above a keyspace's creation by a node whose log is ${aheadSeconds} s ahead`, async () => {
      const { node } = cluster.node(FAST)
      node.clock.merge(timestamp(fastNow() + aheadSeconds * SECOND_MICROS))
      const request = new wire.CreateKeyspaceRequest({ name: 'new' })
      const created = createKeyspace(node, request)
      const slow = cluster.node(SLOW).node
      await cluster.time.until(() => slow.cluster.keyspace('new') !== undefined, 'the keyspace')
      const first = slow.clock.now()
      assert(first > (await cluster.waitFor(created)).createdAt!)
    })
  }
})
