/**
 * Cluster time: the wall clock time that a majority of nodes agrees on. All timestamps and all wall
 * clock decisions use it, so a node with a skewed clock assigns the same timestamps as the others
 * and does no harm.
 *
 * Each peer heartbeat carries a clock sample: the sender's wall clock, and an echo from which the
 * receiver computes the round trip, as in NTP. A node thus knows each peer's clock offset, with an
 * error bound. A majority agrees with a time if the clocks of more than half of *all* nodes are
 * within the maximum offset of it. The local clock counts like any other. Any two majorities share
 * a clock, which bounds the skew between nodes even if they reach different peers
 * (base/clock-skew.ts).
 *
 * - If a majority agrees with the local clock, the node uses it.
 * - Otherwise, if a majority agrees with the median clock, the node uses that. Its own clock counts
 *   as skewed if it is further from that time than the maximum offset.
 * - If the majority is lost, time advances by the monotonic clock from the last agreement.
 * - If the node has never seen a majority, it adopts the time of peers that have. Without such
 *   peers it eventually uses the earliest of all clocks, because a timestamp that is too early does
 *   no lasting harm. A node that reaches no peer does not guess, since nothing would correct it;
 *   own-clock.ts describes the one exception.
 *
 * Between comparisons, time advances by the monotonic clock. A jump of the wall clock is accepted
 * only when a majority shows the same time. A node serves no request until it knows cluster time.
 */
import type { Clock } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { ClockSample } from '../../../net/peer/transport.ts'

export interface ClusterClockOptions {
  readonly clock: Clock
  readonly self: NodeId
  /** All other nodes of the cluster, including those that are down. */
  readonly others: () => Iterable<NodeId>
  /** The maximum offset of a correct clock from a majority: the `clockMaxAheadMs` setting. */
  readonly maxOffsetMicros: () => number
  /** How far an administrator has moved cluster time ahead of real time. */
  readonly shiftMicros: () => number
  /**
   * How long after its start a node that reaches no other node waits before it uses its own clock,
   * in milliseconds; Infinity = it never does.
   */
  readonly ownClockAfterMs: () => number
  /**
   * Called when cluster time becomes known or jumps, or the local clock becomes skewed or correct.
   */
  readonly changed: () => void
}

/**
 * The source of this node's cluster time: a guess, a peer that has seen a majority (`adopted`), or
 * a majority (`agreed`). Peers adopt only an `agreed` time.
 */
type SyncState = 'unknown' | 'guessed' | 'adopted' | 'agreed'

/**
 * A wall clock, as its value in microseconds when the local monotonic clock is 0, with an error
 * bound.
 */
interface Reading {
  readonly base: number
  readonly errorMicros: number
}

interface Measurement extends Reading {
  readonly atMs: number
}

interface Peer {
  measurement: Measurement | undefined
  /** The peer's cluster time minus its wall clock; undefined if it does not know cluster time. */
  correction: number | undefined
  /** Whether the peer has seen a majority. */
  confirmed: boolean
  /** The `sentMicros` of the peer's last sample, to be echoed. */
  sentMicros: number
  receivedMs: number
  /** The `sentMicros` of the recent samples sent to the peer. A valid echo matches one of them. */
  readonly recentSentMicros: number[]
}

/** Age at which a measurement expires. */
const FRESH_MS = 10_000
/** Measurements with a larger error are discarded. The error is half of the round trip. */
const ERROR_MICROS_MAX = 250_000
/** How long a starting node waits for a majority before it guesses. */
const MAJORITY_WAIT_MS = 3_000
/** The wall clock has millisecond resolution, so smaller differences are ignored. */
const JITTER_MICROS = 2_000
/** A larger change of cluster time counts as a jump, not as gradual slewing. */
const JUMP_MICROS = 1_000_000
/**
 * Smaller steps of the local wall clock are within the measurement error, and do not suggest a
 * suspend.
 */
const SUSPEND_MICROS_MIN = ERROR_MICROS_MAX
/** Number of recent samples per peer whose echo is accepted. */
const RECENT_SAMPLES_MAX = 16

export class ClusterClock implements Clock {
  private readonly options: ClusterClockOptions
  private readonly peers = new Map<NodeId, Peer>()
  private readonly startedMs: number
  /** Cluster time, without the shift, when the monotonic clock was 0. */
  private base: number | undefined
  private syncState: SyncState = 'unknown'
  private isLocalSkewed = false
  /** The value of `localBase` at the last check for a clock step. */
  private lastLocalBase = Infinity
  /**
   * Total forward steps of the local wall clock not yet compared with a majority, in microseconds.
   */
  private uncheckedMicros = 0
  /** How far cluster time on any peer is ahead of this node's, in microseconds. */
  private peerLeadMicros = 0

