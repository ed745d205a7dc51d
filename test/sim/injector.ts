/**
 * The fault injector (Jepsen's nemesis): applies the faults of a plan to the cluster, and heals
 * them. It also supervises the nodes: one that dies, planned or not, is restarted after a delay
 * unless its disk is lost.
 *
 * To add a fault or an administrative operation (a backup, say), add a kind in faults.ts and a case
 * in `inject`.
 */
import type { Timer } from '../../src/base/clock.ts'
import { assert, unreachable } from '../../src/base/assert.ts'
import { FatalError, RingKvError, type FatalKind } from '../../src/base/errors.ts'
import { nodeId, PLACEMENT_SHARD, type NodeId, type ShardId } from '../../src/base/ids.ts'
import type { SeededRandom } from '../../src/base/random.ts'
import type { Settings } from '../../src/config/load.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import type { PlacementCommand } from '../../src/placement/commands/command.ts'
import { replaceNode } from '../../src/server/services/admin/node-replacement.ts'
import { drainNode, undrainNode } from '../../src/server/services/admin/node-tasks.ts'
import type { Descriptor } from '../../src/shard/descriptor.ts'
import type { Packet } from '../cluster/rig/rig-network.ts'
import { setReplicas } from '../../src/server/services/admin/replication-factor.ts'
import { reservationOwners } from '../cluster/rig/reservations.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'
import { hostLabels, hostOf } from './failure-domains.ts'
import type { Fault, FaultKind, Link, Victim } from './faults.ts'
import type { Trace } from './trace.ts'
import { DiskWeather, type NetworkCondition, type NetworkWeather } from './weather.ts'
import type { ClientFactory } from './world.ts'

interface InjectorOptions {
  readonly cluster: RigCluster
  readonly clients: ClientFactory
  /** Number of hosts over which nodes are spread; 0 = nodes have no labels. */
  readonly hosts: number
  /** The current shards. */
  readonly shards: () => readonly ShardId[]
  readonly weather: NetworkWeather
  readonly random: SeededRandom
  readonly trace: Trace
  /** Reports a failure that no injected fault explains. */
  readonly violation: (error: unknown) => void
}

/** The fatal errors that a disk failure may cause. */
const DISK_ERRORS = [
  'log-write-failed',
  'log-corrupt',
  'engine-failed',
  'data-directory-unusable',
] as const
/** Delay before restarting a node that exited because of an injected failure. */
const REVIVE_MS = 1_000
/** Duration of one leader partition: a few election timeouts, plus some stable time. */
const DEPOSE_FOR_MS = 1_500
const DEPOSE_EVERY_MS = 2_500
/**
 * Delay from the disk stall to the power failure. Any longer, and the stalled followers would no
 * longer be involved.
 */
const BLACKOUT_AFTER_MS = 400
const SLOW_AFTER_BLACKOUT_MS = 3_000
/** No splits beyond this number of shards, since each shard slows the run. */
const SHARDS_MAX = 32
const SPLIT_TIMEOUT_MS = 30_000
const DECLARE_AGAIN_MS = 1_000
/** Placement responds or fails within this time. */
const INTENT_WITHIN_MS = 5_000
/** Maximum number of nodes at once. More cost time without finding more bugs. */
const NODES_MAX = 7
/** With fewer nodes a shard could not have three replicas. */
const NODES_MIN = 3
const REPLACE_TIMEOUT_MS = 20_000
/** Minimum outage of a host, and the times at which its nodes are declared down. */
const HOST_DOWN_MS = 8_000
const DECLARE_DOWN_MS = [1_000, 3_000]
/** A reserve, in bytes, of which a quarter holds any snapshot. */
const LOW_DISK_RESERVE = 2 ** 28
/** Delay from the request for a replacement to the start of the successor. */
const JOIN_AFTER_MS = 20
/** The snapshot rate during a pause, in bytes per second. */
const BRAKE_RATE = 2 ** 18
const LOG_DIRECTORY = '/data/raft'

interface SupervisedNode {
  readonly node: RigNode
  readonly disk: DiskWeather
  /** The fatal errors that injected faults explain. */
  readonly explained: Set<FatalKind>
  /** Its disk is lost or it was removed, so it is not restarted. */
  lost: boolean
  /** Its permanent removal was requested. */
  leaves: boolean
  /** Its log has a corrupt byte. */
  isCorrupt: boolean
  /** A start or a graceful shutdown is in progress. */
  busy: boolean
  reviveMs: number
}

