/**
 * Deterministic simulation testing: one run of one seed. A cluster of real nodes (test/cluster/rig)
 * and real SDK clients run on simulated time, network and disks. A run has four phases:
 *
 * 1. Workloads (workloads/) send requests while the injector (injector.ts) applies a fault plan
 *    (faults.ts). Safety invariants (invariants.ts) are checked throughout.
 * 2. All faults are healed, and the cluster must recover in bounded time: every shard has a leader,
 *    every request has completed, no lock remains, and all replicas are equal.
 * 3. Each workload verifies its results.
 * 4. The clients vanish and the retention passes. Nothing may be left of their load (leftovers.ts).
 *
 * A run depends only on its options, so a seed reproduces it exactly; trace.ts hashes the events to
 * prove that. Failures are returned in the result, not thrown.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import { shardId, timestamp, type ShardId } from '../../src/base/ids.ts'
import type { Client } from '../../src/client/api/client.ts'
import type { Settings } from '../../src/config/load.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import type { PlacementCommand } from '../../src/placement/commands/command.ts'
import { mayHoldReplicas } from '../../src/placement/state/nodes.ts'
import { decodeWork } from '../../src/placement/scheduler/placement-work.ts'
import { changeSettings } from '../../src/server/services/admin/settings.ts'
import { RELEASE } from '../../src/base/release.ts'
import { ScanCacheCheck } from '../cluster/rig/checked-scan-cache.ts'
import { BEFORE, withLargeFrom } from '../cluster/rig/releases.ts'
import { randomLimits } from '../shard/random-limits.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { CPU_CAPACITY } from '../cluster/rig/rig-cpu.ts'
import type { Packet } from '../cluster/rig/rig-network.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'
import { TOLERATED_FAULTS, toleratedFromMs } from './availability.ts'
import type { ClientProcess } from './client-process.ts'
import { cpuShortageOf, FAULT_EVERY_MS, leadInFaults, SMALL_CPU, SURGE_MS } from './cpu-shortage.ts'
import { hostLabels } from './failure-domains.ts'
import { choose, shuffled, FAULT_KINDS, makePlan, type Fault, type FaultKind } from './faults.ts'
import type { RecordedHistory } from './history.ts'
import { Injector } from './injector.ts'
import { Invariants, stateText, type InvariantOptions } from './invariants.ts'
import { leftInEngine, leftInMemory, leftInTables } from './leftovers.ts'
import { RemedyCounter, type LoadRemedies } from './load-remedies.ts'
import { Trace } from './trace.ts'
import { NetworkWeather } from './weather.ts'
import { WORKLOADS, type WorkloadName } from './workloads/index.ts'
import { SLOW_LOG_MS } from './workloads/large.ts'
import { isAboutVariedExpiry } from './workloads/outcomes.ts'
import { shown, type Workload } from './workloads/workload.ts'
import { ClientFactory, type World } from './world.ts'

export interface SimulationOptions {
  readonly seed: number
  /** Default: drawn from the seed. */
  readonly nodes?: number | undefined
  /** 0 = the default of a new cluster. Every tenth seed starts with that, and gains a node. */
  readonly shards?: number | undefined
  /** Number of hosts; 0 = nodes have no labels. Default: drawn from the seed. */
  readonly hosts?: number | undefined
  /** Node settings. Default: drawn from the seed. */
  readonly settings?: Settings | undefined
  /** Multiplier for the workers' pauses. */
  readonly pace?: number | undefined
  /** Whether most values are stored like large ones. Default: for every third seed. */
  readonly largeValues?: boolean | undefined
  /** Whether two of three nodes apply entries in steps and slices of random sizes. Default: yes. */
  readonly randomSteps?: boolean | undefined
  /** The cluster setting. Default: for half of the seeds, and if `plan` is given. */
  readonly spreadLeaders?: boolean | undefined
  /**
   * Whether the nodes' clocks are at both edges of the tolerance, in place of other clock faults.
   * Default: for every fifth seed, unless `kinds` or `plan` is given.
   */
  readonly clockEdges?: boolean | undefined
  /**
   * The gets per second that saturate a node. Default: few for the seeds of cpu-shortage.ts, unless
   * the run is shortened, or its shards, faults or workloads are given.
   */
  readonly cpuCapacity?: number | undefined
  /** How long the workload `surge` reads. */
  readonly surgeMs?: number | undefined
  /** See `World`. It selects that workload. Default: for about one seed in twenty-five. */
  readonly slowLogMs?: number | undefined
  /** Whether the nodes start with the previous release, and are upgraded. Default: no. */
  readonly upgrades?: boolean | undefined
  /** Fault kinds that may be drawn. Default: a random selection of all. */
  readonly kinds?: readonly FaultKind[] | undefined
  /** A fault plan to use instead of one drawn from the seed. */
  readonly plan?: readonly Fault[] | undefined
  readonly workloads?: readonly WorkloadName[] | undefined
  /** Simulated time under faults, milliseconds. */
  readonly durationMs?: number | undefined
  /** Whether the run has its fourth phase, which takes about a second of CPU time. Default: no. */
  readonly drains?: boolean | undefined
  readonly watch?: InvariantOptions | undefined
  /** For debugging: receives every Raft message of a shard as it is sent. */
  readonly showRaft?: { readonly shard: number; readonly text: (text: string) => void } | undefined
}

