/**
 * Shard hibernation in a cluster: idle shards hibernate, and no failure leaves them hibernating
 * indefinitely or serving stale data.
 */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { Packet } from '../rig/rig-network.ts'
import type { RigNode } from '../rig/rig-node.ts'

/** Longer than an idle shard needs to hibernate. */
const HIBERNATE_WITHIN_MS = 3_000
/** Failover target for a leader crash, whether or not the shard is hibernating. */
const FAILOVER_MS = 1_500

/** Set the environment variable to run more seeds. */
const SEEDS = Number(process.env['RINGKV_SLEEP_SEEDS'] ?? 3)

/** The placement group never hibernates. */
const awakeShards = ({ node }: RigNode): number => node.driver.awakeCount - 1

const allHibernating = (cluster: RigCluster): boolean =>
  cluster.running.every((node) => awakeShards(node) === 0)

async function hibernatingCluster(seed = 1, settings = {}) {
  // The affected node must lead some shards, and follow others.
  const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed, settings })
  const keys = keysOfShards(cluster)
  const client = cluster.client(1)
  for (const key of keys.values()) await cluster.waitFor(client.put(key, 'before'))
  // Wait until leaders are balanced, because a leader transfer wakes the shard.
  await cluster.time.pass(15_000)
  await hibernating(cluster)
  return { cluster, keys: [...keys] }
}

async function hibernating(cluster: RigCluster): Promise<void> {
  await cluster.time.until(() => allHibernating(cluster), 'sleep', 10_000)
}

/** Shards with messages in this packet, except the placement group. */
function shardsIn({ envelopes, heartbeats = [] }: Packet): ShardId[] {
  const columns = heartbeats.flatMap(({ heartbeats, heartbeatResponses }) => [
    heartbeats,
    heartbeatResponses,
  ])
  return [
    ...envelopes.map(({ shard }) => shard),
    ...columns.flatMap(({ shards }) => shards),
  ].filter((shard) => shard !== 0)
}

function others(cluster: RigCluster, node: RigNode): RigNode[] {
  return cluster.running.filter(({ id }) => id !== node.id)
}