export class Injector {
  readonly counts = new Map<FaultKind, number>()
  /** The furthest that any wall clock has been ahead of true time. */
  mostAheadMs = 0
  private readonly options: InjectorOptions
  private readonly nodes: SupervisedNode[] = []
  private noticeMs = 1
  /** Whether fewer than three replicas were ever requested, after which no disk may be lost. */
  private isFragile = false
  /** Whether a disk was wiped, corrupted or given up, after which three replicas are needed. */
  private hasLostADisk = false
  private readonly ends = new Set<() => void>()

  constructor(options: InjectorOptions) {
    this.options = options
    const { cluster } = options
    for (const node of cluster.all) this.take(node)
    cluster.network.noticeMs = () => this.noticeMs
  }

  /** Whether all nodes run, except those that are permanently lost. */
  get allUp(): boolean {
    return this.nodes.every(({ node, lost, busy }) => lost || (node.isUp && !busy))
  }

  /** Injects the fault now. */
  inject(fault: Fault): void {
    const { trace } = this.options
    trace.record('fault', 0, 0, 0, JSON.stringify(fault))
    this.counts.set(fault.kind, (this.counts.get(fault.kind) ?? 0) + 1)
    switch (fault.kind) {
      case 'delay':
        this.condition(fault, { delayMeanMs: fault.meanMs, touches: this.touching(fault.victim) })
        break
      case 'loss':
        this.condition(fault, { lossRate: fault.rate, touches: this.touching(fault.victim) })
        break
      case 'duplicate':
        this.condition(fault, { duplicateRate: fault.rate, touches: EVERYTHING })
        break
      case 'reorder':
        this.condition(fault, { overtakeRate: fault.rate, touches: EVERYTHING })
        break
      case 'isolate':
      case 'depose':
      case 'one-way':
      case 'partial':
      case 'flap':
      case 'swizzle':
        this.cutSomething(fault)
        break
      case 'link-down':
        this.cutOneLink(fault)
        break
      case 'dial-blocked':
        this.blockDials(fault)
        break
      case 'disk-low':
      case 'disk-slow':
      case 'disk-stall':
      case 'disk-error':
      case 'disk-full':
      case 'bit-rot':
        this.injectDiskFault(fault, this.supervisedOf(fault.victim))
        break
      case 'crash':
        this.crash(fault)
        break
      case 'crash-all':
        this.nodes.forEach((supervised, i) => this.kill(supervised, fault.downMs[i] ?? 1, 1))
        break
      case 'blackout':
        this.blackout(fault)
        break
      case 'restart':
        void this.restart(this.supervisedOf(fault.victim))
        break
      case 'rolling-restart':
        void this.rollingRestart()
        break
      case 'pause':
        this.pause(fault, this.supervisedOf(fault.victim).node)
        break
      case 'suspend':
        this.suspend(fault, this.supervisedOf(fault.victim).node)
        break
      case 'clock-jump':
        this.moveWallClock(this.supervisedOf(fault.victim).node, Math.round(fault.byMs * 1000))
        break
      case 'clock-drift': {
        const { node } = this.supervisedOf(fault.victim)
        node.time.rate = fault.rate
        this.later(fault.forMs, () => (node.time.rate = 1))
        break
      }
      case 'wipe':
        this.wipe(this.supervisedOf(fault.victim))
        break
      case 'client-crash':
        this.options.clients.crash(fault.client, fault.noticeMs)
        break
      case 'reset':
        this.options.clients.reset(this.supervisedOf(fault.victim).node.id)
        break
      case 'lose-reservations':
        this.loseReservations(fault)
        break
      case 'transfer':
        this.transfer(this.shardOf(fault.of), fault.to)
        break
      case 'replace':
        this.replace(fault)
        break
      case 'split':
        this.split(fault)
        break
      case 'join':
        this.join()
        break
      case 'drain':
        this.drain(fault, this.supervisedOf(fault.victim))
        break
      case 'successor':
        this.replaceNode(this.supervisedOf(fault.victim))
        break
      case 'brake':
        this.brake(fault)
        break
      case 'give-up':
        this.giveUp(fault, this.supervisedOf(fault.victim))
        break
      case 'host-down':
        this.stopHost(fault, this.supervisedOf(fault.victim))
        break
      case 'replicas':
        this.changeReplicas(fault)
        break
      default:
        unreachable(fault)
    }
  }

  /** Ends all faults now, and restarts the nodes that are down but not lost. */
  healAll(): void {
    // Ending one fault may schedule another end.
    while (this.ends.size > 0) for (const end of [...this.ends]) end()
    this.noticeMs = 1
    for (const supervised of this.nodes) {
      supervised.disk.heal()
      supervised.node.capacityBytes = Infinity
      supervised.node.time.rate = 1
      supervised.node.time.correctWallClock()
      this.revive(supervised, 1)
    }
    // Replicas that must leave a node need a target, so add nodes as an administrator would.
    for (let host = 1; this.stayingHosts.size < NODES_MIN; host++) {
      if (this.options.hosts === 0) this.addNode(host)
      else if (!this.stayingHosts.has(`h${host - 1}`)) this.addNode(host)
    }
  }

