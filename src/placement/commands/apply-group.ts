/**
 * Applies `settle-placement`, which finalizes a membership change of the placement group. As in any
 * other shard, a finalized membership means that no earlier one can take effect again.
 */
import { isJointMembership, finalizedDescriptor } from '../../shard/descriptor.ts'
import type { Command } from './command.ts'
import { DONE, type Outcome, type PlacementState } from '../state/placement-state.ts'

/** A stale command, which names a different config epoch, is a no-op. */
export function finalizeMembership(
  { view }: PlacementState,
  { config }: Command<'settle-placement'>,
): Outcome {
  const { placement } = view
  if (placement?.epoch.config !== config || placement.settled || isJointMembership(placement)) {
    return DONE
  }
  return { reply: { kind: 'done' }, changes: { placement: finalizedDescriptor(placement) } }
}