export interface SimulationResult {
  readonly seed: number
  readonly plan: readonly Fault[]
  readonly violation: Error | undefined
  readonly traceHash: string
  readonly lastEvents: readonly string[]
  readonly simulatedMs: number
  /** Number of tasks that the simulated scheduler ran. */
  readonly tasks: number
  readonly realMs: number
  /** CPU time of this process during the run. */
  readonly processorMs: number
  readonly struck: ReadonlyMap<FaultKind, number>
  /** What placement did about CPU load before the faults were healed. */
  readonly remedies: LoadRemedies
  /** The pages that used a scan cache, and were compared with those of the engine. */
  readonly cachedPages: number
  readonly requestsCompleted: number
  readonly entriesApplied: number
  /** The transactions that a last step has decided. */
  readonly lastSteps: number
  readonly description: string
  /**
   * Options that reproduce this run even if the seed later draws other values; for `regressions/`.
   */
  readonly recorded: SimulationOptions
  /** The checkable histories, by workload name. */
  readonly histories: ReadonlyMap<string, RecordedHistory>
}

const DURATION_MS = 20_000
/** A growing cluster has no faults until its splits begin, since an outage would postpone them. */
const GROWTH_STARTS_MS = 13_000
const REPLICAS = 3
/** Number of trace events kept for a failing run. */
const SHOWN_EVENTS = 1_000
/** Time for the last commits and forgets, which are sent once a second. */
const DRAIN_MS = 3_000
/** Time for all that the load has left to go. The outcomes of `twice` stay for five minutes. */
const DRAINED_WITHIN_MS = 420_000
/** It is no multiple of the periods of background work, which could be running at every poll. */
const DRAINED_EVERY_MS = 4_700
const REPLICA_CHECK_EVERY_MS = 2_000
const RETENTION_MS_MIN = 1_000
const DIGEST_EVERY = 32
/** The large-value thresholds of a run in bytes: for bare pointers, and then with outlines. */
type Thresholds = readonly [bare: number | undefined, outlined: number]
/** Low enough for the workloads' small values. */
const MOSTLY_LARGE: readonly Thresholds[] = [
  [undefined, 4],
  [4, 4],
]
/** Apply may omit values above 4 bytes, although most are stored in their head rows. */
const MOSTLY_OMITTED: Thresholds = [128, 16]
const CLOCK_FAULTS: readonly FaultKind[] = ['clock-jump', 'clock-drift', 'blackout', 'suspend']
/** The faults beside a slow log. They lose no prepare, unless a leader changes. */
const SLOW_LOG_FAULTS: readonly FaultKind[] = ['duplicate', 'transfer']
const CHECK_EVERY_MS = 100
/** Time allowed to quiesce after healing, including the longest request deadline. */
const QUIET_WITHIN_MS = 60_000
/** Repair time allowed per shard, since the replicas of a lost disk are rebuilt a few at a time. */
const REPAIRED_WITHIN_MS = 4_000
/** Placement avoids a node for this long after a snapshot did not fit on its disk. */
const REFUSED_TARGET_MS = 180_000
/**
 * Time allowed after a fast clock is corrected. Cluster time stands still until true time catches
 * up with the timestamps already issued, and until then a device that kept counting dates its edits
 * ahead of the store. Jumps add up, so a clock may have been further ahead than this.
 */
const CAUGHT_UP_WITHIN_MS = 60_000

/** Everything that is drawn from the seed before the run starts. */
interface Setup {
  readonly nodes: number
  readonly shards: number
  readonly hosts: number
  readonly settings: Settings
  readonly plan: readonly Fault[]
  readonly workloads: readonly WorkloadName[]
  /** Multiplier for the workers' pauses. */
  readonly pace: number
  readonly largeValues: boolean
  readonly spreadLeaders: boolean
  readonly clockEdges: boolean
  readonly cpuCapacity: number
  readonly surgeMs: number
  readonly slowLogMs: number
  readonly durationMs: number
}

export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const simulation = new Simulation(options)
  return simulation.run()
}

class Simulation implements World {
  readonly cluster: RigCluster
  readonly trace: Trace
  readonly random: SeededRandom
  active = true
  servesFromMs = 0
  private readonly options: SimulationOptions
  private readonly setup: Setup
  private readonly clients: ClientFactory
  private readonly weather: NetworkWeather
  private readonly workloads: readonly Workload[]
  private readonly remedies: RemedyCounter
  private readonly startedRealMs = performance.now()
  private readonly processorAtStart = process.cpuUsage()
  private readonly thresholds: Thresholds | undefined
  private failure: Error | undefined
  private injector: Injector | undefined
  private invariants: Invariants | undefined