  /** Lowers a replication factor for which too few hosts are left, as an administrator would. */
  fitReplicas(): void {
    const leader = this.options.cluster.running.find(({ node }) => node.store.placement?.serving)
    const placement = leader?.node.store.placement
    const from = placement?.machine.cluster?.replicas ?? 0
    if (leader === undefined || from <= Math.max(NODES_MIN, this.stayingHosts.size)) return
    const at = leader.node.clock.now()
    void placement!.propose({ kind: 'set-replicas', at, by: 'simulation', from, to: NODES_MIN })
  }

  private take(node: RigNode): SupervisedNode {
    const { cluster, random, trace } = this.options
    const disk = new DiskWeather(
      random.fork(),
      node,
      () => cluster.time.nowMs,
      (name, first, second) => trace.record(name, first, second),
    )
    const supervised: SupervisedNode = {
      node,
      disk,
      explained: new Set(),
      reviveMs: REVIVE_MS,
      lost: false,
      leaves: false,
      isCorrupt: false,
      busy: false,
    }
    node.died = (error) => this.died(supervised, error)
    this.nodes.push(supervised)
    return supervised
  }

  /** Starts a node immediately. */
  private start(supervised: SupervisedNode): void {
    const { node } = supervised
    if (supervised.lost || supervised.busy || node.isUp) return
    supervised.busy = true
    this.options.trace.record('start', node.id)
    const started = node.start()
    const boot = node.time
    started.then(
      () => {
        if (node.time === boot) supervised.busy = false
      },
      (error: unknown) => {
        if (node.time !== boot || !boot.isAlive) return
        node.crash()
        this.died(supervised, error)
      },
    )
  }

  // ---- network

  private condition(fault: Fault, condition: NetworkCondition): void {
    const { conditions } = this.options.weather
    conditions.add(condition)
    this.later(fault.forMs, () => conditions.delete(condition))
  }

  private loseReservations(fault: Extract<Fault, { kind: 'lose-reservations' }>): void {
    const { cluster } = this.options
    let seen = 0
    let timer: Timer
    const lose = (): void => {
      for (const owner of reservationOwners(cluster)) if (++seen % fault.oneIn === 0) owner.drop()
      timer = cluster.time.after(fault.periodMs, lose)
    }
    lose()
    this.later(fault.forMs, () => timer.cancel())
  }

  private touching(victim: Victim | undefined): (packet: Packet) => boolean {
    if (victim === undefined) return EVERYTHING
    const { id } = this.supervisedOf(victim).node
    return ({ from, to }) => from === id || to === id
  }

  private cutSomething(
    fault: Extract<
      Fault,
      { kind: 'isolate' | 'depose' | 'one-way' | 'partial' | 'flap' | 'swizzle' }
    >,
  ): void {
    const { forMs } = fault
    switch (fault.kind) {
      case 'isolate':
        this.isolate(fault.victims, fault.clients, forMs)
        break
      case 'depose':
        for (let time = 0; time < fault.times; time++) {
          this.later(time * DEPOSE_EVERY_MS, () =>
            this.isolate([{ leaderOf: fault.of }], 'split', DEPOSE_FOR_MS),
          )
        }
        break
      case 'one-way': {
        const { id } = this.supervisedOf(fault.victim).node
        const links = this.linksAround(id)
        this.cutFor(
          links.filter(([from]) => (from === id) === fault.sends),
          forMs,
        )
        break
      }
      case 'partial':
        this.cutFor(fault.links, forMs)
        break
      case 'flap': {
        const links = this.linksAround(this.supervisedOf(fault.victim).node.id)
        for (let atMs = 0; atMs < forMs; atMs += 2 * fault.periodMs) {
          this.later(atMs, () => this.cutFor(links, fault.periodMs))
        }
        break
      }
      case 'swizzle': {
        const { weather } = this.options
        const stepMs = forMs / (fault.cut.length + fault.mend.length)
        fault.cut.forEach(([from, to], step) => {
          const link = [nodeId(from), nodeId(to)] as const
          const restoreStep =
            fault.cut.length + fault.mend.findIndex(([a, b]) => a === from && b === to)
          this.later(step * stepMs, () => {
            weather.cut(...link)
            this.later((restoreStep - step) * stepMs, () => weather.restore(...link))
          })
        })
        break
      }
    }
  }

  private cutOneLink(fault: Extract<Fault, { kind: 'link-down' }>): void {
    const [id, other] = this.pairOf(fault)
    if (other !== undefined) this.cutFor(linksBetween(new Set([id]), [other]), fault.forMs)
  }

