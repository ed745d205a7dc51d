/**
 * Decides how often this node sends a heartbeat to each peer. An _active_ peer gets one every
 * interval. An _idle_ peer gets them less often, so that an idle cluster costs little and a node
 * with a thousand peers does not spend all its time on heartbeats. A peer is active if
 *
 * - it has a replica of a shard that is awake on this node;
 * - a local request has waited too long for it, so that its failure must be detected quickly; or
 * - it monitors this node, for one of these two reasons.
 *
 * In the first two cases this node _monitors_ the peer: it asks for a heartbeat every interval.
 * Each heartbeat states when the next one is due (`pause`), and whether the sender monitors the
 * receiver (`close`).
 *
 * A _neighbor_ shares a replica set with this node. Its hibernating shards fail over only when it
 * misses this node's heartbeats, so the idle period of neighbors depends on their number alone.
 */
import type { NodeId } from '../../../base/ids.ts'

/** Maximum number of heartbeats to idle peers per interval. */
const IDLE_HEARTBEATS_MAX = 32
/** Minimum number of intervals between heartbeats to an idle peer. */
export const IDLE_PERIOD_MIN = 3
/** Number of intervals for which a peer is monitored after a request has waited for it. */
const MONITOR_INTERVALS = 10
/** Number of intervals between searches for the neighbors, which visit every replica. */
const NEIGHBORS_INTERVALS = 10
/**
 * Number of intervals for which a peer's monitoring flag stays valid, in case a heartbeat is lost.
 */
const MONITORED_BY_INTERVALS = 3

export class HeartbeatSchedule {
  private interval = 0
  private idlePeriod = IDLE_PERIOD_MIN
  private awake: ReadonlySet<NodeId> = new Set()
  /** Updated only in a cluster so large that their period can be shorter than the idle one. */
  private neighbors: ReadonlySet<NodeId> = new Set()
  /** For peers that were told a period below the idle one: the interval in which it ends. */
  private readonly promised = new Map<NodeId, number>()
  private areAllIdle = false
  /** For each peer that a request has waited for, the last interval in which it is monitored. */
  private readonly monitoredUntil = new Map<NodeId, number>()
  /** For each peer that monitors this node, the last interval in which that applies. */
  private readonly monitoredByUntil = new Map<NodeId, number>()

  /** @param awake the nodes with a replica of a shard that is awake on this node */
  beginInterval(
    peers: number,
    awake: ReadonlySet<NodeId>,
    neighbors: () => ReadonlySet<NodeId>,
  ): void {
    this.interval++
    this.idlePeriod = idlePeriodOf(peers)
    if (this.idlePeriod > IDLE_PERIOD_MIN && this.interval % NEIGHBORS_INTERVALS === 0)
      this.neighbors = neighbors()
    this.awake = awake
    for (const deadlines of [this.monitoredUntil, this.monitoredByUntil]) {
      for (const [peer, until] of deadlines) if (until < this.interval) deadlines.delete(peer)
    }
    this.areAllIdle = awake.size + this.monitoredUntil.size + this.monitoredByUntil.size === 0
  }

  /** Monitors the peer for a while, because a request is waiting for it. */
  monitor(peer: NodeId): void {
    this.monitoredUntil.set(peer, this.interval + MONITOR_INTERVALS)
    this.areAllIdle = false
  }

  /** Records whether the peer monitors this node. */
  setMonitoredBy(peer: NodeId, isMonitoring: boolean): void {
    if (isMonitoring) {
      this.monitoredByUntil.set(peer, this.interval + MONITORED_BY_INTERVALS)
      this.areAllIdle = false
    } else this.monitoredByUntil.delete(peer)
  }

  /**
   * Whether idle peers get their heartbeat in this interval, if the period is `IDLE_PERIOD_MIN`.
   */
  get isIdleInterval(): boolean {
    return this.interval % IDLE_PERIOD_MIN === 0
  }

  /** Number of intervals until `isIdleInterval` is next true; at least 1. */
  get intervalsToIdle(): number {
    return IDLE_PERIOD_MIN - (this.interval % IDLE_PERIOD_MIN)
  }

  /** Skips ahead, so that `isIdleInterval` is true in the next interval. */
  skipToIdleInterval(): void {
    this.interval += this.intervalsToIdle - 1
  }

  /** Whether all peers are idle and get their heartbeats in the same interval. */
  get isIdle(): boolean {
    return this.areAllIdle && this.idlePeriod === IDLE_PERIOD_MIN
  }

  /** Whether this node monitors the peer. */
  isMonitored(peer: NodeId): boolean {
    return this.awake.has(peer) || this.monitoredUntil.has(peer)
  }

  /** Number of intervals between heartbeats to the peer. */
  periodOf(peer: NodeId): number {
    if (this.isMonitored(peer) || this.monitoredByUntil.has(peer)) return 1
    if (!this.neighbors.has(peer)) return this.idlePeriod
    return Math.min(this.idlePeriod, idlePeriodOf(this.neighbors.size))
  }

  /**
   * Whether the peer gets a heartbeat in this interval. Call once per interval. A peer expects the
   * period that the last heartbeat stated, so one whose period has just grown gets one more.
   */
  takeDue(peer: NodeId): boolean {
    const period = this.periodOf(peer)
    const isExpected = (this.promised.get(peer) ?? Infinity) <= this.interval
    // With many peers, the heartbeats are staggered by node id.
    const isTurn =
      period === IDLE_PERIOD_MIN ? this.isIdleInterval : (peer + this.interval) % period === 0
    if (!isExpected && !isTurn) return false
    if (period < this.idlePeriod) this.promised.set(peer, this.interval + period)
    else this.promised.delete(peer)
    return true
  }
}

function idlePeriodOf(peers: number): number {
  return Math.max(IDLE_PERIOD_MIN, Math.ceil(peers / IDLE_HEARTBEATS_MAX))
}
