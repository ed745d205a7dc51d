/**
 * Tells a slow link from this node's own backlog. Heartbeats queue behind log entries, in the
 * stream, the kernel and the network, and while the queue stands, no round trip shows how much of
 * it is the link's delay. So the check lets the queue drain, as TCP BBR does: the node holds
 * its appends back until a round trip is short, or has stayed long on the empty link. They would
 * have spent most of that time in the queue, and Raft's limits on entries in flight bound them.
 */
import type { Clock } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import type { PeerLatencies } from './peer-latencies.ts'

/**
 * A node has a backlog only if it has sent entries at this rate, 12 Mbit/s, over the last
 * `RATE_SECONDS`. A link on which less causes a lasting queue is slow.
 */
const BACKLOG_BYTES_PER_SECOND = 1_500_000
const RATE_SECONDS = 10
/** Consecutive long round trips that prove a slow link. The first one drains the queue. */
const SLOW_ROUND_TRIPS = 3

export interface LinkCheckOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly latencies: Pick<PeerLatencies, 'latestOfQuorum'>
  readonly send: (to: NodeId, append: RaftEnvelope) => void
}

interface Running {
  readonly isSlow: (roundTripMs: number) => boolean
  roundTrips: number
  /** When the present round trip began. */
  sinceMs: number
}

export class LinkCheck {
  private readonly options: LinkCheckOptions
  /** The bytes of entries sent in each of the last seconds, and in this one. */
  private readonly seconds: number[] = []
  private bytes = 0
  private running: Running | undefined
  private result: 'slow' | 'backlog' | undefined
  private readonly held: (readonly [NodeId, RaftEnvelope])[] = []
  /**
   * The ticks over which the held appends leave after the check: half as many as it took. In one
   * burst they would keep the next heartbeat from the peers for as long as the whole backlog.
   */
  private releaseTicks = 0

  constructor(options: LinkCheckOptions) {
    this.options = options
  }

  /** Whether long round trips may be this node's own doing. */
  get mayHaveBacklog(): boolean {
    const bytes = this.seconds.reduce((sum, each) => sum + each, 0)
    return this.running !== undefined || bytes >= RATE_SECONDS * BACKLOG_BYTES_PER_SECOND
  }

  /** Takes an append that must wait, and sends it later. If it returns false, the caller does. */
  holds(to: NodeId, append: RaftEnvelope): boolean {
    const { entries } = append.message
    for (let i = 0; i < entries.length; i++) this.bytes += entries[i]!.data.length
    if (this.running === undefined && this.held.length === 0) return false
    this.held.push([to, append])
    return true
  }

  /** Does nothing while a check runs. */
  start(isSlow: Running['isSlow']): void {
    this.running ??= { isSlow, roundTrips: 0, sinceMs: this.options.clock.monotonicMs() }
  }

  /** Returns the result of a check that has ended since the last call. */
  everySecond(): LinkCheck['result'] {
    if (this.seconds.push(this.bytes) > RATE_SECONDS) this.seconds.shift()
    this.bytes = 0
    const { result } = this
    this.result = undefined
    return result
  }

  tick(): void {
    const { running, held } = this
    if (running !== undefined) {
      this.releaseTicks += 1 / 2
      this.judge(running)
    } else if (held.length === 0) this.releaseTicks = 0
    else {
      const count = Math.ceil(held.length / Math.max(1, this.releaseTicks--))
      for (const [to, append] of held.splice(0, count)) this.options.send(to, append)
    }
  }

  /** Without a quorum, the check ends with no result. */
  private judge(running: Running): void {
    const latest = this.options.latencies.latestOfQuorum()
    if (latest === undefined) this.end(undefined)
    else if (!running.isSlow(latest.roundTripMs)) this.end('backlog')
    else if (latest.sentMs >= running.sinceMs) {
      running.sinceMs = this.options.clock.monotonicMs()
      if (++running.roundTrips === SLOW_ROUND_TRIPS) this.end('slow')
    }
  }

  private end(result: LinkCheck['result']): void {
    this.running = undefined
    this.result = result
  }
}
