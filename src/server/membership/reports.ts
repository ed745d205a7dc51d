/**
 * Tells the placement leader once a second that this node lives, and which shards it leads
 * (docs/design/06-placement.md "Liveness and routing"). A report that gets no response does not
 * delay the next one: the timeout of a call is as long as the silence that makes a node suspect.
 */
import type { Clock, Scheduler, Timer } from '../../base/clock.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import { SuspendDetector } from '../../base/suspend-detector.ts'
import {
  RefusedByPeer,
  type HeartbeatAnswer,
  type NodeHeartbeat,
  type NodeRefusal,
  type ShardReport,
  type Transport,
} from '../../net/peer/transport.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import type { ShardLoads } from './shard-loads.ts'
import type { ShardSizes } from '../maintenance/shard-sizes.ts'

const INTERVAL_MS = 1000
/** The interval of a node that has found no placement leader, or has news that others wait for. */
const SOON_MS = 200
/**
 * A node with more replicas finds the placement leader before it reports on them. A full report for
 * every guess would take the time that elections need just then.
 */
const GUESSING_REPORTS_MAX = 256

const NO_USAGE = { usage: [], changesAt: Infinity }

export interface HeartbeatsOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly transport: Pick<Transport, 'heartbeat'>
  /** The next node to ask who leads placement; undefined = none is known. */
  readonly nextCandidate: () => NodeId | undefined
  /** The placement leader, as the placement replica of this node knows it. */
  readonly knownLeader: () => NodeId | undefined
  /** Answers a heartbeat where this node leads placement itself. */
  readonly ownAnswer: (heartbeat: NodeHeartbeat) => HeartbeatAnswer
  readonly replicas: () => Iterable<KvReplica>
  /** The replicas that may have changed since the last call. */
  readonly changedReplicas: () => Iterable<KvReplica>
  /** Cluster time in microseconds, by which values expire. */
  readonly now: () => number
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** Whether the cluster has its first shards: it waits for heartbeats until then. */
  readonly isFounded: () => boolean
  readonly sizes: Pick<ShardSizes, 'note' | 'look' | 'takeNews' | 'bytesOf' | 'middleOf'>
  readonly loads: Pick<ShardLoads, 'busy' | 'measure'>
  /** A heartbeat without its shards. */
  readonly describe: () => Omit<NodeHeartbeat, 'shards' | 'full'>
  /** The placement leader has answered, `roundTripMs` after it was asked. */
  readonly heard: (answer: HeartbeatAnswer, roundTripMs: number) => void
  /**
   * The cluster has answered: it refuses this node for this reason; undefined = it takes the node.
   */
  readonly refused: (refusal: NodeRefusal | undefined) => void
}

/** Where one report goes. */
interface Target {
  readonly target: NodeId
  /** Set if the placement replica of this node named the target. */
  readonly trusted: NodeId | undefined
  /** The target is only asked for the leader, because the presumed leader does not respond. */
  readonly isDetour: boolean
}

export class Heartbeats {
  private readonly options: HeartbeatsOptions
  private timer: Timer | undefined
  /** When the next one is due, on the monotonic clock. */
  private dueMs = 0
  /** The next one must come soon. */
  private hasNews = false
  private closed = false
  private leader: NodeId | 0 = 0
  private confirmed: NodeId | 0 = 0
  /**
   * The placement replica of this node takes that node for the leader, which did not answer as one.
   * A replica that left its group while it was cut off hears of no later leader.
   */
  private disproved: NodeId | undefined
  private full = true
  /** Numbers of the newest report that was sent, that has ended, and that a leader responded to. */
  private sent = 0
  private completed = 0
  private accepted = 0
  /** Nodes to which a report on shards is in flight. */
  private readonly inFlight = new Set<NodeId>()
  private readonly suspends: SuspendDetector
  /** The last report on each shard, as text. Only changes are sent. */
  private readonly reported = new Map<ShardId, string>()
  /** When expiring values next change the counts of a shard, which may be idle. */
  private readonly expiries = new Map<ShardId, number>()

  constructor(options: HeartbeatsOptions) {
    this.options = options
    this.suspends = new SuspendDetector(options.clock)
  }

  start(): void {
    void this.beat()
  }

  /** The node that leads placement, by what was answered last. */
  get placementLeader(): NodeId | undefined {
    return this.leader === 0 ? undefined : this.leader
  }

  /**
   * The same if that node has said so itself. Only this may be told to others: what they have from
   * each other could go in circles.
   */
  get confirmedLeader(): NodeId | undefined {
    return this.confirmed === 0 ? undefined : this.confirmed
  }

  close(): void {
    this.closed = true
    this.timer?.cancel()
  }

  /** Placement, and those who ask it, wait for what has changed here. */
  hurry(): void {
    if (this.hasNews || this.closed) return
    this.hasNews = true
    const isFar = this.dueMs > this.options.clock.monotonicMs() + SOON_MS
    if (this.timer !== undefined && isFar && this.completed === this.sent) this.wait(SOON_MS)
  }

  private wait(delayMs: number): void {
    const { clock, scheduler } = this.options
    this.timer?.cancel()
    this.dueMs = clock.monotonicMs() + delayMs
    this.timer = scheduler.after(delayMs, () => void this.beat())
  }