  private blockDials(fault: Extract<Fault, { kind: 'dial-blocked' }>): void {
    const { network } = this.options.cluster
    const [to, from] = this.pairOf(fault)
    if (from === undefined) return
    network.blockDials(from, to, fault.block)
    if (fault.closes) network.closeConnections(from, to)
    this.later(fault.forMs, () => network.unblockDials(from, to))
  }

  /** The victim, by default the placement leader, and another node if there is one. */
  private pairOf({
    victim,
    other,
  }: Extract<Fault, { other: number }>): [NodeId, NodeId | undefined] {
    const chosen = victim ? this.supervisedOf(victim).node : this.leaderOf(PLACEMENT_SHARD)
    const { id } = chosen ?? this.nodes[0]!.node
    const others = this.nodes.map(({ node }) => node.id).filter((each) => each !== id)
    return [id, others[other % others.length]]
  }

  private isolate(
    victims: readonly Victim[],
    clientsAt: 'everywhere' | 'outside' | 'split',
    forMs: number,
  ): void {
    const inside = new Set<NodeId>(victims.map((victim) => this.supervisedOf(victim).node.id))
    const outside = this.nodes.map(({ node }) => node.id).filter((id) => !inside.has(id))
    const clients = clientsAt === 'everywhere' ? [] : this.options.cluster.network.clients
    for (const client of clients) {
      if (clientsAt === 'split' && client % 2 === 0) inside.add(client)
      else outside.push(client)
    }
    this.cutFor(linksBetween(inside, outside), forMs)
  }

  private cutFor(links: readonly Link[], forMs: number): void {
    const { weather } = this.options
    for (const [from, to] of links) weather.cut(nodeId(from), nodeId(to))
    this.later(forMs, () => {
      for (const [from, to] of links) weather.restore(nodeId(from), nodeId(to))
    })
  }

  /** The links between a node and all other nodes. */
  private linksAround(id: NodeId): Link[] {
    const others = this.nodes.map(({ node }) => node.id).filter((other) => other !== id)
    return linksBetween(new Set([id]), others)
  }

  // ---- disks

  private injectDiskFault(
    fault: Extract<Fault, { kind: `disk-${string}` | 'bit-rot' }>,
    supervised: SupervisedNode,
  ): void {
    const { disk, node, explained } = supervised
    const { nowMs } = this.options.cluster.time
    switch (fault.kind) {
      case 'disk-slow': {
        const slow = { meanMs: fault.meanMs }
        disk.slow.add(slow)
        this.later(fault.forMs, () => disk.slow.delete(slow))
        break
      }
      case 'disk-stall':
        disk.stalledUntilMs = Math.max(disk.stalledUntilMs, nowMs + fault.forMs)
        break
      case 'disk-error':
        for (const kind of DISK_ERRORS) explained.add(kind)
        supervised.reviveMs = fault.downMs
        disk.failNext = fault.operation
        break
      case 'disk-full':
        explained.add('log-write-failed').add('data-directory-unusable')
        node.leaveFree(fault.freeBytes)
        this.later(fault.forMs, () => (node.capacityBytes = Infinity))
        break
      case 'disk-low':
        node.config = { ...node.config, diskReserve: LOW_DISK_RESERVE }
        node.reportedFreeBytesMax = 1.25 * LOW_DISK_RESERVE
        this.kill(supervised, fault.downMs, 1)
        this.later(fault.forMs, () => (node.reportedFreeBytesMax = Infinity))
        break
      case 'bit-rot':
        for (const kind of DISK_ERRORS) explained.add(kind)
        this.rot(supervised, fault.place, fault.mask)
        break
    }
  }

  /** Corrupts one byte in the older half of the log. */
  private rot(supervised: SupervisedNode, place: number, mask: number): void {
    const { media } = supervised.node
    const files = logFilesOf(supervised.node)
    const oldest = files[0]
    if (oldest === undefined) return
    const path = `${LOG_DIRECTORY}/${oldest}`
    const content = media.contentOf(path)
    let used = content.length
    while (used > 0 && content[used - 1] === 0) used--
    if (used < 2 || !this.canSpareADisk) return
    this.hasLostADisk = true
    supervised.isCorrupt = true
    media.flipBits(path, Math.floor((place * used) / 2), mask)
    // The restart makes it read the whole log.
    this.kill(supervised, 1, 1)
  }

  // ---- processes

  private crash(fault: Extract<Fault, { kind: 'crash' }>): void {
    const supervised = this.supervisedOf(fault.victim)
    const kill = (): void => this.kill(supervised, fault.downMs, fault.noticeMs)
    if (fault.after === undefined) kill()
    else supervised.disk.setTrap(fault.after.operations, fault.after.of, kill)
  }