  constructor(options: SimulationOptions) {
    this.options = options
    const random = new SeededRandom(options.seed)
    this.setup = setUp(random.fork(), options)
    const { nodes, hosts, settings, cpuCapacity } = this.setup
    const { seed, randomSteps = true } = options
    const usual = randomSteps && seed % 3 === 1 ? MOSTLY_OMITTED : undefined
    const thresholds = this.setup.largeValues ? MOSTLY_LARGE[seed % 2] : usual
    this.thresholds = options.upgrades ? undefined : thresholds
    const first = options.upgrades ? BEFORE : RELEASE
    const [bare, outlined] = this.thresholds ?? []
    const release = outlined ? withLargeFrom(bare ?? outlined, bare === undefined) : first
    const labels = hosts === 0 ? undefined : (node: number) => hostLabels(node, hosts)
    this.cluster = new RigCluster({ nodes, seed, settings, release, labels, cpuCapacity })
    const { time, network } = this.cluster
    this.trace = new Trace(() => time.nowMs)
    this.weather = new NetworkWeather(random.fork(), network)
    for (const node of this.cluster.all) node.hasIdleProcessor = this.weather.isSlow
    const forSteps = new SeededRandom(~seed >>> 0)
    for (const node of randomSteps ? this.cluster.all : [])
      if ((node.id + (seed >> 2)) % 3 !== 0) node.applyLimits = randomLimits(forSteps.fork())
    for (const node of this.cluster.all) node.scanCacheCheck = new ScanCacheCheck(forSteps.fork())
    this.clients = new ClientFactory(this.cluster, random.fork())
    this.random = random.fork()
    const names = options.workloads ?? this.setup.workloads
    this.workloads = names.map((name) => WORKLOADS[name](this))
    this.remedies = new RemedyCounter(this.cluster)
  }

  async run(): Promise<SimulationResult> {
    const onRejection = (error: unknown): void => this.violation(error)
    process.on('unhandledRejection', onRejection)
    try {
      this.watch()
      await this.live()
    } catch (error) {
      this.violation(error)
    } finally {
      this.invariants?.close()
      this.remedies.close()
      process.off('unhandledRejection', onRejection)
    }
    return this.result()
  }

  // ---- World

  get pace(): number {
    return this.setup.pace
  }

  get clockEdges(): boolean {
    return this.setup.clockEdges
  }

  get surgeMs(): number {
    return this.setup.surgeMs
  }

  get slowLogMs(): number {
    return this.setup.slowLogMs
  }

  async newClient(): Promise<Client> {
    const { client } = await this.newClientProcess()
    return client
  }