  private async beat(): Promise<void> {
    const { options } = this
    const number = ++this.sent
    const { target, trusted, isDetour } = this.nextTarget()
    const isGuess = trusted === undefined && this.confirmed === 0
    const holdsBack = isGuess && this.reported.size > GUESSING_REPORTS_MAX
    // Changes must arrive in order, so a report that may overtake another one carries none.
    const hasShards = !holdsBack && !isDetour && !this.inFlight.has(target)
    const heartbeat: NodeHeartbeat = {
      ...options.describe(),
      shards: hasShards ? this.changes() : [],
      full: this.full && hasShards,
    }
    void options.sizes.look()
    if (hasShards) {
      this.full = this.hasNews = false
      this.inFlight.add(target)
    }
    this.wait(INTERVAL_MS)
    const sentAtMs = this.elapsedMs()
    let answer: HeartbeatAnswer | undefined
    try {
      answer =
        target === options.self
          ? options.ownAnswer(heartbeat)
          : await options.transport.heartbeat(target, heartbeat)
    } catch (error) {
      // The reason does not name the node: every node of another cluster answers the same.
      if (error instanceof RefusedByPeer) {
        const { message: reason, isRevoked } = error
        const message = isRevoked ? reason : `another node answers: ${reason}`
        options.refused({ error: 'UNAUTHENTICATED', message })
      }
    }
    if (this.closed) return
    if (hasShards) this.inFlight.delete(target)
    if (answer?.notLeader !== false) this.full ||= hasShards
    else if (!this.inFlight.has(target)) this.full ||= answer.wantFull
    // The result of a newer report says more about the leader.
    if (number > this.completed) {
      this.completed = number
      this.noteLeader({ target, trusted, isDetour }, answer)
    }
    if (answer?.notLeader === false && number > this.accepted) {
      this.accepted = number
      options.refused(answer.refusal)
      options.heard(answer, this.elapsedMs() - sentAtMs)
    }
    const isAwaited = this.confirmed === 0 || this.full || this.hasNews || !options.isFounded()
    if (number === this.sent) this.wait(isAwaited ? SOON_MS : INTERVAL_MS)
  }

  /**
   * While reports stay without a response, every second one takes a detour to another node, which
   * may know a newer leader.
   */
  private nextTarget(): Target {
    const { knownLeader, nextCandidate, self } = this.options
    const known = knownLeader()
    if (known !== this.disproved) this.disproved = undefined
    const trusted = this.disproved === undefined ? known : undefined
    const target = trusted ?? this.placementLeader ?? nextCandidate() ?? self
    const overdue = this.sent - 1 - this.completed
    const other = overdue > 0 && overdue % 2 === 0 && this.inFlight.has(target) && nextCandidate()
    return other === false || other === undefined || other === target
      ? { target, trusted, isDetour: false }
      : { target: other, trusted: undefined, isDetour: true }
  }

  /** @param answer undefined = the call failed */
  private noteLeader(
    { target, trusted, isDetour }: Target,
    answer: HeartbeatAnswer | undefined,
  ): void {
    if (answer?.notLeader === false) {
      this.leader = this.confirmed = target
      return
    }
    if (isDetour && answer === undefined) return
    this.disproved ??= trusted
    this.leader = answer?.leader ?? 0
    this.confirmed = 0
  }

  /** A monotonic clock that includes suspends: a response may have been buffered during one. */
  private elapsedMs(): number {
    return this.options.clock.monotonicMs() + this.suspends.missedMs
  }

  /**
   * Reports on the shards that have changed, or on all. If a heartbeat fails, the next one reports
   * on all.
   */
  private changes(): ShardReport[] {
    const { replicas, replicaOf, changedReplicas, sizes, loads } = this.options
    const changed = changedReplicas()
    if (this.full) this.reported.clear()
    const grown = sizes.takeNews()
    const shards: ShardReport[] = []
    const active = new Set(this.full ? replicas() : changed)
    // Its requests may have ended.
    for (const shard of loads.busy) {
      const replica = replicaOf(shard)
      if (replica !== undefined) active.add(replica)
    }
    for (const replica of active) if (replica.serving) sizes.note(replica)
    const now = this.options.now()
    for (const replica of new Set([...active, ...grown, ...this.takeExpired(now)])) {
      const { shard, descriptor, node } = replica
      const leading = replica.serving
      const { config, range } = descriptor.epoch
      const approximateBytes = leading ? sizes.bytesOf(shard) : 0
      const byteMiddle = leading ? sizes.middleOf(shard) : 0
      const { load, loadMiddle } = loads.measure(replica)
      const { usage, changesAt } = leading ? replica.machine.liveUsage(now) : NO_USAGE
      if (changesAt < Infinity) this.expiries.set(shard, changesAt)
      const counts = usage.map(({ keyspace, keys, bytes, historyBytes }) =>
        [keyspace, keys, bytes, historyBytes].join('/'),
      )
      const size = `${approximateBytes} ${byteMiddle} ${load} ${loadMiddle}`
      const summary = `${leading} ${node.term} ${config}.${range} ${size} ${counts.join(' ')}`
      if (this.reported.get(shard) === summary) continue
      this.reported.set(shard, summary)
      shards.push({
        shard,
        leading,
        term: node.term,
        appliedIndex: replica.appliedIndex,
        approximateBytes,
        configEpoch: config,
        rangeEpoch: range,
        byteMiddle,
        load,
        loadMiddle,
        usage,
      })
    }
    return shards
  }

  private takeExpired(now: number): KvReplica[] {
    const replicas: KvReplica[] = []
    for (const [shard, at] of this.expiries) {
      if (at > now) continue
      this.expiries.delete(shard)
      const replica = this.options.replicaOf(shard)
      if (replica !== undefined) replicas.push(replica)
    }
    return replicas
  }
}
