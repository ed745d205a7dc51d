/**
 * The health flags that peers report in their heartbeats. Each flag is a reason why a node should
 * not lead shards.
 */
import type { NodeId } from '../../../base/ids.ts'
import type { HealthFlags } from '../../../net/peer/transport.ts'

/** The flags of a node that may lead. */
export const HEALTHY: HealthFlags = {
  stopping: false,
  diskFull: false,
  diskStalled: false,
  resting: false,
}

export function isHealthy({ stopping, diskFull, diskStalled, resting }: HealthFlags): boolean {
  return !stopping && !diskFull && !diskStalled && !resting
}

export function areSameFlags(a: HealthFlags, b: HealthFlags): boolean {
  return (
    a.stopping === b.stopping &&
    a.diskFull === b.diskFull &&
    a.diskStalled === b.diskStalled &&
    a.resting === b.resting
  )
}

export class PeerHealth {
  /** The peers that have at least one flag set. */
  private readonly unhealthy = new Map<NodeId, HealthFlags>()
  private hasDegraded = false

  record(peer: NodeId, flags: HealthFlags): void {
    if (isHealthy(flags)) {
      if (this.unhealthy.size > 0) this.unhealthy.delete(peer)
      return
    }
    if (!areSameFlags(this.of(peer), flags)) this.hasDegraded = true
    this.unhealthy.set(peer, flags)
  }

  /** The peer's last reported flags. A peer that has reported none counts as healthy. */
  of(peer: NodeId): HealthFlags {
    return this.unhealthy.get(peer) ?? HEALTHY
  }

  /** Whether no peer has a flag set. */
  get areAllHealthy(): boolean {
    return this.unhealthy.size === 0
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