  newClientProcess(actor?: string): Promise<ClientProcess> {
    return this.clients.create(actor)
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.time.after(ms, resolve))
  }

  violation(error: unknown): void {
    this.active = false
    if (this.failure !== undefined) return
    this.failure = error instanceof Error ? error : new Error(String(error))
    this.trace.record('violation', 0, 0, 0, this.failure.message)
  }

  // ----

  private watch(): void {
    const { cluster, trace } = this
    const { time } = cluster
    const { showRaft } = this.options
    const invariants = new Invariants(
      cluster,
      trace,
      this.options.watch ?? { digestEvery: DIGEST_EVERY },
    )
    this.invariants = invariants
    cluster.network.tap = (packet) => {
      trace.record('sent', packet.from, packet.to, digestOf(packet), packet.kind)
      invariants.sent(packet)
      if (showRaft !== undefined) showMessages(packet, showRaft, time.nowMs)
      return 'pass'
    }
    cluster.network.arriving = ({ from, to, kind }) => trace.record('arrived', from, to, 0, kind)
    for (const node of cluster.all) {
      node.died = (error) => this.violation(error)
    }
  }

  /** The nodes go over from bare pointers to outlines one by one, as they do in an upgrade. */
  private beginOutlines(): void {
    const { cluster, setup } = this
    const [bare, bytes] = this.thresholds ?? []
    if (bare === undefined || bytes === undefined) return
    for (const host of cluster.all) {
      cluster.time.after((setup.durationMs * (host.id + 1)) / (cluster.all.length + 3), () => {
        host.release = withLargeFrom(bytes)
        for (const { machine } of host.isUp ? host.node.store.replicas() : [])
          if (!machine.isMidEntry) machine.storeLargeAs({ bytes, hasOutlines: true })
      })
    }
  }

  /** The nodes restart with this release one by one, within the first third of the run. */
  private beginUpgrade(injector: Injector): void {
    const { cluster, setup } = this
    for (const host of cluster.all) {
      const atMs = (setup.durationMs * host.id) / (3 * cluster.all.length)
      cluster.time.after(atMs, () => {
        host.release = RELEASE
        const victim = { node: host.id }
        if (this.active) injector.inject({ kind: 'restart', victim, atMs, forMs: 0 })
      })
    }
  }

  private async live(): Promise<void> {
    const { cluster, setup } = this
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    if (setup.spreadLeaders) await cluster.spreadLeaders()
    this.servesFromMs = setup.clockEdges ? Infinity : cluster.time.nowMs
    if (setup.clockEdges) {
      for (const { id, time, node } of cluster.all) {
        time.wallOffsetMicros = [0, 1, -1][id % 3]! * node.cluster.limits.clockMaxAheadMicros
      }
    }
    const injector = this.makeInjector()
    for (const fault of setup.plan) {
      cluster.time.after(fault.atMs, () => {
        if (!this.active) return
        this.servesFromMs = Math.max(this.servesFromMs, toleratedFromMs(fault, cluster.time.nowMs))
        injector.inject(fault)
      })
    }
    this.beginOutlines()
    if (this.options.upgrades) this.beginUpgrade(injector)
    let running = this.workloads.length
    for (const workload of this.workloads) {
      workload.run().then(
        () => running--,
        (error: unknown) => this.violation(error),
      )
    }
    await this.passUnder(setup.durationMs)
    this.active = false
    injector.healAll()
    for (const node of cluster.all) node.cpuCapacity = CPU_CAPACITY
    this.trace.record('healed')
    await this.until(() => running === 0, 'every request completed')
    await this.until(() => injector.allUp, 'every node up')
    await this.stopBalancing(injector)
    const workWithinMs = QUIET_WITHIN_MS + cluster.shards.length * REPAIRED_WITHIN_MS
    const isDone = (): boolean => {
      injector.fitReplicas()
      return this.workIsOver()
    }
    const avoidedMs = cluster.all.some((node) => node.wasShortOfSpace) ? REFUSED_TARGET_MS : 0
    await this.until(isDone, 'no task or operator in progress', workWithinMs + avoidedMs)
    await this.until(
      () => this.shardsAreReplicated(),
      'every shard with all its replicas',
      workWithinMs,
    )
    await this.until(() => this.workIsOver(), 'no operator in progress again')
    await this.until(() => this.membershipIsFinal(), 'every membership change finalized')
    const { shards } = cluster
    await this.until(() => shards.every((shard) => this.isLed(shard)), 'every shard led')
    await this.until(() => this.unlocked(shards), 'no lock left')
    const booksWithinMs = QUIET_WITHIN_MS + Math.max(CAUGHT_UP_WITHIN_MS, injector.mostAheadMs)
    for (const workload of this.workloads) {
      const books = `the books of ${workload.name}`
      await cluster.time.waitFor(workload.verify(), books, booksWithinMs)
    }
    // Let the commits and forgets of the last requests finish.
    await cluster.time.pass(DRAIN_MS)
    await this.until(() => this.unlocked(shards), 'no lock left in the end')
    for (const shard of shards) await this.checkEqual(shard)
    this.checkInvariants()
    if (this.options.drains === true) await this.checkDrained(injector)
  }

  private async checkDrained(injector: Injector): Promise<void> {
    const { cluster } = this
    this.clients.crashAll()
    await this.shortenRetention(injector)
    const ended = timestamp(Math.max(...cluster.running.map(({ node }) => node.clock.peek())))
    const endMs = cluster.time.nowMs + DRAINED_WITHIN_MS + injector.mostAheadMs
    // Frequent checks would take most of the CPU time of an idle cluster.
    scheduleReplicaChecks(cluster, 0)
    await this.untilNothingLeft(leftInTables, endMs)
    await this.untilNothingLeft(leftInMemory, endMs)
    scheduleReplicaChecks(cluster)
    await this.untilNothingLeft((node) => leftInEngine(node, ended, false), endMs)
    // Extra rows of field indexes are swept after a replica check, so every cluster now runs them.
    scheduleReplicaChecks(cluster, REPLICA_CHECK_EVERY_MS)
    await this.untilNothingLeft((node) => leftInEngine(node, ended), endMs)
  }

  private async untilNothingLeft(
    find: (node: RigNode) => Promise<string[]> | string[],
    endMs: number,
  ): Promise<void> {
    const { cluster } = this
    for (;;) {
      const found = cluster.running.map(async (node) =>
        (await find(node)).map((text) => `  node ${node.id}: ${text}`),
      )
      const left = (await cluster.waitFor(Promise.all(found))).flat()
      if (left.length === 0) return
      assert(cluster.time.nowMs < endMs, `left after the retention:\n${left.join('\n')}`)
      await cluster.time.pass(DRAINED_EVERY_MS)
      this.checkInvariants()
      if (this.failure !== undefined) throw this.failure
    }
  }

  /**
   * Sets the shortest retention everywhere, and ends what is exempt from it: protected timestamps,
   * and unfinished restores, whose hidden keyspaces keep every row so that they can be resumed.
   */
  private async shortenRetention(injector: Injector): Promise<void> {
    const { node } = injector.lastingNode
    const { view } = node.cluster
    const unchanged = { id: 0, policy: undefined, quotaBytes: undefined }
    const commands: PlacementCommand[] = [
      { kind: 'set-settings', changes: { transactionLifetimeMs: RETENTION_MS_MIN } },
      ...view.keyspaces().map(({ name }) => {
        return {
          kind: 'alter-keyspace',
          name,
          retentionMs: RETENTION_MS_MIN,
          ...unchanged,
        } as const
      }),
      ...view.protectedTimestamps.map(({ id }) => {
        return { kind: 'release-hold', at: node.clock.now(), hold: id } as const
      }),
      ...view
        .allKeyspaces()
        .filter(({ hidden }) => hidden !== undefined)
        .map(({ id }) => ({ kind: 'abort-import', at: node.clock.now(), id }) as const),
    ]
    for (const command of commands) {
      const reply = await this.cluster.waitFor(node.membership.placement.propose(command))
      assert(reply.kind !== 'error', `${command.kind}: ${shown(reply)}`)
    }
  }

  private async checkEqual(shard: ShardId): Promise<void> {
    try {
      await this.cluster.assertEqualReplicas(shard, QUIET_WITHIN_MS)
    } catch (error) {
      const texts = this.cluster.running.flatMap(({ id, node }) => {
        const replica = node.store.replica(shard)
        return replica === undefined ? [] : [`node ${id}:\n${stateText(replica.machine)}`]
      })
      throw new Error(`replicas of shard ${shard} differ:\n${differingLines(texts)}`, {
        cause: error,
      })
    }
  }

  /** Load balancing could otherwise move replicas at any time, even while they are compared. */
  private async stopBalancing(injector: Injector): Promise<void> {
    const { node } = injector.lastingNode
    const settings = [{ name: 'balance', value: 0 }]
    const request = new wire.ChangeSettingsRequest({ settings })
    // Packets delayed before the healing may keep the node from reaching placement for seconds.
    const { network, time } = this.cluster
    const { clearMs } = network
    await this.until(() => time.nowMs > clearMs, 'the end of all delays')
    await this.until(() => this.allFollowPlacement(), 'every node follows the placement leader')
    await time.waitFor(changeSettings(node, request), 'an end of balancing')
  }

  private allFollowPlacement(): boolean {
    const { running } = this.cluster
    const leader = running.find(({ node }) => node.store.placement?.serving === true)
    return (
      leader !== undefined &&
      running.every(({ node }) => node.membership.placement.leader === leader.id)
    )
  }

  /** Whether the placement leader has no work in progress, and every node knows the result. */
  private workIsOver(): boolean {
    const { running } = this.cluster
    const leader = running.find(({ node }) => node.store.placement?.serving === true)
    const machine = leader?.node.store.placement?.machine
    if (machine === undefined) return false
    const work = [...machine.operators(), ...machine.tasks()]
    if (work.some(({ state }) => state === 'running')) return false
    return running.every(({ node }) => node.cluster.view.version >= machine.version)
  }

  /** Whether every shard has the configured number of replicas, on nodes that can host them. */
  private shardsAreReplicated(): boolean {
    const { view } = this.cluster.running[0]!.node.cluster
    const hosts = new Set(view.nodes().flatMap((node) => (mayHoldReplicas(node) ? [node.id] : [])))
    const leader = this.cluster.running.find(({ node }) => node.store.placement?.serving === true)
    const factor = leader?.node.store.placement?.machine.cluster?.replicas
    if (factor === undefined) return false
    const wanted = Math.min(factor, hosts.size)
    return [...view.shards.descriptors()].every(({ replicas }) => {
      return replicas.filter(({ node }) => hosts.has(node)).length === wanted
    })
  }

  /** Whether no replica is catching up, and every removed replica is deleted from disk. */
  private membershipIsFinal(): boolean {
    return this.cluster.running.every(({ id, node }) => {
      const { view } = node.cluster
      const { placement } = node.store
      const own = [...node.store.replicas(), ...(placement === undefined ? [] : [placement])]
      return own.every(({ shard, id: replica, descriptor }) => {
        const onMap = view.descriptorOf(shard)
        const place = onMap?.replicas.find((member) => member.node === id)
        return place?.replica === replica && place.role === 'voter' && descriptor.settled
      })
    })
  }

  private makeInjector(): Injector {
    const { cluster, weather, trace } = this
    const random = this.random.fork()
    const violation = (error: unknown): void => this.violation(error)
    const { clients } = this
    const shards = (): readonly ShardId[] =>
      cluster.running.length === 0 ? NO_SHARDS : orSome(cluster.shards)
    this.injector = new Injector({
      cluster,
      hosts: this.setup.hosts,
      clients,
      shards,
      weather,
      random,
      trace,
      violation,
    })
    return this.injector
  }

  private async passUnder(ms: number): Promise<void> {
    for (let passed = 0; passed < ms && this.failure === undefined; passed += CHECK_EVERY_MS) {
      await this.cluster.time.pass(CHECK_EVERY_MS)
      this.remedies.poll()
      this.checkInvariants()
    }
    if (this.failure !== undefined) throw this.failure
  }

  private async until(
    condition: () => boolean,
    what: string,
    withinMs = QUIET_WITHIN_MS,
  ): Promise<void> {
    const { time } = this.cluster
    const endMs = time.nowMs + withinMs
    while (this.failure === undefined && !condition()) {
      if (time.nowMs >= endMs) {
        assert.fail(`${what}: not within ${withinMs} ms\n${this.describe()}`)
      }
      await time.pass(CHECK_EVERY_MS)
      this.checkInvariants()
    }
    if (this.failure !== undefined) throw this.failure
  }

  private checkInvariants(): void {
    this.invariants?.checkPeriodically()
    for (const { id, failures } of this.cluster.all) {
      // The injector has already checked fatal errors; this checks those that a node only logged.
      for (const failure of failures.splice(0)) {
        if (!(failure instanceof Error) || failure.name !== 'Error') continue
        if (!isAboutVariedExpiry(failure.message)) {
          this.violation(new Error(`node ${id}: ${failure.message}`, { cause: failure.cause }))
        }
      }
    }
  }

  /** A human-readable description of the cluster's state. */
  private describe(): string {
    const { running } = this.cluster
    const leader = running.find(({ node }) => node.store.placement?.serving === true)
    const endpoint = leader && this.cluster.network.nodeAt(leader.address)?.endpoint
    const response = endpoint?.handlers?.work().reply
    const { tasks, operators } =
      response === undefined ? { tasks: [], operators: [] } : decodeWork(response)
    const work = [
      ...operators.filter(({ state }) => state === 'running'),
      ...tasks.filter(({ task }) => task.state === 'running'),
    ].map((one) => `  ${JSON.stringify(one)}`)
    const groups = running.map(({ id, node }) => {
      const { placement } = node.store
      const { role, term, leader, commit, lastIndex } = placement?.raft ?? {}
      const log = `${role} term ${term} leader ${leader} commit ${commit} last ${lastIndex}`
      const map = `map ${node.cluster.view.version} of ${placement?.machine.version}`
      return `  node ${id} placement: ${log} ${map}`
    })
    const nodes = leader?.node.cluster.view.nodes().map(({ id, liveness, intent }) => {
      return `${id} ${liveness} ${intent}`
    })
    const registry = `  nodes: ${(nodes ?? []).join(', ')}`
    return [...work, registry, ...groups, this.describeReplicas()].join('\n')
  }

  private describeReplicas(): string {
    return this.cluster.running
      .flatMap(({ id, node }) =>
        [...node.store.replicas()].map(({ shard, raft, serving, machine }) => {
          const { role, term, leader, commit, lastIndex } = raft
          const locks = [...machine.preparedRecords()].map(shown).join('\n    ')
          const place = `term ${term} leader ${leader} commit ${commit} last ${lastIndex}`
          const applied = `applied ${machine.appliedIndex}${serving ? ' serving' : ''}`
          return `  node ${id} shard ${shard}: ${role} ${place} ${applied}${locks && `\n    ${locks}`}`
        }),
      )
      .join('\n')
  }

  private isLed(shard: ShardId): boolean {
    return this.cluster.running.some(({ node }) => node.store.replica(shard)?.serving === true)
  }

  private unlocked(shards: readonly ShardId[]): boolean {
    return this.cluster.running.every(({ node }) =>
      shards.every((shard) => node.store.replica(shard)?.machine.locks.isEmpty ?? true),
    )
  }

  private result(): SimulationResult {
    const { cluster, trace, setup, failure } = this
    const processor = process.cpuUsage(this.processorAtStart)
    return {
      seed: this.options.seed,
      plan: setup.plan,
      violation: failure,
      traceHash: trace.hash,
      lastEvents: failure === undefined ? [] : trace.last(SHOWN_EVENTS),
      simulatedMs: cluster.time.nowMs,
      tasks: cluster.time.taskCount,
      realMs: performance.now() - this.startedRealMs,
      processorMs: (processor.user + processor.system) / 1000,
      struck: this.injector?.counts ?? new Map<FaultKind, number>(),
      remedies: this.remedies.counts,
      cachedPages: cluster.all.reduce((sum, node) => sum + (node.scanCacheCheck?.pages ?? 0), 0),
      requestsCompleted: trace.countOf('ok'),
      lastSteps: this.invariants?.lastSteps.size ?? 0,
      entriesApplied: this.invariants?.appliedCount ?? 0,
      description: [
        `${setup.nodes} nodes${setup.clockEdges ? ' with skewed clocks' : ''}${setup.hosts === 0 ? '' : `, ${setup.hosts} hosts`}, ${setup.shards === 0 ? `default shards, ${cluster.shards.length} at the end` : `${setup.shards} shards`}${setup.spreadLeaders ? ' with spread leaders' : ''}`,
        this.workloads.map(({ name }) => name).join(' and '),
        JSON.stringify(setup.settings),
      ].join(', '),
      recorded: {
        seed: this.options.seed,
        ...setup,
        drains: this.options.drains,
        ...(this.options.upgrades && { upgrades: true }),
        workloads: this.workloads.map(({ name }) => name as WorkloadName),
      },
      histories: new Map(
        this.workloads.flatMap((workload) => {
          const history = workload.history?.()
          return history === undefined ? [] : [[workload.name, history] as const]
        }),
      ),
    }
  }
}

