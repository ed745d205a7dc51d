/**
 * Passes on, from a version to its successor, what a late write must know about the versions in
 * between: whether the key was deleted, and which clock entries were pruned. A merge therefore does
 * not read those versions.
 */
import type { KeyspaceId } from '../../base/ids.ts'
import { nextPage } from '../../versions/pruned-dots.ts'
import { withOptionalFields } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { HeadEntry } from '../state/head-entry.ts'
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
  const since =
    previous.value === undefined
      ? version.timestamp
      : (version.recreatedAt ?? previous.recreatedAt ?? 0)
  // A page must stay with a version that is stored.
  const pageSize = isTentative ? Infinity : context.batch.limits.clockActors
  return withOptionalFields(version, {
    recreatedAt:
      respectsDeletions && version.value !== undefined && since > gcPoint ? since : undefined,
    pruned: keepsPrunedDots ? nextPage(previous, version, gcPoint, pageSize) : undefined,
    prunedDot: version.prunedDot ?? (isTentative ? previous.prunedDot : undefined),
  })
}

/** Marks a tombstone that removes nothing. A transaction's own versions do not count. */
export function withEmptySince(context: EntryContext, entry: HeadEntry, version: Version): Version {
  if (version.value !== undefined || entry.isSimple || !context.evaluation.ignoresEmptyDeletes)
    return version
  const stored = context.head(entry)
  if (stored?.value !== undefined) return version
  return { ...version, emptySince: stored?.emptySince ?? stored?.timestamp ?? 0 }
}
