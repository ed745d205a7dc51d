/**
 * The rig: a deterministic cluster of real `Node`s in one process. Only the operating system is
 * simulated: time (rig-time.ts), the network (rig-network.ts) and disks (rig-node.ts), all
 * controlled by the test. The same calls with the same seed give the same run.
 *
 * Time advances only while a test waits for it, so await the cluster's promises through `waitFor`.
 * The tests in test/cluster script specific scenarios on the rig; the simulator in test/sim runs
 * random faults on it.
 */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import { RELEASE, type Release } from '../../../src/base/release.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Config } from '../../../src/config/config.ts'
import { resolveConfig, settingsOfFlags, type Settings } from '../../../src/config/load.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { gathersLeaders } from '../../../src/placement/state/replica-sets.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import type { KvReplica } from '../../../src/server/store/replica/kv-replica.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { ScanCacheCheck } from './checked-scan-cache.ts'
import { RigClient } from './rig-client.ts'
import { CPU_CAPACITY } from './rig-cpu.ts'
import { RigNetwork } from './rig-network.ts'
import { RigNode } from './rig-node.ts'
import { RigTime } from './rig-time.ts'

/** Time allowed for the replicas of an idle shard to converge. */
const EQUAL_WITHIN_MS = 30_000

export interface RigOptions {
  readonly nodes: number
  readonly seed?: number
  /** Overrides of the rig's default settings. */
  readonly settings?: Settings
  /** The release that all nodes run. Default: the current one. */
  readonly release?: Release
  /** The `labels` setting of each initial member. Default: no labels. */
  readonly labels?: ((node: number) => string) | undefined
  /** The advertised host of each initial member. Default: the same one. */
  readonly hosts?: (node: number) => string
  /** The gets per second that saturate a node, including one that joins later. */
  readonly cpuCapacity?: number
  /** Whether `started` calls `spreadLeaders`, for a test that needs leaders on several nodes. */
  readonly spreadLeaders?: boolean
  /** Whether the initial members have a `ScanCacheCheck`. */
  readonly checksScanCache?: boolean
}

export class RigCluster {
  readonly time: RigTime
  readonly network: RigNetwork
  readonly random: SeededRandom
  private readonly nodes: RigNode[]
  private readonly settings: Settings
  private readonly cpuCapacity: number
  private clients = 0

  /** Creates a cluster without starting it. */
  constructor(options: RigOptions) {
    const { nodes, seed = 1, settings = {}, release = RELEASE, labels } = options
    this.time = new RigTime(nodes)
    this.network = new RigNetwork(this.time)
    this.random = new SeededRandom(seed)
    this.settings = settings
    this.cpuCapacity = options.cpuCapacity ?? CPU_CAPACITY
    const ids = Array.from({ length: nodes }, (_, i) => i + 1)
    const members = membersOf(ids, undefined, options.hosts)
    this.nodes = ids.map((id) => {
      const own = labels === undefined ? settings : { ...settings, labels: labels(id) }
      const config = configOf(id, members, own)
      const node = this.newNode(config)
      node.release = release
      if (options.checksScanCache) node.scanCacheCheck = new ScanCacheCheck(this.random.fork())
      return node
    })
  }

  /** Creates and starts a cluster, and waits until every shard has a leader. */
  static async started(options: RigOptions): Promise<RigCluster> {
    const cluster = new RigCluster(options)
    for (const node of cluster.nodes) await cluster.start(node.id)
    await cluster.ready()
    if (options.spreadLeaders === true) await cluster.spreadLeaders()
    return cluster
  }

