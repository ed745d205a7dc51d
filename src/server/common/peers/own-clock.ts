/**
 * Decides when a node that reaches no peer may use its own wall clock as cluster time
 * (cluster-clock.ts). Normally it never may, because nothing would detect a skewed clock. But
 * placement serves only once it knows the time, and only placement can remove lost nodes from the
 * clock majority. The sole voter of the placement group must therefore be able to continue alone.
 */
import type { NodeId } from '../../../base/ids.ts'
import { recoveryEpochOf } from '../../../placement/state/recovery-epoch.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'

/**
 * Returns the wait in milliseconds from the start of the process; Infinity = never.
 * @param downAfterMs the silence after which a node counts as down
 */
export function ownClockAfterMs(view: ClusterView, self: NodeId, downAfterMs: number): number {
  const voters = view.placementNodes
  if (voters.length !== 1 || voters[0] !== self) return Infinity
  // With `kvd placement-recover` an administrator has declared the other voters lost. Without it
  // this is a cluster of two, whose other node may only be slow to start.
  return recoveryEpochOf(view.placement) > 0 ? 0 : downAfterMs
}