  constructor(options: ClusterClockOptions) {
    this.options = options
    this.startedMs = options.clock.monotonicMs()
  }

  get known(): boolean {
    return this.base !== undefined
  }

  /** Whether a majority has agreed on the time at some point since the process started. */
  get confirmed(): boolean {
    return this.syncState === 'agreed'
  }

  /** Whether the time is a guess, because this node reaches no peer that has seen a majority. */
  get guessed(): boolean {
    return this.syncState === 'guessed'
  }

  /** Whether the local wall clock is off by more than the maximum offset. */
  get isSkewed(): boolean {
    return this.isLocalSkewed
  }

  /**
   * How far cluster time may be ahead of `wallMicros` because the machine was suspended, in
   * microseconds; 0 once the clocks of a majority have been measured again.
   */
  possibleLagMicros(): number {
    if (this.detectStep()) this.update()
    return this.uncheckedMicros
  }

  monotonicMs(): number {
    return this.options.clock.monotonicMs()
  }

  /** Cluster time in Unix microseconds; 0 while it is unknown. */
  wallMicros(): number {
    return this.base === undefined
      ? 0
      : Math.floor(this.monotonicMs() * 1000 + this.base) + this.options.shiftMicros()
  }

  /** Like `wallMicros`, on the node whose time is furthest ahead. */
  latestMicros(): number {
    return this.wallMicros() + this.peerLeadMicros
  }

  /**
   * How far a node's wall clock is ahead of cluster time, in microseconds; undefined without a
   * recent measurement.
   */
  aheadOf(node: NodeId): number | undefined {
    const base = node === this.options.self ? this.localBase() : this.freshMeasurement(node)?.base
    return base === undefined || this.base === undefined ? undefined : Math.round(base - this.base)
  }

  /** Whether a node's wall clock is known to be off by more than the maximum offset. */
  isNodeSkewed(node: NodeId): boolean {
    if (node === this.options.self) return this.isSkewed
    const measurement = this.freshMeasurement(node)
    if (measurement === undefined || this.base === undefined) return false
    return (
      Math.abs(measurement.base - this.base) - measurement.errorMicros >
      this.options.maxOffsetMicros()
    )
  }

  /** The nodes with a skewed wall clock, which may include this one. */
  skewedNodes(): ReadonlySet<NodeId> {
    const { self, others } = this.options
    return new Set([self, ...others()].filter((node) => this.isNodeSkewed(node)))
  }

  /** The clock sample to attach to the next heartbeat to `node`. */
  sampleFor(node: NodeId): ClockSample {
    const { clock } = this.options
    const nowMs = clock.monotonicMs()
    const wallMicros = clock.wallMicros()
    const sentMicros = Math.floor(nowMs * 1000) + 1
    const peer = this.peer(node)
    if (peer.recentSentMicros.push(sentMicros) > RECENT_SAMPLES_MAX) peer.recentSentMicros.shift()
    return {
      wallMicros,
      agreedMicros: this.base === undefined ? 0 : Math.floor(nowMs * 1000 + this.base),
      confirmed: this.confirmed,
      sentMicros,
      echoMicros: peer.sentMicros,
      heldMicros: Math.floor((nowMs - peer.receivedMs) * 1000),
    }
  }

  /** Records the clock sample of a peer heartbeat. */
  receiveSample(node: NodeId, sample: ClockSample): void {
    this.detectStep()
    const nowMs = this.monotonicMs()
    const nowMicros = nowMs * 1000
    const peer = this.peer(node)
    peer.sentMicros = sample.sentMicros
    peer.receivedMs = nowMs
    peer.correction =
      sample.agreedMicros === 0 ? undefined : sample.agreedMicros - sample.wallMicros
    peer.confirmed = sample.confirmed
    // An echo of an old sample, or of one from an earlier process run, gives no round trip.
    if (!peer.recentSentMicros.includes(sample.echoMicros)) return
    const roundTrip = Math.max(0, nowMicros - sample.echoMicros - sample.heldMicros)
    const errorMicros = roundTrip / 2
    if (errorMicros > ERROR_MICROS_MAX) return
    peer.measurement = {
      base: sample.wallMicros + errorMicros - nowMicros,
      errorMicros,
      atMs: nowMs,
    }
    if (this.uncheckedMicros > 0) this.update()
  }