  /** Sets `spreadLeaders` in a new cluster, and spreads them without waiting for balancing. */
  async spreadLeaders(): Promise<void> {
    const { node } = this.running[0]!
    if (!gathersLeaders(node.cluster.view)) return
    const settings = [{ name: 'spreadLeaders', value: 1 }]
    await this.waitFor(changeSettings(node, new wire.ChangeSettingsRequest({ settings })))
    const isSpread = ({ shard, replicas: [first] }: Descriptor): boolean => {
      if (!this.isLed(shard)) return false
      const { node: leader, replica } = this.leader(shard)
      if (leader.id === first!.node) {
        return this.running.every(
          (at) => at.node.requests.router.leaderOf(shard)?.node === leader.id,
        )
      }
      replica.raft.transferLeader(first!.replica)
      leader.node.driver.touch(shard)
      return false
    }
    const descriptors = [...node.cluster.view.shards.descriptors()]
    const endMs = this.time.nowMs + 10_000
    while (!descriptors.map(isSpread).every(Boolean)) {
      assert(this.time.nowMs < endMs, 'the leaders do not spread')
      await this.time.pass(10)
    }
  }

  node(id: number): RigNode {
    const node = this.nodes.find((each) => each.id === id)
    assert(node !== undefined, `there is no node ${id}`)
    return node
  }

  /** All nodes, including those that are down. */
  get all(): readonly RigNode[] {
    return this.nodes
  }

  get running(): readonly RigNode[] {
    return this.nodes.filter(({ isUp }) => isUp)
  }

  /** Adds a node that joins through the addresses in `join` when it is started. */
  addJoiningNode(listen: string, join: readonly string[], settings: Settings = {}): RigNode {
    const own = { ...COMMON, ...this.settings, ...settings, listen, join }
    const config = resolveConfig(settingsOfFlags(withoutDefaults(own)))
    const node = this.newNode(config)
    this.nodes.push(node)
    return node
  }

  async start(id: number): Promise<void> {
    await this.time.waitFor(this.node(id).start(), `start of node ${id}`)
  }

  /** Restarts the node with `members` as its own and its peers' addresses. */
  async restartAt(id: number, members: ReadonlyMap<number, string>): Promise<void> {
    this.node(id).config = configOf(id, members, this.settings)
    await this.start(id)
  }

  /** Shuts the node down gracefully and restarts it with another release. */
  async install(id: number, release: Release): Promise<void> {
    const node = this.node(id)
    if (node.isUp) await this.time.waitFor(node.shutDown(), `stop of node ${id}`)
    node.release = release
    await this.start(id)
  }

  /** Power failure of one node. */
  crash(id: number): void {
    this.node(id).crash()
  }

  /**
   * Waits until every shard has a serving leader, known to every running node that hosts shards.
   */
  async ready(withinMs = 30_000): Promise<void> {
    await this.time.until(
      () => this.shards.length > 0 && this.shards.every((shard) => this.isLed(shard)),
      'a leader of every shard',
      withinMs,
    )
  }

  /** All key-value shards, as some running node knows them. */
  get shards(): readonly ShardId[] {
    const { shards } = this.running[0]!.node.cluster.view
    return shards.overlapping({ start: 0, end: 2 ** 32 }).map((slot) => shards.shardAt(slot))
  }

  /** The shard's serving leader. */
  leader(shard: ShardId): { readonly node: RigNode; readonly replica: KvReplica } {
    for (const node of this.running) {
      const replica = node.node.store.replica(shard)
      if (replica?.serving === true) return { node, replica }
    }
    assert.fail(`shard ${shard} has no leader`)
  }

  /**
   * Creates a client with this node as its gateway. Reuse an `identity` to act as the same client
   * on another node.
   */
  client(id: number, identity = ++this.clients): RigClient {
    const node = this.node(id)
    return new RigClient(
      {
        gateway: () => (node.isUp ? node.node.requests.gateway : undefined),
        onDown: (lost) => node.onDown(lost),
        wallMicros: () => this.reportedTime(node),
      },
      identity,
    )
  }

  /** The current time as clients learn it: from their node or, if it has none yet, from another. */
  private reportedTime(own: RigNode): number {
    for (const { node } of own.isUp ? [own, ...this.running] : this.running) {
      if (node.peers.time.known) return node.clock.peek()
    }
    return own.time.wallMicros()
  }

