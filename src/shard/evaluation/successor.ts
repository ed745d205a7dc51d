/**
 * Passes on, from a version to its successor, what a late write must know about the versions in
 * between: whether the key was deleted, and which clock entries were pruned. A merge therefore does
 * not read those versions.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import { nextPage } from '../../versions/pruned-dots.ts'
import { withOptionalFields } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { EntryContext } from './entry-context.ts'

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
  const { respectsDeletions, keepsPrunedDots } = context.evaluation
  if (previous === undefined) return version
  const gcPoint = context.state.gcPoint(keyspace)
  const since = previous.value === undefined ? version.timestamp : (previous.recreatedAt ?? 0)
  // A page must stay with a version that is stored.
  const pageSize = isTentative ? Infinity : context.batch.limits.clockActors
  return withOptionalFields(version, {
    recreatedAt:
      respectsDeletions && version.value !== undefined && since > gcPoint ? since : undefined,
    pruned: keepsPrunedDots ? nextPage(previous, version, gcPoint, pageSize) : undefined,
    prunedDot: version.prunedDot ?? (isTentative ? previous.prunedDot : undefined),
  })
}