  private blackout(fault: Extract<Fault, { kind: 'blackout' }>): void {
    const { nowMs } = this.options.cluster.time
    const last = this.supervisedOf(fault.victim)
    const lightMs = Math.min(fault.forMs, BLACKOUT_AFTER_MS)
    const aheadMicros = Math.round(fault.aheadMs * 1000)
    this.moveWallClock(last.node, aheadMicros)
    for (const { node, disk } of fault.stalls ? this.nodes : []) {
      if (node !== last.node) disk.stalledUntilMs = Math.max(disk.stalledUntilMs, nowMs + lightMs)
    }
    const slow = { meanMs: fault.slowMeanMs }
    this.later(lightMs, () => {
      // A machine corrects its clock when it boots.
      last.node.time.wallOffsetMicros -= aheadMicros
      for (const supervised of this.nodes) {
        this.kill(supervised, supervised === last ? fault.downMs : 1, 1)
        supervised.disk.slow.add(slow)
      }
      this.later(SLOW_AFTER_BLACKOUT_MS, () => {
        for (const { disk } of this.nodes) disk.slow.delete(slow)
      })
    })
  }

  private kill(supervised: SupervisedNode, downMs: number, noticeMs: number): void {
    this.noticeMs = noticeMs
    this.options.trace.record('crash', supervised.node.id)
    supervised.node.crash()
    supervised.busy = false
    this.noticeMs = 1
    this.revive(supervised, downMs)
  }

  private revive(supervised: SupervisedNode, afterMs: number): void {
    this.options.cluster.time.after(afterMs, () => this.start(supervised))
  }

  private restart(supervised: SupervisedNode): Promise<void> {
    const { node } = supervised
    if (!node.isUp || supervised.busy) return Promise.resolve()
    supervised.busy = true
    const down = new Promise<void>((resolve) => node.onDown(resolve))
    node.shutDown().catch((error: unknown) => {
      node.crash()
      this.died(supervised, error)
    })
    return down.then(() => {
      supervised.busy = false
      this.start(supervised)
    })
  }

  private async rollingRestart(): Promise<void> {
    for (const supervised of this.nodes) {
      await this.restart(supervised)
      await new Promise<void>((resolve) => this.options.cluster.time.after(500, resolve))
    }
  }

  private moveWallClock({ time }: RigNode, byMicros: number): void {
    time.wallOffsetMicros += byMicros
    this.mostAheadMs = Math.max(this.mostAheadMs, time.wallOffsetMicros / 1000)
  }

  private pause(fault: Fault, { time }: RigNode): void {
    time.pause()
    this.later(fault.forMs, () => time.resume())
  }

  private suspend(fault: Extract<Fault, { kind: 'suspend' }>, { time }: RigNode): void {
    time.suspend()
    // Long enough for an election, and half of the clients keep trying the suspended node.
    const forMs = Math.max(fault.forMs, DEPOSE_FOR_MS)
    this.isolate([fault.victim], 'split', forMs + fault.reconnectMs)
    this.later(forMs, () => time.wake())
  }

  /**
   * Wipes the node's disk and restarts it with the same settings. The cluster must reject an
   * initial member, and treat any other node as a new one.
   */
  private wipe(supervised: SupervisedNode): void {
    const { node, explained } = supervised
    if (!this.canSpareADisk) return
    this.hasLostADisk = true
    this.options.trace.record('wiped', node.id)
    explained.add('data-directory-foreign')
    node.crash()
    node.wipe()
    if (node.config.nodeId === undefined) this.declareDead(node.id)
    supervised.busy = false
    this.revive(supervised, REVIVE_MS)
  }

  /** Whether every shard and the placement group would keep a majority without one more disk. */
  private get canSpareADisk(): boolean {
    const isSafe = ({ settled, replicas }: Descriptor): boolean => {
      const there = this.nodes.filter(({ lost }) => !lost).map(({ node }) => node.id)
      const left = replicas.filter(({ node }) => there.includes(node)).length - 1
      return settled && left * 2 > replicas.length
    }
    if (this.isFragile) return false
    return this.options.cluster.running.every(({ node }) => {
      const { placement, shards } = node.cluster.view
      return placement !== undefined && [placement, ...shards.descriptors()].every(isSafe)
    })
  }

