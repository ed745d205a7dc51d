/**
 * Passes on, from a version to its successor, what a late write must know about the versions in
 * between: whether the key was deleted, and which clock entries were pruned. A merge therefore does
 * not read those versions.
 */
import { FEATURES } from '../../base/features.ts'
import type { KeyspaceId } from '../../base/ids.ts'
import { nextPage } from '../../versions/pruned-dots.ts'
import { withOptionalFields } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { EntryContext } from './entry-context.ts'

/** Whether the entry is evaluated by the rules from before evaluation version 8. */
export function hasLegacyDeletions({ batch }: EntryContext): boolean {
  return batch.evaluationVersion < FEATURES.seenDeletions.evaluation
}

/**
 * @param previous the head as the command sees it
 * @param isTentative `previous` belongs to the same transaction, and `version` replaces it
 */
export function successorOf(
  context: EntryContext,
  keyspace: KeyspaceId,
  previous: Version | undefined,
  version: Version,
  isTentative = false,
): Version {
  if (previous === undefined || hasLegacyDeletions(context)) return version
  const gcPoint = context.state.gcPoint(keyspace)
  const since = previous.value === undefined ? version.timestamp : (previous.recreatedAt ?? 0)
  // A page must stay with a version that is stored.
  const pageSize = isTentative ? Infinity : context.batch.limits.clockActors
  return withOptionalFields(version, {
    recreatedAt: version.value !== undefined && since > gcPoint ? since : undefined,
    pruned: nextPage(previous, version, gcPoint, pageSize),
    prunedDot: version.prunedDot ?? (isTentative ? previous.prunedDot : undefined),
  })
}
