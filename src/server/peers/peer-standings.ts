/**
 * The health flags that peers report in their heartbeats. Each flag is a reason why a node should
 * not lead shards.
 */
import type { NodeId } from '../../base/ids.ts'
import type { HealthFlags } from '../../net/peer/transport.ts'

/** The flags of a node that may lead. */
export const WELL: HealthFlags = {
  stopping: false,
  diskFull: false,
  diskStalled: false,
  resting: false,
}

export function isWell({ stopping, diskFull, diskStalled, resting }: HealthFlags): boolean {
  return !stopping && !diskFull && !diskStalled && !resting
}

export function isSameStanding(a: HealthFlags, b: HealthFlags): boolean {
  return (
    a.stopping === b.stopping &&
    a.diskFull === b.diskFull &&
    a.diskStalled === b.diskStalled &&
    a.resting === b.resting
  )
}

export class PeerStandings {
  /** The peers that have at least one flag set. */
  private readonly unwell = new Map<NodeId, HealthFlags>()
  private worse = false

  heard(peer: NodeId, standing: HealthFlags): void {
    if (isWell(standing)) {
      if (this.unwell.size > 0) this.unwell.delete(peer)
      return
    }
    if (!isSameStanding(this.of(peer), standing)) this.worse = true
    this.unwell.set(peer, standing)
  }

  /** The peer's last reported flags. A peer that has reported none counts as healthy. */
  of(peer: NodeId): HealthFlags {
    return this.unwell.get(peer) ?? WELL
  }

  /** Whether no peer has a flag set. */
  get areAllWell(): boolean {
    return this.unwell.size === 0
  }

  /**
   * Whether, since the last call, a peer has become unhealthy or an unhealthy peer's flags have
   * changed.
   */
  takeWorse(): boolean {
    const { worse } = this
    this.worse = false
    return worse
  }
}