  /** Compares the clocks and updates cluster time. Call a few times a second. */
  update(): void {
    this.detectStep()
    const { known, isSkewed, base: before } = this
    const local = this.localBase()
    this.decide(local)
    const { base } = this
    if (base !== undefined) {
      const maxOffset = this.options.maxOffsetMicros()
      // Hysteresis: a skewed clock counts as correct again only within half of the maximum offset.
      this.isLocalSkewed = Math.abs(local - base) > (isSkewed ? maxOffset / 2 : maxOffset)
    }
    const isJump = Math.abs((base ?? 0) - (before ?? 0)) > JUMP_MICROS
    if (this.known !== known || this.isSkewed !== isSkewed || isJump) this.options.changed()
  }

  /**
   * Returns whether the local wall clock has stepped forward. After a suspend, all measurements and
   * the echoes of earlier samples would be off by that step, so they are discarded.
   */
  private detectStep(): boolean {
    const local = this.localBase()
    const stepMicros = local - this.lastLocalBase
    this.lastLocalBase = local
    if (stepMicros <= SUSPEND_MICROS_MIN) return false
    this.uncheckedMicros += stepMicros
    for (const peer of this.peers.values()) {
      peer.measurement = undefined
      peer.recentSentMicros.length = 0
    }
    return true
  }

  private decide(local: number): void {
    const samples: Reading[] = [{ base: local, errorMicros: 0 }]
    const peerTimes: Reading[] = []
    let nodes = 1
    for (const node of this.options.others()) {
      nodes++
      const measurement = this.freshMeasurement(node)
      if (measurement === undefined) continue
      samples.push(measurement)
      const { correction, confirmed } = this.peers.get(node)!
      if (confirmed && correction !== undefined) {
        peerTimes.push({
          base: measurement.base + correction,
          errorMicros: measurement.errorMicros,
        })
      }
    }
    if (samples.length * 2 > nodes) this.uncheckedMicros = 0
    const maxOffset = this.options.maxOffsetMicros()
    // The same hysteresis as in `update`.
    const localOffset = this.isSkewed ? maxOffset / 2 : maxOffset
    if (majorityAgrees(samples, nodes, local, localOffset)) this.adopt(local, 'agreed')
    else {
      const median = medianOf(samples).base
      // Being close to the median is not enough: while samples are missing, it may be wrong.
      if (majorityAgrees(samples, nodes, median, maxOffset)) this.adopt(median, 'agreed')
      else if (!this.confirmed) this.guess(samples, peerTimes)
    }
    const own = this.base ?? Infinity
    this.peerLeadMicros = peerTimes.reduce((most, { base }) => Math.max(most, base - own), 0)
  }

  /** Chooses a time for a node that has never seen a majority. */
  private guess(samples: readonly Reading[], peerTimes: readonly Reading[]): void {
    const waitMs = Math.max(
      MAJORITY_WAIT_MS,
      samples.length > 1 ? 0 : this.options.ownClockAfterMs(),
    )
    if (peerTimes.length > 0) this.adopt(medianOf(peerTimes).base, 'adopted')
    else if (this.syncState === 'adopted') return
    else if (this.monotonicMs() - this.startedMs >= waitMs) {
      // The guess does not move forward when the node with the earliest clock goes down.
      const least = Math.min(...samples.map(({ base }) => base))
      this.adopt(Math.min(least, this.base ?? Infinity), 'guessed')
    }
  }

  private adopt(base: number, syncState: SyncState): void {
    this.syncState = syncState
    if (this.base === undefined || Math.abs(this.base - base) > JITTER_MICROS) this.base = base
  }

  private localBase(): number {
    const { clock } = this.options
    return clock.wallMicros() - clock.monotonicMs() * 1000
  }

  private freshMeasurement(node: NodeId): Measurement | undefined {
    const measurement = this.peers.get(node)?.measurement
    if (measurement === undefined || this.monotonicMs() - measurement.atMs > FRESH_MS)
      return undefined
    return measurement
  }

  private peer(node: NodeId): Peer {
    let peer = this.peers.get(node)
    if (peer === undefined) {
      const initial = { measurement: undefined, correction: undefined, confirmed: false }
      this.peers.set(
        node,
        (peer = { ...initial, sentMicros: 0, receivedMs: 0, recentSentMicros: [] }),
      )
    }
    return peer
  }
}

/** Whether the clocks of more than half of all nodes are within the offset of `candidate`. */
function majorityAgrees(
  readings: readonly Reading[],
  nodes: number,
  candidate: number,
  maxOffsetMicros: number,
): boolean {
  const agreeing = readings.filter(
    ({ base, errorMicros }) => Math.abs(base - candidate) - errorMicros <= maxOffsetMicros,
  )
  return agreeing.length * 2 > nodes
}

/** The median reading; the lower one if the count is even. */
function medianOf(readings: readonly Reading[]): Reading {
  return [...readings].sort((a, b) => a.base - b.base)[(readings.length - 1) >> 1]!
}