describe('an idle cluster', () => {
  it('hibernates: no shard sends messages or is ticked', async () => {
    const { cluster } = await hibernatingCluster()
    const seen: ShardId[] = []
    let heartbeats = 0
    cluster.network.tap = (packet) => {
      seen.push(...shardsIn(packet))
      heartbeats += packet.heartbeats?.length ?? 0
      return 'pass'
    }
    await cluster.time.pass(10_000)
    assert.deepEqual(seen, [])
    assert.ok(allHibernating(cluster))
    // Each of three nodes sends a peer heartbeat to two others every third interval. The placement
    // group's Raft heartbeats and responses travel in the same messages.
    assert.ok(heartbeats >= 190 && heartbeats < 220, `${heartbeats} heartbeats`)
  })

  it('keeps its placement leader, and receives placement changes immediately', async () => {
    const { cluster } = await hibernatingCluster()
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
    const { term } = leader.node.store.placement!.raft
    await cluster.time.pass(120_000)
    assert.equal(leader.node.store.placement!.raft.term, term)
    const change = { kind: 'set-settings', changes: { keyBytes: 2_000 } } as const
    await cluster.waitFor(leader.node.membership.placement.propose(change))
    await cluster.time.pass(500)
    for (const { node } of cluster.running) assert.equal(node.cluster.limits.keyBytes, 2_000)
  })

  it('does not hibernate while hibernation is disabled', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { raftHibernateAfter: 0 } })
    await cluster.time.pass(20_000)
    for (const node of cluster.running) assert.equal(awakeShards(node), cluster.shards.length)
  })

  it('serves reads and writes through every gateway, and hibernates again', async () => {
    const { cluster, keys } = await hibernatingCluster()
    for (const { id } of cluster.running) {
      for (const [, key] of keys) {
        assert.ok(
          ['before', 'after'].includes((await cluster.waitFor(cluster.client(id).get(key)))!),
        )
        await cluster.waitFor(cluster.client(id).put(key, 'after'))
      }
      await hibernating(cluster)
    }
    for (const [shard] of keys) await cluster.assertEqualReplicas(shard)
    assert.ok(allHibernating(cluster), 'inspection woke no shard')
    cluster.assertHealthy()
  })

  it('wakes only the requested shard', async () => {
    const { cluster, keys } = await hibernatingCluster()
    await cluster.waitFor(cluster.client(1).put(keys[0]![1], 'after'))
    assert.deepEqual(cluster.running.map(awakeShards), [1, 1, 1])
  })

  it('suspects no node, whenever shards wake and hibernate', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const { random, network, time } = cluster
    network.latencyMs = () => random.integer(0, 30)
    const [, key] = keys[0]!
    for (let step = 0; step < 30; step++) {
      await cluster.waitFor(cluster.client(random.integer(1, 3)).put(key, `${step}`))
      const endMs = time.nowMs + random.integer(0, 9_000)
      while (time.nowMs < endMs) {
        // As long as a major garbage collection pause.
        const late = random.integer(1, 3)
        cluster.node(late).time.pause()
        await time.pass(random.integer(0, 100))
        cluster.node(late).time.resume()
        await time.pass(random.integer(0, 100))
        for (const { node } of cluster.running) {
          for (const peer of node.peers.nodes) assert.ok(node.peers.isLive(peer), `step ${step}`)
        }
      }
    }
  })

  it('stays awake under lease reads alone', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const { node, replica } = cluster.leader(shard)
    await cluster.waitFor(cluster.client(node.id).get(key))
    let rounds = 0
    for (let i = 0; i < 40; i++) {
      await cluster.time.pass(100)
      if (!replica.raft.hasLease(node.time.monotonicMs(), -Infinity)) rounds++
      await cluster.waitFor(cluster.client(node.id).get(key))
    }
    assert.equal(rounds, 0)
    assert.equal(awakeShards(node), 1)
  })

  it('does not hibernate while a transaction holds locks', async () => {
    const { cluster, keys } = await hibernatingCluster(2)
    const gateway = cluster.client(1)
    // Commits are lost, so the participants stay prepared until the recovery sweep.
    let lose = true
    cluster.network.tap = ({ kind }) =>
      lose && (kind === 'forward' || kind === 'forward-answer') ? 'hold' : 'pass'
    const texts = Object.fromEntries(keys.map(([, key]) => [key, 'together']))
    const committed = gateway.putAll(texts)
    await cluster.time.pass(1_000)
    const locked = keys.filter(([shard]) => !cluster.leader(shard).replica.machine.locks.isEmpty)
    assert.ok(locked.length > 0)
    await cluster.time.pass(HIBERNATE_WITHIN_MS)
    for (const [shard] of locked) {
      const { node, replica } = cluster.leader(shard)
      if (!replica.machine.locks.isEmpty) assert.ok(awakeShards(node) > 0)
    }
    lose = false
    cluster.network.release()
    await cluster.waitFor(committed.catch(() => undefined))
    await cluster.time.until(() => allHibernating(cluster), 'sleep', 120_000)
    for (const [shard] of keys) assert.ok(cluster.leader(shard).replica.machine.locks.isEmpty)
  })
})

describe('a leader that hibernated', () => {
  it('has no lease until a quorum has acknowledged a heartbeat round', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const { node, replica } = cluster.leader(shard)
    const hasLease = () => replica.raft.hasLease(node.time.monotonicMs(), -Infinity)
    assert.equal(hasLease(), false)
    cluster.network.isolate(node.id)
    const read = cluster.client(node.id).get(key)
    await cluster.time.pass(300)
    assert.equal(hasLease(), false)
    cluster.network.heal()
    assert.equal(await cluster.waitFor(read), 'before')
  })

  it('and was partitioned and replaced never serves stale data', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const old = cluster.leader(shard)
    cluster.network.isolate(old.node.id)
    const [other] = others(cluster, old.node)
    await cluster.waitFor(cluster.client(other!.id).put(key, 'new'))
    assert.ok(old.replica.raft.isLeader, 'it was hibernating when it was replaced')
    const read = cluster.client(old.node.id).get(key)
    await cluster.time.pass(2_000)
    assert.ok(!old.replica.raft.isLeader, 'a request made it check its quorum')
    cluster.network.heal()
    assert.equal(await cluster.waitFor(read), 'new')
    await hibernating(cluster)
    cluster.assertHealthy()
  })

  it('and whose process was paused finds its successor, and suspects no node', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const old = cluster.leader(shard)
    // Pin the leaders, since a transfer back to the resumed node would raise a term too.
    for (const [led] of keys) {
      const to = cluster.leader(led).node.id
      await cluster.waitFor(new RigAdmin(cluster).call('TransferLeader', { shard: led, to }))
    }
    await hibernating(cluster)
    old.node.time.pause()
    const [other] = others(cluster, old.node)
    await cluster.waitFor(cluster.client(other!.id).put(key, 'new'))
    await cluster.time.pass(20_000)
    const followed = keys.filter(
      ([led]) => old.node.node.store.leaderOf(led)?.node !== old.node.id && led !== shard,
    )
    const terms = followed.map(([led]) => cluster.leader(led).replica.raft.term)
    old.node.time.resume()
    assert.equal(await cluster.waitFor(cluster.client(old.node.id).get(key)), 'new')
    await hibernating(cluster)
    assert.deepEqual(
      followed.map(([led]) => cluster.leader(led).replica.raft.term),
      terms,
      'no election where it followed',
    )
    cluster.assertHealthy()
  })
})