/** @param everyMs 0 = never; undefined = as configured */
function scheduleReplicaChecks(cluster: RigCluster, everyMs?: number): void {
  for (const { node, config } of cluster.running)
    node.maintenance.checks['options'].everyMs = everyMs ?? config.replicaCheckEvery
}

const NO_SHARDS: readonly ShardId[] = [shardId(1)]

/** A node that has just started knows no shards. */
function orSome(shards: readonly ShardId[]): readonly ShardId[] {
  return shards.length === 0 ? NO_SHARDS : shards
}

/**
 * Each choice has its own random stream, so adding a fault kind or a workload leaves the others
 * unchanged.
 */
function setUp(random: SeededRandom, options: SimulationOptions): Setup {
  const [forSize, forSettings, forKinds, forPlan, forWorkloads, forPace] = Array.from(
    { length: 6 },
    () => random.fork(),
  ) as [SeededRandom, SeededRandom, SeededRandom, SeededRandom, SeededRandom, SeededRandom]
  const nodes = options.nodes ?? choose(forSize, [3, 3, 3, 5])
  const drawsFaults = options.kinds === undefined && options.plan === undefined
  const grows = drawsFaults && options.shards === undefined && options.seed % 10 === 7
  const durationMs = options.durationMs ?? DURATION_MS
  const clockEdges = options.clockEdges ?? (drawsFaults && options.seed % 5 === 0)
  const isFree = drawsFaults && !clockEdges && options.workloads === undefined
  const checksAvailability = isFree && [4, 9].includes(options.seed % 14)
  const mayLackCpu =
    isFree && !checksAvailability && options.shards === undefined && durationMs >= SURGE_MS
  const shortage = mayLackCpu ? cpuShortageOf(options.seed) : undefined
  const drawsSlowLog = isFree && !checksAvailability && options.seed % 20 === 18
  const slowLogMs = options.slowLogMs ?? (drawsSlowLog ? SLOW_LOG_MS : 0)
  const hasSlowLog = slowLogMs > 0
  const shardCounts = hasSlowLog ? [3, 4, 8] : [1, 3, 4, 8, 16]
  const shards = options.shards ?? shortage?.shards ?? (grows ? 0 : choose(forSize, shardCounts))
  const reads = choose(forSettings, ['lease', 'lease', 'read-index'])
  // Small limits make rare code paths common.
  const drawn = {
    initialShards: shards === 0 ? 'default' : shards,
    replicas: REPLICAS,
    reads,
    cacheHeads: choose(forSettings, [2 ** 11, 2 ** 26]),
    logFileSize: choose(forSettings, [2 ** 16, 2 ** 18]),
    logMax: choose(forSettings, [2 ** 17, 2 ** 22]),
    logCache: choose(forSettings, [2 ** 10, 2 ** 20]),
    checkpointBytes: choose(forSettings, [2 ** 13, 2 ** 22]),
    checkpointInterval: choose(forSettings, [300, 5_000]),
    raftMaxInflightMessages: choose(forSettings, [2, 256]),
    raftMaxMessage: choose(forSettings, [2 ** 12, 2 ** 20]),
    raftHibernateAfter: choose(forSettings, [0, 200, 1_000]),
    diskReserve: choose(forSettings, [0, 50_000]),
    // Divergence is logged as an error, which fails the run.
    replicaCheckEvery: choose(forSettings, [0, REPLICA_CHECK_EVERY_MS, REPLICA_CHECK_EVERY_MS]),
    // With the short timeout, nodes that will return are sometimes replaced.
    nodeDownAfter: choose(forSettings, [15_000, 300_000]),
  }
  // Large commands would spend their time on the small limits of the log.
  const settings =
    options.settings ?? (hasSlowLog ? { initialShards: shards, replicas: REPLICAS, reads } : drawn)
  const kinds =
    options.kinds ??
    (checksAvailability ? TOLERATED_FAULTS : undefined) ??
    (hasSlowLog ? SLOW_LOG_FAULTS.filter(() => forKinds.float() < 0.5) : undefined) ??
    FAULT_KINDS.filter((kind) => {
      // These take no random number, which leaves the plans of the other seeds as they are.
      if (kind === 'successor' || kind === 'brake') return options.seed % 8 === 3
      return forKinds.float() < 0.5 && !(clockEdges && CLOCK_FAULTS.includes(kind))
    })
  const usualMs = hasSlowLog ? [5_000] : [300, 1_000, 3_000]
  const intervalsMs = shortage === undefined ? usualMs : [FAULT_EVERY_MS]
  const faults =
    options.plan ??
    makePlan(forPlan, {
      nodes,
      durationMs: 0.9 * durationMs,
      kinds,
      everyMs: checksAvailability ? 600 : choose(forPlan, intervalsMs),
      // Lease reads rely on monotonic clocks within the drift margin; ReadIndex rounds rely on no
      // clock.
      driftMax: reads === 'lease' ? 0.04 : 0.5,
    })
  const leadInMs = grows ? GROWTH_STARTS_MS : (shortage?.leadInMs ?? 0)
  const leadIn: Fault[] = grows
    ? [{ kind: 'join', atMs: 0, forMs: 0 }]
    : leadInFaults(options.seed, nodes, leadInMs)
  const plan = [...leadIn, ...faults.map((fault) => ({ ...fault, atMs: fault.atMs + leadInMs }))]
  const workloads = drawWorkloads(forWorkloads, options.seed, checksAvailability)
  // More workloads, or faster ones, would use up the small CPU of the followers too.
  if (shortage !== undefined) workloads.splice(1, Infinity, 'surge')
  if (hasSlowLog) workloads.splice(0, Infinity, 'large')
  const pace = options.pace ?? (shortage === undefined ? choose(forPace, [1, 2, 4]) : 8)
  const largeValues = options.largeValues ?? options.seed % 3 === 2
  const spreadLeaders =
    options.spreadLeaders ?? (options.plan !== undefined || options.seed % 4 < 2)
  const hosts = options.hosts ?? choose(forSize, [0, 0, 3, 3, 5])
  return {
    nodes,
    shards,
    hosts,
    settings,
    plan,
    workloads,
    pace,
    largeValues,
    spreadLeaders,
    clockEdges,
    cpuCapacity: options.cpuCapacity ?? (shortage === undefined ? CPU_CAPACITY : SMALL_CPU),
    surgeMs: options.surgeMs ?? leadInMs + SURGE_MS,
    slowLogMs,
    durationMs: leadInMs + durationMs,
  }
}