  /** Handles a node that exited on its own. */
  private died(supervised: SupervisedNode, error: unknown): void {
    const { id } = supervised.node
    supervised.busy = false
    this.options.trace.record(
      'died',
      id,
      0,
      0,
      error instanceof Error ? error.message : String(error),
    )
    if (!(error instanceof FatalError) || !supervised.explained.has(error.kind)) {
      this.options.violation(error)
      return
    }
    if (error.kind === 'log-corrupt' && supervised.isCorrupt) supervised.lost = true
    if (error.kind === 'data-directory-foreign') supervised.lost = true
    if (supervised.lost) this.declareDead(id)
    if (error.kind === 'node-removed') supervised.lost = true
    this.revive(supervised, supervised.reviveMs)
  }

  /** Declares the node dead, as an administrator does who knows that it will not return. */
  private declareDead(node: NodeId): void {
    const { time, running } = this.options.cluster
    const [at] = running
    const from = at?.node.cluster.view.node(node)?.liveness
    if (from === 'down') return
    if (at !== undefined && from !== undefined) {
      const command = { kind: 'set-node-liveness', node, from, to: 'down' } as const
      at.node.membership.placement.propose(command).catch(() => undefined)
    }
    time.after(DECLARE_AGAIN_MS, () => this.declareDead(node))
  }

  // ---- operations

  private transfer(shard: ShardId, to: number): void {
    const leader = this.leaderOf(shard)
    const replica = leader?.node.store.replica(shard)
    const target = replica?.descriptor.replicas.find(({ node }) => node === nodeId(to))
    if (leader === undefined || replica === undefined || target === undefined) return
    replica.raft.transferLeader(target.replica)
    leader.node.driver.touch(shard)
  }

  /**
   * Requests a split as an administrator would, through any node. Does nothing if placement is
   * unreachable.
   */
  private split(fault: Extract<Fault, { kind: 'split' }>): void {
    const { cluster, shards } = this.options
    if (shards().length >= SHARDS_MAX) return
    const shard = this.shardOf(fault.of)
    const [gateway] = cluster.running
    const range = gateway?.node.cluster.view.shards.byShard(shard)?.range
    if (gateway === undefined || range === undefined || range.end - range.start < 2) return
    const token = Math.floor(range.start + fault.place * (range.end - range.start))
    this.ask(gateway, shard, { request: { kind: 'split', token }, timeoutMs: SPLIT_TIMEOUT_MS })
    this.killLeaderLater(shard, fault)
  }

  /**
   * Requests a replica move as an administrator would, to a node without a replica of the shard.
   * The shard may be the placement group.
   */
  private replace(fault: Extract<Fault, { kind: 'replace' }>): void {
    const shards = [PLACEMENT_SHARD, ...this.options.shards()]
    const shard = shards[fault.of % shards.length]!
    const [gateway] = this.options.cluster.running
    const descriptor = gateway?.node.cluster.view.descriptorOf(shard)
    if (gateway === undefined || descriptor === undefined) return
    const free = this.nodes.filter(({ node }) => {
      return descriptor.replicas.every((place) => place.node !== node.id)
    })
    const target = free[fault.from % Math.max(1, free.length)]
    const { replica, node } = descriptor.replicas[fault.from % descriptor.replicas.length]!
    if (target === undefined) {
      if (shard === PLACEMENT_SHARD) this.shrinkPlacement(gateway, node, fault)
      return
    }
    this.ask(gateway, shard, {
      request: { kind: 'replace', add: target.node.id, remove: replica },
      timeoutMs: REPLACE_TIMEOUT_MS,
    })
    this.killLeaderLater(shard, fault)
  }

  /**
   * For when every node is in the placement group: shrinks the group for a while, then restores it.
   */
  private shrinkPlacement(
    { node: { membership } }: RigNode,
    node: NodeId,
    fault: Extract<Fault, { kind: 'replace' }>,
  ): void {
    const intent = { kind: 'set-node-intent', node, to: 'draining' } as const
    membership.placement.propose(intent).catch(() => undefined)
    this.killLeaderLater(PLACEMENT_SHARD, fault)
    this.later(fault.forMs, () => this.undrain(this.supervised(node)))
  }

  private join(): void {
    if (this.staying.length < NODES_MAX) this.addNode(this.nodes.length + 1)
  }

  /** Adds a node on the host of node number `like`. */
  private addNode(like: number): void {
    const { hosts } = this.options
    this.start(this.newNode(hosts === 0 ? {} : { labels: hostLabels(like, hosts) }))
  }

  private newNode(settings: Settings): SupervisedNode {
    const address = `127.0.0.1:${7401 + this.nodes.length}`
    const contacts = this.staying.map(({ node }) => node.address)
    const { cluster } = this.options
    const node = cluster.addJoiningNode(address, contacts, settings)
    node.release = cluster.all[0]!.release
    return this.take(node)
  }