describe('while shards hibernate', () => {
  for (const how of ['with a broken stream', 'without a word'] as const) {
    it(`a node that dies ${how} is detected, and its shards accept writes again in time`, async () => {
      const { cluster, keys } = await hibernatingCluster()
      const [shard, key] = keys[0]!
      const { node } = cluster.leader(shard)
      if (how === 'without a word') cluster.network.noticeMs = () => 3_600_000
      cluster.crash(node.id)
      const [survivor] = cluster.running
      const put = cluster.client(survivor!.id).put(key, 'after')
      await cluster.waitFor(put, FAILOVER_MS + 500)
    })
  }

  it('a node failure is detected even without requests', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const { node } = cluster.leader(keys[0]![0])
    const led = keys.filter(([shard]) => cluster.leader(shard).node === node)
    cluster.crash(node.id)
    await cluster.time.until(
      () =>
        led.every(([shard]) =>
          cluster.running.some((other) => other.node.store.replica(shard)?.serving === true),
        ),
      'new leaders',
      2 * FAILOVER_MS,
    )
    // Shards in which it was a follower keep hibernating.
    for (const [shard] of keys.filter((entry) => !led.includes(entry))) {
      const leader = cluster.leader(shard)
      assert.ok(leader.replica.raft.term > 0)
    }
  })

  it('a follower crash wakes no shard, and its replicas learn their leaders after a restart', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const victim = cluster.running.find(({ id }) =>
      keys.some(([shard]) => cluster.leader(shard).node.id !== id),
    )!
    const kept = keys.filter(([shard]) => cluster.leader(shard).node !== victim)
    const terms = kept.map(([shard]) => cluster.leader(shard).replica.raft.term)
    cluster.crash(victim.id)
    await cluster.time.pass(5_000)
    await cluster.start(victim.id)
    await hibernating(cluster)
    assert.deepEqual(
      kept.map(([shard]) => cluster.leader(shard).replica.raft.term),
      terms,
    )
    for (const [shard] of keys) {
      assert.equal(victim.node.store.leaderOf(shard)?.node, cluster.leader(shard).node.id)
    }
  })

  it('a restart faster than the failure detector is detected by the boot id', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const { node } = cluster.leader(shard)
    cluster.crash(node.id)
    await cluster.start(node.id)
    await cluster.time.pass(150)
    assert.ok(
      others(cluster, node).some((other) => awakeShards(other) > 0),
      'the first heartbeat of the new process wakes its followers',
    )
    await cluster.waitFor(cluster.client(node.id).put(key, 'after'), FAILOVER_MS)
    await hibernating(cluster)
    for (const [every] of keys) await cluster.assertEqualReplicas(every)
    cluster.assertHealthy()
  })

  it('a partition stops the minority from serving, and heals', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [, key] = keys[0]!
    const cut = cluster.node(3)
    cluster.network.isolate(cut.id)
    const stale = cluster.client(cut.id).get(key)
    await cluster.waitFor(cluster.client(1).put(key, 'new'))
    await cluster.time.pass(5_000)
    cluster.network.heal()
    assert.equal(await cluster.waitFor(stale), 'new')
    await hibernating(cluster)
    cluster.assertHealthy()
  })

  it('a one-way link affects no other node and deposes no leader', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const [shard, key] = keys[0]!
    const { node: leader, replica } = cluster.leader(shard)
    const [deaf, receiving] = others(cluster, leader)
    const { term } = replica.raft
    cluster.network.cut(leader.id, deaf!.id)
    await cluster.time.pass(10_000)
    assert.equal(replica.raft.term, term)
    assert.ok(replica.raft.isLeader)
    await cluster.waitFor(cluster.client(receiving!.id).put(key, 'after'))
    cluster.network.heal()
    await hibernating(cluster)
    await cluster.assertEqualReplicas(shard)
  })

  it('all nodes recover from a total power failure', async () => {
    const { cluster, keys } = await hibernatingCluster(4)
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [2, 3, 1]) await cluster.start(id)
    for (const [, key] of keys) {
      assert.equal(await cluster.waitFor(cluster.client(2).get(key)), 'before')
    }
    await hibernating(cluster)
  })
})

