/** Followers that get the overwritten heads from their leader, and those that do not. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { StoredHeadsMessage } from '../../../src/net/peer/transport.ts'
import { ReceivedHeadsBudget } from '../../../src/server/store/replica/received-heads.ts'
import { TABLE } from '../../../src/shard/rows/keys.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { splitShard } from '../rig/split-shard.ts'

const KEYS = Array.from({ length: 20 }, (_, i) => `key-${i}`)
/** Exceeds a heartbeat interval and the apply delay of followers. */
const APPLIED_MS = 500

class Scenario {
  readonly cluster: RigCluster
  readonly leader: RigNode
  readonly followers: readonly RigNode[]
  private round = 0

  private constructor(cluster: RigCluster) {
    this.cluster = cluster
    this.leader = cluster.leader(cluster.shards[0]!).node
    this.followers = cluster.running.filter((node) => node !== this.leader)
  }

  /** One shard whose keys are in every engine and in no cache. */
  static async start(settings = {}): Promise<Scenario> {
    const cluster = await RigCluster.started({
      nodes: 3,
      settings: { initialShards: 1, ...settings },
    })
    const scenario = new Scenario(cluster)
    await scenario.overwrite()
    await scenario.evict()
    return scenario
  }

  async overwrite(gateway = this.leader): Promise<void> {
    const client = this.cluster.client(gateway.id)
    const value = `round ${++this.round}`.padEnd(200 + this.round)
    for (const key of KEYS) await this.cluster.waitFor(client.put(key, value))
  }

  async evict(nodes = this.cluster.running): Promise<void> {
    await this.cluster.time.pass(APPLIED_MS)
    for (const { node } of nodes) {
      await this.cluster.waitFor(node.driver.pump.caughtUp())
      for (const { machine } of node.store.replicas()) machine.internals.heads.evict(Infinity)
    }
  }

  /** The heads that the leader and each follower read from their engines during `run`. */
  async readsOf(run: () => Promise<unknown>): Promise<number[]> {
    const spies = [this.leader, ...this.followers].map(({ directory }) =>
      sinon.spy(directory.engine, 'multiGet'),
    )
    await run()
    await this.cluster.time.pass(APPLIED_MS)
    return spies.map((spy) => {
      spy.restore()
      return spy.args.flatMap(([keys]) => keys).filter((key) => key[0] === TABLE.heads).length
    })
  }

  /** Takes the stored heads that `choose` selects out of their frames. Returns their delivery. */
  withhold(choose: (message: StoredHeadsMessage) => boolean = () => true): () => void {
    const withheld: [number, StoredHeadsMessage][] = []
    this.cluster.network.tap = ({ to, storedHeads = [] }) => {
      for (const message of storedHeads.splice(0)) {
        if (choose(message)) withheld.push([to, message])
        else storedHeads.push(message)
      }
      return 'pass'
    }
    return () => {
      assert.notEqual(withheld.length, 0)
      for (const [to, message] of withheld) {
        this.cluster.node(to).node.store.replica(message.shard)?.receiveStoredHeads(message)
      }
    }
  }

  /** Leaves a follower with an entry and its heads, but without the news of its commit. */
  async cutOffWithHeads() {
    const { cluster } = this
    const follower = this.followers[0]!
    const replica = follower.node.store.replica(cluster.shards[0]!)!
    const deliver = this.withhold()
    await cluster.waitFor(cluster.client(this.leader.id).put(KEYS[0]!, 'last'))
    cluster.network.isolate(follower.id)
    await cluster.time.pass(APPLIED_MS)
    deliver()
    assert.notDeepEqual(replica.environment.receivedHeads, new ReceivedHeadsBudget())
    return { follower, replica, deliver }
  }

  /** Also checks that no node still holds stored heads. */
  async assertEqualReplicas(): Promise<void> {
    const { cluster } = this
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    for (const { node } of cluster.running) {
      const { receivedHeads } = node.store.replica(cluster.shards[0]!)!.environment
      assert.deepEqual(receivedHeads, new ReceivedHeadsBudget())
    }
    cluster.assertHealthy()
  }
}

describe('stored heads in a cluster', () => {
  it('leave the read of an uncached key to the leader', async () => {
    const scenario = await Scenario.start()
    assert.deepEqual(await scenario.readsOf(() => scenario.overwrite()), [20, 0, 0])
    await scenario.assertEqualReplicas()
  })

  it('spare the reads of a transaction across shards, after a split', async () => {
    const scenario = await Scenario.start()
    const { cluster } = scenario
    await splitShard(cluster, cluster.shards[0]!)
    await cluster.ready()
    await scenario.evict()
    const texts = Object.fromEntries(KEYS.map((key) => [key, 'together']))
    const reads = await scenario.readsOf(() => cluster.waitFor(cluster.client(1).putAll(texts)))
    assert.equal(reads[0]! + reads[1]! + reads[2]!, 20)
    await scenario.assertEqualReplicas()
  })

  it('cost a read of only their own keys if they are lost', async () => {
    const scenario = await Scenario.start()
    scenario.withhold(({ index }) => index % 2 === 0)
    assert.deepEqual(await scenario.readsOf(() => scenario.overwrite()), [20, 10, 10])
    await scenario.assertEqualReplicas()
  })

  it('are ignored after their entry, also if their sender has been deposed', async () => {
    const scenario = await Scenario.start()
    const { cluster, leader, followers } = scenario
    const deliver = scenario.withhold()
    await scenario.overwrite()
    cluster.crash(leader.id)
    await cluster.ready()
    await scenario.evict()
    deliver()
    await scenario.overwrite(followers[0])
    await cluster.start(leader.id)
    await cluster.time.pass(APPLIED_MS)
    await scenario.assertEqualReplicas()
  })

  it('wait for their entry on a follower that has earlier writes of the keys to apply', async () => {
    const scenario = await Scenario.start()
    const slow = scenario.followers[0]!
    // The follower has to read for the first round, and receives the second meanwhile.
    const deliver = scenario.withhold()
    const { engineLatencyMs } = slow
    slow.engineLatencyMs = (operation) => (operation === 'get' ? 3_000 : engineLatencyMs(operation))
    await scenario.overwrite()
    await scenario.evict([scenario.leader])
    scenario.withhold(() => false)
    await scenario.overwrite()
    await scenario.cluster.time.pass(APPLIED_MS)
    slow.engineLatencyMs = engineLatencyMs
    deliver()
    deliver()
    await scenario.assertEqualReplicas()
  })

  it('are freed when their replica is closed', async () => {
    const scenario = await Scenario.start()
    const { follower, replica } = await scenario.cutOffWithHeads()
    follower.node.driver.remove(replica.shard)
    assert.deepEqual(replica.environment.receivedHeads, new ReceivedHeadsBudget())
  })

  it('leave no trace on a follower that installs a snapshot', async () => {
    const smallLog = { logFileSize: 2 ** 16, logMax: 2 ** 17, checkpointInterval: '500ms' }
    const scenario = await Scenario.start(smallLog)
    const { cluster, leader } = scenario
    const { replica, deliver } = await scenario.cutOffWithHeads()
    const log = leader.directory.raftLog.shard(replica.shard)
    while (log.firstIndex() <= replica.raft.lastIndex + 1) await scenario.overwrite()
    cluster.network.heal()
    await cluster.time.until(() => replica.isClosed, 'the install of a snapshot')
    deliver()
    await scenario.overwrite()
    await scenario.assertEqualReplicas()
  })
})