function drawWorkloads(
  random: SeededRandom,
  seed: number,
  checksAvailability: boolean,
): WorkloadName[] {
  // A backup reads the keys of the other workloads, so it runs in addition to them. So do the
  // others named here, which leaves the workloads of the seeds that catch mutants as they are.
  const additional: WorkloadName[] = [
    'backup',
    'intervals',
    'queue',
    'constant',
    'documents',
    'patches',
    'ordered',
    'fencing',
    'jobs',
    'outcomes',
    'names',
    'collections',
    'current',
    'live',
    'available',
    'refusals',
    'partitions',
    'surge',
    'large',
    'pages',
    'sales',
    'repeats',
  ]
  const names = (Object.keys(WORKLOADS) as WorkloadName[]).filter(
    (name) => !additional.includes(name),
  )
  const workloads: WorkloadName[] = shuffled(random, names).slice(0, random.integer(1, 3))
  if (seed % 11 === 4) workloads.push('current')
  if (seed % 11 === 9) workloads.push('live')
  if (seed % 11 === 2 || seed % 11 === 7) workloads.push('partitions')
  if (seed % 7 === 6) workloads.push('backup')
  if (seed % 7 === 0 || seed % 14 === 6) workloads.push('documents')
  if (seed % 14 === 11) workloads.push('patches')
  if (seed % 7 === 5) workloads.push('intervals')
  if (seed % 7 === 3) workloads.push('queue')
  if (seed % 7 === 2 || seed % 7 === 5) workloads.push('ordered')
  if (seed % 7 === 4) workloads.push('fencing')
  if (seed % 7 === 0) workloads.push('jobs')
  if (seed % 14 === 1) workloads.push('outcomes')
  if (seed % 14 === 8) workloads.push('names')
  if (seed % 14 === 10 || seed % 14 === 13) workloads.push('collections')
  if (seed % 14 === 10 || seed % 14 === 12) workloads.push('pages')
  if (seed % 13 === 5 || seed % 13 === 10) workloads.push('repeats')
  if (seed % 3 === 0) workloads.push('refusals')
  if (seed % 6 === 5) workloads.push('sales')
  if (checksAvailability) workloads.push('available')
  // `bulk` makes followers need snapshots.
  if (seed % 7 === 1 || workloads.includes('bulk')) workloads.push('constant')
  return workloads
}