describe('a lost hibernation message', () => {
  it('from the leader: no replica hibernates until all have received it', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    let lost = 0
    cluster.network.tap = ({ to, heartbeats = [] }) => {
      const asks = heartbeats.some(({ heartbeats }) => heartbeats.asleep.includes(true))
      if (!asks || to !== 3) return 'pass'
      lost++
      return 'drop'
    }
    await cluster.time.pass(10_000)
    assert.ok(lost > 0)
    for (const [shard] of keysOfShards(cluster)) {
      const { node } = cluster.leader(shard)
      if (node.id !== 3) assert.ok(awakeShards(node) > 0)
    }
    cluster.network.tap = () => 'pass'
    await hibernating(cluster)
  })

  it('from a follower: the leader stays awake and retries', async () => {
    const { cluster, keys } = await hibernatingCluster()
    const terms = cluster.shards.map((shard) => cluster.leader(shard).replica.raft.term)
    // Few enough that the leader keeps its quorum.
    const lost = new Map<number, number>()
    cluster.network.tap = ({ from, heartbeats = [] }) => {
      const count = lost.get(from) ?? 0
      if (
        count >= 3 ||
        !heartbeats.some(({ heartbeatResponses }) => heartbeatResponses.asleep.includes(true))
      )
        return 'pass'
      lost.set(from, count + 1)
      return 'drop'
    }
    for (const [, key] of keys) await cluster.waitFor(cluster.client(1).put(key, 'after'))
    await hibernating(cluster)
    assert.deepEqual([...lost.values()], [3, 3, 3])
    assert.deepEqual(
      cluster.shards.map((shard) => cluster.leader(shard).replica.raft.term),
      terms,
    )
  })
})

describe('clusters that hibernate and wake at random', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`lose no writes, and end hibernating with equal replicas (seed ${seed})`, async () => {
      const { cluster, keys } = await hibernatingCluster(seed)
      const { random } = cluster
      const written = new Map<string, string>()
      for (let step = 0; step < 60; step++) {
        const victim = cluster.node(random.integer(1, 3))
        const luck = random.float()
        if (luck < 0.12 && cluster.running.length === 3) cluster.crash(victim.id)
        else if (luck < 0.3 && !victim.isUp) await cluster.start(victim.id)
        else if (luck < 0.36) cluster.network.isolate(victim.id)
        else if (luck < 0.45) cluster.network.heal()
        else if (luck < 0.5 && victim.isUp) {
          victim.time.pause()
          await cluster.time.pass(random.integer(100, 2_000))
          victim.time.resume()
        }
        await cluster.time.pass(random.integer(0, 2_500))
        if (!victim.isUp) continue
        const [, key] = keys[random.integer(0, keys.length - 1)]!
        if (random.float() < 0.5) {
          const put = cluster.client(victim.id).put(key, `${step}`)
          const done = await finished(cluster, put)
          if (done === undefined) written.delete(key)
          else written.set(key, `${step}`)
        } else {
          const got = await finished(cluster, cluster.client(victim.id).get(key))
          if (got !== undefined && written.has(key)) assert.equal(got.value, written.get(key))
        }
      }
      cluster.network.heal()
      for (const node of cluster.all) if (!node.isUp) await cluster.start(node.id)
      await cluster.ready()
      await cluster.time.until(() => allHibernating(cluster), 'sleep', 120_000)
      for (const [shard] of keys) await cluster.assertEqualReplicas(shard)
      cluster.assertHealthy()
    })
  }
})

/** The promise's value; undefined if it rejected or timed out. */
async function finished<Value>(
  cluster: RigCluster,
  promise: Promise<Value>,
): Promise<{ readonly value: Value } | undefined> {
  let result: { readonly value: Value } | undefined
  let over = false
  promise.then(
    (value) => {
      result = { value }
      over = true
    },
    () => (over = true),
  )
  const end = cluster.time.nowMs + 12_000
  await cluster.time
    .until(() => over || cluster.time.nowMs >= end, 'an end', 13_000)
    .catch(() => undefined)
  return result
}
