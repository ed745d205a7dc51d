/**
 * When a node that reaches no other node may use its own wall clock (agreed-clock.ts). Usually it
 * may not, because nothing would detect a wrong clock. But placement serves only when it knows the
 * time, and only placement can remove lost nodes from the clock majority. So its only voter must
 * be able to go on alone.
 */
import type { NodeId } from '../../base/ids.ts'
import { eraOf } from '../../placement/era.ts'
import type { ClusterView } from '../../placement/view.ts'

/**
 * Milliseconds after the start of the process; Infinity = never.
 * @param downAfterMs silence after which a node counts as lost
 */
export function ownClockAfterMs(view: ClusterView, self: NodeId, downAfterMs: number): number {
  const voters = view.placementNodes
  if (voters.length !== 1 || voters[0] !== self) return Infinity
  // With `kvd placement-recover` an administrator has declared the other voters lost. Without it
  // this is a cluster of two, whose other node may only be slow to start.
  return eraOf(view.placement) > 0 ? 0 : downAfterMs
}