  /** The request and the join race, so either may come first. */
  private replaceNode(old: SupervisedNode): void {
    const { cluster, hosts } = this.options
    const gateway = this.nodeBeside(old)
    const { id, config } = old.node
    if (gateway === undefined || old.lost || old.leaves || id === 0) return
    if (this.nodes.filter(({ lost }) => !lost).length >= NODES_MAX) return
    const labels = Object.entries(config.labels)
      .map((label) => label.join('='))
      .join()
    const successor = this.newNode(hosts === 0 ? {} : { labels })
    old.leaves = true
    old.explained.add('node-removed')
    const request = new wire.ReplaceNodeRequest({ node: id, address: successor.node.address })
    replaceNode(gateway.node, request).catch((error: unknown) => {
      if (!(error instanceof RingKvError)) this.options.violation(error)
    })
    this.revive(successor, JOIN_AFTER_MS)
    // An administrator gives up on a successor that has lost its disk.
    const watch = (): void => {
      const leader = this.leaderOf(PLACEMENT_SHARD)?.node
      const record = leader?.cluster.view.node(id)
      if (record?.intent === 'removed') return
      const bound = record?.successor
      if (bound !== undefined && (successor.lost || (bound !== 0 && bound !== successor.node.id)))
        undrainNode(leader!, new wire.UndrainNodeRequest({ node: id })).catch(() => undefined)
      cluster.time.after(INTENT_WITHIN_MS, watch)
    }
    watch()
  }

  private brake({ forMs }: Fault): void {
    const set = (rebalancePaused: number, snapshotRate: number) => {
      const placement = this.leaderOf(PLACEMENT_SHARD)?.node.store.placement
      return placement?.propose({
        kind: 'set-settings',
        changes: { rebalancePaused, snapshotRate },
      })
    }
    let isReleased = false
    const release = (): void => {
      if (isReleased) return
      void set(0, 0)?.then((reply) => (isReleased ||= reply?.kind === 'done'))
      this.options.cluster.time.after(DECLARE_AGAIN_MS, release)
    }
    void set(1, BRAKE_RATE)
    this.later(forMs, release)
  }

  private stopHost({ forMs }: Fault, { node: victim }: SupervisedNode): void {
    for (const supervised of this.nodes.filter(({ node }) => hostOf(node) === hostOf(victim))) {
      this.kill(supervised, HOST_DOWN_MS + forMs, 1)
      for (const afterMs of DECLARE_DOWN_MS) {
        this.options.cluster.time.after(afterMs, () => {
          const { id: node, isUp } = supervised.node
          const gateway = this.nodeBeside(supervised)?.node
          const from = gateway?.cluster.view.node(node)?.liveness
          if (isUp || gateway === undefined || from === undefined) return
          const command = { kind: 'set-node-liveness', node, from, to: 'down' } as const
          gateway.membership.placement.propose(command).catch(() => undefined)
        })
      }
    }
  }

  private changeReplicas(fault: Extract<Fault, { kind: 'replicas' }>): void {
    const [gateway] = this.options.cluster.running
    const isFragile = fault.to < NODES_MIN
    if (gateway === undefined || (isFragile && this.hasLostADisk)) return
    this.isFragile ||= isFragile
    const request = new wire.SetReplicasRequest({
      replicas: fault.to,
      lower: true,
      by: 'simulation',
    })
    setReplicas(gateway.node, request).catch((error: unknown) => {
      if (!(error instanceof RingKvError)) this.options.violation(error)
    })
    this.killLeaderLater(PLACEMENT_SHARD, fault)
  }

  private drain(fault: Extract<Fault, { kind: 'drain' }>, supervised: SupervisedNode): void {
    const gateway = this.nodeBeside(supervised)
    const { leaves, forMs } = fault
    if (gateway === undefined || supervised.lost || supervised.leaves) return
    if (leaves && this.staying.length <= NODES_MIN) return
    void this.remove(supervised, gateway, { remove: leaves })
    if (!leaves) this.later(forMs, () => this.undrain(supervised))
  }

  private giveUp({ forMs }: Fault, supervised: SupervisedNode): void {
    if (this.staying.length <= NODES_MIN || supervised.leaves || !this.canSpareADisk) return
    this.hasLostADisk = true
    const { time } = this.options.cluster
    const endMs = time.nowMs + forMs
    this.kill(supervised, forMs, 1)
    const ask = (): void => {
      const gateway = this.nodeBeside(supervised)
      if (supervised.leaves || time.nowMs >= endMs) return
      if (gateway !== undefined) void this.remove(supervised, gateway, { remove: true, lost: true })
      time.after(DECLARE_AGAIN_MS, ask)
    }
    ask()
  }

