/**
 * Keeps this node's cluster state up to date. A node with an up-to-date placement replica is its
 * own source. Every other node watches a member of the placement group, and fails over to the next
 * member when its source becomes unreachable, leaves the group, or lags behind the leader.
 */
import type { Clock, Scheduler, Timer } from '../../../base/clock.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { MapUpdate, Transport } from '../../../net/peer/transport.ts'
import { decodeDelta } from '../../../placement/map/delta-codec.ts'
import type { ClusterState } from './cluster-state.ts'
import type { LeaderHint } from './leader-table.ts'

const REDIAL_MS = 200
/** A source is abandoned if it has not delivered the leader's version within this time. */
const LAG_TIMEOUT_MS = 5_000

export interface MapFeedOptions {
  readonly cluster: ClusterState
  readonly transport: Pick<Transport, 'watchMap'>
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly scheduler: Scheduler
  /** The next node to watch; undefined if none is known. */
  readonly nextSource: () => NodeId | undefined
  /** Whether the node belongs to the placement group. */
  readonly isMember: (node: NodeId) => boolean
  /** Whether this node's placement replica is at least as up to date as its view. */
  readonly isOwnSource: () => boolean
  readonly onLeaderHints: (hints: readonly LeaderHint[]) => void
}

export class MapFeed {
  private readonly options: MapFeedOptions
  /** Aborts the current watch, including its retries with other sources. */
  private following: AbortController | undefined
  private timer: Timer | undefined
  private closed = false
  /** A version that the leader has had since `sinceMs` and that has not arrived here yet. */
  private missing: { readonly version: number; readonly sinceMs: number } | undefined
  /** Whether the source, possibly this node's own replica, lags behind the leader. */
  private isSourceLagging = false

  constructor(options: MapFeedOptions) {
    this.options = options
  }

  close(): void {
    this.closed = true
    this.stop()
  }

  /** Call at startup, and then once a second. */
  tick(): void {
    const { cluster, clock, isOwnSource } = this.options
    const { missing } = this
    if (missing !== undefined && cluster.view.version < missing.version) {
      if (clock.monotonicMs() - missing.sinceMs >= LAG_TIMEOUT_MS) {
        this.isSourceLagging = true
        this.missing = undefined
        this.stop()
      }
    }
    if (isOwnSource() && !this.isSourceLagging) this.stop()
    else this.follow()
  }

  /** Records the placement leader's map version, to detect a lagging source. */
  observeLeaderVersion(version: number): void {
    const { cluster, clock } = this.options
    const own = cluster.view.version
    if (own >= version) this.isSourceLagging = false
    if (own >= (this.missing?.version ?? 0)) this.missing = undefined
    if (own < version) this.missing ??= { version, sinceMs: clock.monotonicMs() }
  }

  private follow(): void {
    if (this.closed || this.following !== undefined) return
    this.following = new AbortController()
    void this.watch(this.following.signal)
  }

  private stop(): void {
    this.following?.abort()
    this.following = undefined
    this.timer?.cancel()
  }

  private async watch(cancelled: AbortSignal): Promise<void> {
    const { transport, nextSource, cluster } = this.options
    const source = nextSource()
    try {
      if (source === undefined) throw new Error('no node with a placement replica is known')
      const onUpdate = (update: MapUpdate): void => this.onUpdate(source, update, cancelled)
      await transport.watchMap(source, cluster.view.version, onUpdate, cancelled)
    } catch {
      // Retry with the next source.
    }
    if (!cancelled.aborted) this.retryWatch(cancelled)
  }

  private retryWatch(cancelled: AbortSignal): void {
    this.timer = this.options.scheduler.after(REDIAL_MS, () => void this.watch(cancelled))
  }

  private onUpdate(source: NodeId, update: MapUpdate, cancelled: AbortSignal): void {
    if (cancelled.aborted) return
    const { cluster, isMember, onLeaderHints } = this.options
    applyUpdate(cluster, update)
    if (update.leaders.length > 0) onLeaderHints(update.leaders)
    if (cluster.view.version === 0 || isMember(source)) return
    // The source has left the placement group. Its map names the current members.
    this.stop()
    this.following = new AbortController()
    this.retryWatch(this.following.signal)
  }
}

/** Returns whether the update has advanced the map. */
export function applyUpdate(cluster: ClusterState, update: MapUpdate): boolean {
  if (update.delta.length === 0 || update.version <= cluster.view.version) return false
  return cluster.apply(decodeDelta(update.delta))
}
