/**
 * What the setting `rebalancePaused` stops. A running copy is cancelled rather than suspended,
 * because its leader would have to keep its Raft log for as long as the pause lasts.
 */
import { PLACEMENT_SHARD } from '../../base/ids.ts'
import { isCopying, type Operator, type OperatorReason } from '../state/operator.ts'

export const PAUSE_NOTE = 'rebalancing is paused'

/** Work that restores a shard's fault tolerance goes on. */
export function isPausable(reason: OperatorReason): boolean {
  return reason !== 'repair' && reason !== 'domains'
}

/** A move whose data has arrived finishes, and the placement group has little to copy. */
export function isStoppedByPause(operator: Operator): boolean {
  return isPausable(operator.reason) && isCopying(operator) && operator.shard !== PLACEMENT_SHARD
}
