/**
 * The health flags that peers report in their heartbeats. Each flag is a reason why a node should
 * not lead shards.
 */
import type { NodeId } from '../../../base/ids.ts'
import type { HealthFlags, Latencies } from '../../../net/peer/transport.ts'

/** The flags of a node that may lead. */
export const HEALTHY: HealthFlags = {
  stopping: false,
  diskFull: false,
  diskStalled: false,
  resting: false,
}

/**
 * What a choice of leader may overlook. An administrator may choose a distant node, and any slow
 * node is better than one that must not lead at all.
 */
export type Tolerated = 'distance' | 'slowness'

export function isHealthy(flags: HealthFlags, tolerated?: Tolerated): boolean {
  const { stopping, diskFull, diskStalled, resting, slow } = flags
  if (stopping || diskFull || diskStalled || resting) return false
  return slow === undefined || slow === tolerated || tolerated === 'slowness'
}

export function areSameFlags(a: HealthFlags, b: HealthFlags): boolean {
  return (
    a.stopping === b.stopping &&
    a.diskFull === b.diskFull &&
    a.diskStalled === b.diskStalled &&
    a.resting === b.resting &&
    a.slow === b.slow
  )
}

export class PeerHealth {
  /** The peers that have at least one flag set. */
  private readonly unhealthy = new Map<NodeId, HealthFlags>()
  private readonly withFullDisk = new Set<NodeId>()
  private hasDegraded = false

  record(peer: NodeId, reported: HealthFlags, latencies?: Latencies): void {
    if (this.unhealthy.size === 0 && isHealthy(reported)) return
    const { slow } = this.of(peer)
    // A slow peer that has restarted stays slow until it has measured itself again.
    const isUnmeasured = latencies?.[slow === 'disk' ? 'diskMicros' : 'linkMicros'] === 0
    const flags = slow !== undefined && isUnmeasured ? { slow, ...reported } : reported
    if (flags.diskFull) this.withFullDisk.add(peer)
    else this.withFullDisk.delete(peer)
    if (isHealthy(flags)) {
      this.unhealthy.delete(peer)
      return
    }
    if (!areSameFlags(this.of(peer), flags)) this.hasDegraded = true
    this.unhealthy.set(peer, flags)
  }

  /** The peer's last reported flags. A peer that has reported none counts as healthy. */
  of(peer: NodeId): HealthFlags {
    return this.unhealthy.get(peer) ?? HEALTHY
  }

  get isAnyDiskFull(): boolean {
    return this.withFullDisk.size > 0
  }

  /**
   * Whether, since the last call, a peer has become unhealthy or an unhealthy peer's flags have
   * changed.
   */
  takeDegraded(): boolean {
    const { hasDegraded } = this
    this.hasDegraded = false
    return hasDegraded
  }
}