  /** Sends one request. A rejection changes nothing, and a gateway that dies may never respond. */
  private async remove(
    supervised: SupervisedNode,
    gateway: RigNode,
    how: { readonly remove: boolean; readonly lost?: boolean },
  ): Promise<void> {
    const { node, explained } = supervised
    supervised.leaves = how.remove
    if (how.remove) explained.add('node-removed')
    const request = new wire.DrainNodeRequest({ ...how, node: node.id, by: 'simulation' })
    try {
      await drainNode(gateway.node, request)
    } catch (error) {
      if (!(error instanceof RingKvError)) this.options.violation(error)
      else if (error.code !== 'NO_QUORUM') supervised.leaves = false
    }
  }

  /**
   * Retries until the node is a member again, whatever crashes. A gateway may never respond, and an
   * earlier drain request may arrive after this one.
   */
  private undrain(supervised: SupervisedNode): void {
    const { time } = this.options.cluster
    const beganMs = time.nowMs
    const ask = (): void => {
      let isDone = false
      const gateway = this.nodeBeside(supervised)
      if (supervised.lost || supervised.leaves) return
      if (gateway !== undefined) {
        undrainNode(gateway.node, new wire.UndrainNodeRequest({ node: supervised.node.id })).then(
          () => (isDone = time.nowMs - beganMs > INTENT_WITHIN_MS),
          () => undefined,
        )
      }
      time.after(INTENT_WITHIN_MS, () => {
        if (!isDone) ask()
      })
    }
    ask()
  }

  private nodeBeside(supervised: SupervisedNode): RigNode | undefined {
    return this.options.cluster.running.find((node) => node !== supervised.node)
  }

  /** A node that will stay to respond. A removed node exits without responding. */
  get lastingNode(): RigNode {
    return this.staying.find(({ node }) => node.isUp)!.node
  }

  /** The nodes that have an id and are not being removed. */
  private get staying(): readonly SupervisedNode[] {
    return this.nodes.filter(({ lost, leaves }) => !lost && !leaves)
  }

  private get stayingHosts(): ReadonlySet<string> {
    return new Set(this.staying.map(({ node }) => hostOf(node)))
  }

  private ask(
    { node }: RigNode,
    shard: ShardId,
    asked: Pick<Extract<PlacementCommand, { kind: 'operator-add' }>, 'request' | 'timeoutMs'>,
  ): void {
    node.membership.placement
      .propose({ kind: 'operator-add', at: node.clock.now(), shard, reason: 'asked', ...asked })
      .catch(() => undefined)
  }

  private killLeaderLater(
    shard: ShardId,
    { crashAfterMs, forMs }: Extract<Fault, { kind: 'replace' | 'split' | 'replicas' }>,
  ): void {
    if (crashAfterMs === undefined) return
    this.later(crashAfterMs, () => {
      const leader = this.leaderOf(shard)
      if (leader !== undefined) this.kill(this.supervised(leader.id), forMs, 1)
    })
  }

  // ----

  /** Runs `end` after the delay, or earlier when all faults are healed. */
  private later(afterMs: number, end: () => void): void {
    const once = (): void => {
      if (this.ends.delete(once)) end()
    }
    this.ends.add(once)
    this.options.cluster.time.after(afterMs, once)
  }

  private supervisedOf(victim: Victim): SupervisedNode {
    if ('node' in victim) return this.supervised(nodeId(victim.node))
    const leader = this.leaderOf(this.shardOf(victim.leaderOf))
    return leader === undefined
      ? this.nodes[victim.leaderOf % this.nodes.length]!
      : this.supervised(leader.id)
  }

  private supervised(id: NodeId): SupervisedNode {
    const supervised = this.nodes.find(({ node }) => node.id === id)
    assert(supervised !== undefined, `there is no node ${id}`)
    return supervised
  }

  private shardOf(number: number): ShardId {
    const shards = this.options.shards()
    return shards[number % shards.length]!
  }

  /** The leader with the highest term. */
  private leaderOf(shard: ShardId): RigNode | undefined {
    let newest: RigNode | undefined
    let newestTerm = 0
    for (const node of this.options.cluster.running) {
      const raft = node.node.driver.replica(shard)?.raft
      if (raft === undefined || !raft.isLeader || raft.term <= newestTerm) continue
      newest = node
      newestTerm = raft.term
    }
    return newest
  }
}

const EVERYTHING = (): boolean => true

function linksBetween(inside: ReadonlySet<NodeId>, outside: readonly NodeId[]): Link[] {
  return [...inside].flatMap((id) =>
    outside.flatMap((other): Link[] => [
      [id, other],
      [other, id],
    ]),
  )
}

/** Names of the log's files, oldest first. */
function logFilesOf({ media }: RigNode): string[] {
  try {
    return media.list(LOG_DIRECTORY).filter((name) => name.endsWith('.wal'))
  } catch {
    return []
  }
}