  /** Advances simulated time until the promise settles. */
  async waitFor<Value>(promise: Promise<Value>, withinMs?: number): Promise<Value> {
    return this.time.waitFor(promise, 'a response', withinMs)
  }

  /**
   * Asserts that all running replicas of the shard converge to the same applied index and state.
   */
  async assertEqualReplicas(shard: ShardId, withinMs?: number): Promise<void> {
    const endMs = this.time.nowMs + (withinMs ?? EQUAL_WITHIN_MS)
    for (;;) {
      const indexes = (): (number | undefined)[] =>
        this.hostsOf(shard).map(({ node }) => node.store.replica(shard)?.appliedIndex)
      await this.time.until(
        () => indexes()[0] !== undefined && new Set(indexes()).size === 1,
        `replicas of shard ${shard} at one index`,
        endMs - this.time.nowMs,
      )
      const before = indexes().join()
      const digests: string[] = []
      for (const host of this.hostsOf(shard)) {
        digests.push(await this.time.waitFor(host.digest(shard), 'a digest'))
      }
      // Digests take time, so entries applied meanwhile are in only some of them.
      if (indexes().join() !== before) continue
      assert.equal(new Set(digests).size, 1, `replicas of shard ${shard} differ: ${digests.join()}`)
      return
    }
  }

  /** Asserts that no node had an unplanned fatal error. */
  assertHealthy(): void {
    for (const { failures } of this.nodes) assert.deepEqual(failures, [])
  }

  private newNode(config: Config): RigNode {
    const node = new RigNode(config, this.time, this.network, this.random.fork())
    node.cpuCapacity = this.cpuCapacity
    return node
  }

  /** Running nodes that should have a replica of the shard. */
  private hostsOf(shard: ShardId): readonly RigNode[] {
    const { shards } = this.running[0]!.node.cluster.view
    const slot = shards
      .overlapping({ start: 0, end: 2 ** 32 })
      .find((one) => shards.shardAt(one) === shard)
    assert(slot !== undefined, `there is no shard ${shard}`)
    const members = shards.descriptorAt(slot).replicas
    return this.running.filter(({ id }) => members.some(({ node }) => node === id))
  }

  private isLed(shard: ShardId): boolean {
    return this.running.some(({ node }) => node.store.replica(shard)?.serving === true)
  }
}

/** Keys that belong to different shards, one for each. */
export function keysOfShards(cluster: RigCluster, prefix = 'key'): ReadonlyMap<ShardId, string> {
  const keys = new Map<ShardId, string>()
  for (let number = 0; keys.size < cluster.shards.length; number++) {
    assert(number < 10_000, 'some shard owns no key')
    const key = `${prefix}-${number}`
    const shard = cluster.running[0]!.shardOf(key)
    if (!keys.has(shard)) keys.set(shard, key)
  }
  return keys
}

/** Addresses by node id; by default those used at bootstrap. */
export function membersOf(
  ids: readonly number[],
  basePort = 7400,
  hostOf: (node: number) => string = () => '127.0.0.1',
): ReadonlyMap<number, string> {
  return new Map(ids.map((id) => [id, `${hostOf(id)}:${basePort + id}`]))
}

const COMMON = {
  data: '/data',
  insecure: true,
  logFileSize: 2 ** 18,
  logMax: 2 ** 22,
  diskReserve: 0,
  // Fixed, so that runs do not depend on the host's memory.
  memory: '512MiB',
}

function configOf(id: number, members: ReadonlyMap<number, string>, settings: Settings): Config {
  const own = {
    nodeId: id,
    clusterId: 'rig',
    members: [...members].map(([node, address]) => `${node}=${address}`),
    listen: members.get(id)!,
    replicas: Math.min(3, members.size),
    initialShards: 4,
    ...COMMON,
    insecure: settings['tlsCa'] === undefined,
  }
  return resolveConfig(settingsOfFlags(withoutDefaults({ ...own, ...settings })))
}

/** A setting with the value `default` has the default of the product, not that of the rig. */
function withoutDefaults(settings: Settings): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== 'default'))
}
