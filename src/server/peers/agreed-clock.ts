/**
 * The time that most nodes agree on (docs/design/05-transactions.md "Timestamps";
 * docs/decisions/0029). Every stamp, and every judgement by a wall clock, uses this time. So a node
 * whose own clock is wrong stamps like every other node, and does no harm.
 *
 * Each beat between two nodes carries the sender's wall clock, and an echo by which the receiver
 * knows how long the beat travelled, as in NTP. So a node knows how far every other wall clock is
 * off, and how large the error of that figure may be. The clocks within the bound of the middle one
 * are right, if they are a majority of *all* nodes. The own clock counts like any other.
 *
 * - The own clock is among the right ones: the node goes by it.
 * - A majority agrees on another time: the node goes by that, and its own clock is wrong by the
 *   difference.
 * - There is no majority: time goes on by the monotonic clock, from where there last was one.
 * - There never was a majority: the node takes the time of nodes that have seen one. If it hears
 *   none, it goes after a while by the least of all clocks, since a stamp that is too early does no
 *   lasting harm. A node that hears no other node does not guess: no other clock would correct it.
 *   The exception is the only voter of placement, without which lost nodes could never be removed.
 *
 * Between comparisons, time goes by the monotonic clock. A wall clock that jumps is believed only
 * when a majority shows the same time. A node that does not know the time serves no request.
 */