function showMessages(
  { envelopes, from, to }: Packet,
  wanted: { readonly shard: number; readonly text: (text: string) => void },
  nowMs: number,
): void {
  for (const { shard, message } of envelopes) {
    if (shard !== wanted.shard) continue
    const { type, term, index, logTerm, commit, reject, rejectHint, entries } = message
    const fields = { term, index, logTerm, commit, reject, rejectHint }
    const sent = entries.map((entry) => `${entry.index}@${entry.term}`).join(' ')
    wanted.text(`${nowMs.toFixed(3)} ms  ${from} to ${to} ${type} ${shown(fields)} ${sent}`)
  }
}

/** The lines that are missing from at least one text. */
function differingLines(texts: readonly string[]): string {
  const lines = texts.map((text) => text.split('\n'))
  return lines
    .flatMap((own) => own.filter((line) => !lines.every((other) => other.includes(line))))
    .join('\n')
}

/** A hash of the packet's contents. */
function digestOf({ envelopes, request }: Packet): number {
  let digest = request?.command?.length ?? 0
  for (const { shard, message } of envelopes) {
    const { term, index, commit, entries, type } = message
    digest = (digest * 31 + shard + 7 * term + 13 * index + 17 * commit) % 2 ** 40
    digest += entries.length + type.length
  }
  return digest
}
