/** What the other nodes say of themselves in their beats: why they should not lead. */
import type { NodeId } from '../../base/ids.ts'
import type { Standing } from '../../net/peer/transport.ts'

/** Of a node that may lead. */
export const WELL: Standing = {
  stopping: false,
  diskFull: false,
  diskStalled: false,
  resting: false,
}

export function isWell({ stopping, diskFull, diskStalled, resting }: Standing): boolean {
  return !stopping && !diskFull && !diskStalled && !resting
}

export function isSameStanding(a: Standing, b: Standing): boolean {
  return (
    a.stopping === b.stopping &&
    a.diskFull === b.diskFull &&
    a.diskStalled === b.diskStalled &&
    a.resting === b.resting
  )
}

export class PeerStandings {
  /** Nodes that are not well. */
  private readonly unwell = new Map<NodeId, Standing>()
  private worse = false

  heard(peer: NodeId, standing: Standing): void {
    if (isWell(standing)) {
      if (this.unwell.size > 0) this.unwell.delete(peer)
      return
    }
    if (!isSameStanding(this.of(peer), standing)) this.worse = true
    this.unwell.set(peer, standing)
  }

  /** As last heard; well before anything was heard. */
  of(peer: NodeId): Standing {
    return this.unwell.get(peer) ?? WELL
  }

  /** Every node that was heard is well. */
  get areAllWell(): boolean {
    return this.unwell.size === 0
  }

  /** Whether a node has another trouble since the last call. */
  takeWorse(): boolean {
    const { worse } = this
    this.worse = false
    return worse
  }
}