import type { Clock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { ClockStamp } from '../../net/peer/transport.ts'

export interface AgreedClockOptions {
  readonly clock: Clock
  readonly self: NodeId
  /** All other nodes of the cluster, also those that are down. */
  readonly others: () => Iterable<NodeId>
  /** How far two clocks may be apart: `clockMaxAheadMs`. */
  readonly boundMicros: () => number
  /**
   * How far cluster time is ahead of true time, because an administrator moved it
   * (docs/decisions/0029).
   */
  readonly shiftMicros: () => number
  /**
   * How long after its start a node that reaches no other node waits before it uses its own clock,
   * in milliseconds; Infinity = it never does.
   */
  readonly aloneAfterMs: () => number
  /** The time became known or leapt, or the own clock became wrong or right. */
  readonly changed: () => void
}

/** How a node came to know the time. Only `agreed` makes it an authority for others. */
type Standing = 'unknown' | 'guessed' | 'told' | 'agreed'

/** A wall clock: what it shows when the monotonic clock here shows 0, give or take the error. */
interface Reading {
  readonly base: number
  readonly errorMicros: number
}

interface Sample extends Reading {
  readonly atMs: number
}

interface Peer {
  sample: Sample | undefined
  /** The agreed time minus its wall clock; undefined = it does not know the time. */
  correction: number | undefined
  /** Whether it has seen a majority. */
  confirmed: boolean
  /** The `sentMicros` of its last stamp, for the echo. */
  sentMicros: number
  heardMs: number
  /** When this node sent it stamps, lately: an echo must name one of them. */
  readonly asked: number[]
}

/** The age at which a measurement ceases to count. */
const FRESH_MS = 10_000
/** The largest error of a measurement that counts. The error is half of the round trip. */
const ERROR_MICROS_MAX = 250_000
/** How long a node that starts waits for a majority before it guesses. */
const PATIENCE_MS = 3_000
/** The wall clock is read in steps of a millisecond, so smaller differences mean nothing. */
const JITTER_MICROS = 2_000
/** A change of the time that is too large for a clock that is being set right gently. */
const LEAP_MICROS = 1_000_000
/** A smaller step of the own wall clock is within the error of a measurement. */
const SUSPEND_MICROS_MIN = ERROR_MICROS_MAX
/** How many stamps a node may still answer. */
const ASKED_MAX = 16

export class AgreedClock implements Clock {
  private readonly options: AgreedClockOptions
  private readonly peers = new Map<NodeId, Peer>()
  private readonly startedMs: number
  /** The agreed time at the moment when the monotonic clock showed 0. */
  private base: number | undefined
  private standing: Standing = 'unknown'
  private ownIsWrong = false
  /** `ownBase` when it was last checked for a step. */
  private lastOwnBase = Infinity
  /** Forward steps of the own wall clock that no majority has been compared with, microseconds. */
  private uncheckedMicros = 0

  constructor(options: AgreedClockOptions) {
    this.options = options
    this.startedMs = options.clock.monotonicMs()
  }

  get known(): boolean {
    return this.base !== undefined
  }

  /** Whether a majority has agreed, now or earlier. */
  get confirmed(): boolean {
    return this.standing === 'agreed'
  }

  /** Whether the time is a guess: this node hears no node that has seen a majority. */
  get guessed(): boolean {
    return this.standing === 'guessed'
  }

  /** Whether this node's own wall clock is off by more than the bound. */
  get wrong(): boolean {
    return this.ownIsWrong
  }

  /**
   * How far cluster time may be ahead of `wallMicros` because the machine was suspended,
   * microseconds; 0 once the clocks of a majority have been measured again.
   */
  possibleLagMicros(): number {
    if (this.noteStep()) this.judge()
    return this.uncheckedMicros
  }

  monotonicMs(): number {
    return this.options.clock.monotonicMs()
  }

  /** Cluster time, microseconds; 0 while it is unknown. */
  wallMicros(): number {
    return this.base === undefined
      ? 0
      : Math.floor(this.monotonicMs() * 1000 + this.base) + this.options.shiftMicros()
  }

  /**
   * How far a node's wall clock is ahead of the agreed time, microseconds, as measured here lately;
   * undefined = unknown.
   */
  aheadOf(node: NodeId): number | undefined {
    const base = node === this.options.self ? this.ownBase() : this.freshSample(node)?.base
    return base === undefined || this.base === undefined ? undefined : Math.round(base - this.base)
  }

  /** Whether a node's wall clock is off by more than the bound, as far as is known. */
  isWrong(node: NodeId): boolean {
    if (node === this.options.self) return this.wrong
    const sample = this.freshSample(node)
    if (sample === undefined || this.base === undefined) return false
    return Math.abs(sample.base - this.base) - sample.errorMicros > this.options.boundMicros()
  }

  /** Nodes whose wall clocks are wrong, this one included. */
  wrongNodes(): ReadonlySet<NodeId> {
    const { self, others } = this.options
    return new Set([self, ...others()].filter((node) => this.isWrong(node)))
  }

  /** The stamp that goes with a beat to this node. */
  stampFor(node: NodeId): ClockStamp {
    const { clock } = this.options
    const nowMs = clock.monotonicMs()
    const wallMicros = clock.wallMicros()
    const sentMicros = Math.floor(nowMs * 1000) + 1
    const peer = this.peer(node)
    if (peer.asked.push(sentMicros) > ASKED_MAX) peer.asked.shift()
    return {
      wallMicros,
      agreedMicros: this.base === undefined ? 0 : Math.floor(nowMs * 1000 + this.base),
      confirmed: this.confirmed,
      sentMicros,
      echoMicros: peer.sentMicros,
      heldMicros: Math.floor((nowMs - peer.heardMs) * 1000),
    }
  }

  /** A beat brought this stamp. */
  heard(node: NodeId, stamp: ClockStamp): void {
    this.noteStep()
    const nowMs = this.monotonicMs()
    const nowMicros = nowMs * 1000
    const peer = this.peer(node)
    peer.sentMicros = stamp.sentMicros
    peer.heardMs = nowMs
    peer.correction = stamp.agreedMicros === 0 ? undefined : stamp.agreedMicros - stamp.wallMicros
    peer.confirmed = stamp.confirmed
    // An echo of another process, or of an old stamp, measures nothing.
    if (!peer.asked.includes(stamp.echoMicros)) return
    const roundTrip = Math.max(0, nowMicros - stamp.echoMicros - stamp.heldMicros)
    const errorMicros = roundTrip / 2
    if (errorMicros > ERROR_MICROS_MAX) return
    peer.sample = { base: stamp.wallMicros + errorMicros - nowMicros, errorMicros, atMs: nowMs }
    if (this.uncheckedMicros > 0) this.judge()
  }

  /** Compares the clocks. Call some times a second. */
  judge(): void {
    this.noteStep()
    const { known, wrong, base: before } = this
    const own = this.ownBase()
    this.decide(own)
    const { base } = this
    if (base !== undefined) {
      const bound = this.options.boundMicros()
      // A clock that was wrong is right again when it is well within the bound.
      this.ownIsWrong = Math.abs(own - base) > (wrong ? bound / 2 : bound)
    }
    const isLeap = Math.abs((base ?? 0) - (before ?? 0)) > LEAP_MICROS
    if (this.known !== known || this.wrong !== wrong || isLeap) this.options.changed()
  }

  /**
   * Returns whether the own wall clock has stepped forward. If the machine was suspended, all
   * samples are behind by that step, and so are responses to earlier stamps: they are discarded.
   */
  private noteStep(): boolean {
    const own = this.ownBase()
    const stepMicros = own - this.lastOwnBase
    this.lastOwnBase = own
    if (stepMicros <= SUSPEND_MICROS_MIN) return false
    this.uncheckedMicros += stepMicros
    for (const peer of this.peers.values()) {
      peer.sample = undefined
      peer.asked.length = 0
    }
    return true
  }

  private decide(own: number): void {
    const samples: Reading[] = [{ base: own, errorMicros: 0 }]
    const told: Reading[] = []
    let nodes = 1
    for (const node of this.options.others()) {
      nodes++
      const sample = this.freshSample(node)
      if (sample === undefined) continue
      samples.push(sample)
      const { correction, confirmed } = this.peers.get(node)!
      if (confirmed && correction !== undefined) {
        told.push({ ...sample, base: sample.base + correction })
      }
    }
    if (samples.length * 2 > nodes) this.uncheckedMicros = 0
    const agreeing = majorityOf(samples, nodes, this.options.boundMicros())
    if (agreeing !== undefined) {
      const middle = middleOf(agreeing)
      this.follow(this.isRight(own, middle) ? own : middle.base, 'agreed')
    } else if (!this.confirmed) this.guess(samples, told)
  }

  /**
   * Whether the own clock agrees with the others. One that was wrong must be well within the bound.
   */
  private isRight(own: number, { base, errorMicros }: Reading): boolean {
    const bound = this.options.boundMicros()
    return Math.abs(own - base) - errorMicros <= (this.wrong ? bound / 2 : bound)
  }

  /** This node has never seen a majority. */
  private guess(samples: readonly Reading[], told: readonly Reading[]): void {
    const patienceMs = Math.max(PATIENCE_MS, samples.length > 1 ? 0 : this.options.aloneAfterMs())
    if (told.length > 0) this.follow(middleOf(told).base, 'told')
    else if (this.standing === 'told') return
    else if (this.monotonicMs() - this.startedMs >= patienceMs) {
      // A guess stays when the node with the least clock falls silent.
      const least = Math.min(...samples.map(({ base }) => base))
      this.follow(Math.min(least, this.base ?? Infinity), 'guessed')
    }
  }

  private follow(base: number, standing: Standing): void {
    this.standing = standing
    if (this.base === undefined || Math.abs(this.base - base) > JITTER_MICROS) this.base = base
  }

  private ownBase(): number {
    const { clock } = this.options
    return clock.wallMicros() - clock.monotonicMs() * 1000
  }

  private freshSample(node: NodeId): Sample | undefined {
    const sample = this.peers.get(node)?.sample
    if (sample === undefined || this.monotonicMs() - sample.atMs > FRESH_MS) return undefined
    return sample
  }

  private peer(node: NodeId): Peer {
    let peer = this.peers.get(node)
    if (peer === undefined) {
      const unheard = { sample: undefined, correction: undefined, confirmed: false }
      this.peers.set(node, (peer = { ...unheard, sentMicros: 0, heardMs: 0, asked: [] }))
    }
    return peer
  }
}

/** The clocks that agree, if they are more than half of all nodes. */
function majorityOf(
  readings: readonly Reading[],
  nodes: number,
  boundMicros: number,
): Reading[] | undefined {
  // If there is a majority that agrees, the middle one of all clocks belongs to it.
  const middle = middleOf(readings).base
  const agreeing = readings.filter(
    ({ base, errorMicros }) => Math.abs(base - middle) - errorMicros <= boundMicros,
  )
  return agreeing.length * 2 > nodes ? agreeing : undefined
}

/** The middle reading; of two in the middle the lesser one. */
function middleOf(readings: readonly Reading[]): Reading {
  return [...readings].sort((a, b) => a.base - b.base)[(readings.length - 1) >> 1]!
}
