/**
 * Passes on, from a version to its successor, what a late write must know about the versions in
 * between: when the value was created, and which clock entries were pruned. A merge therefore does
 * not read those versions.
 */
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { creationOfSimple } from '../../versions/packed-version.ts'
import { nextPage } from '../../versions/pruned-dots.ts'
import { createdAt, withOptionalFields } from '../../versions/version-codec.ts'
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
  previous: AnyVersion | undefined,
  version: Version,
  isTentative = false,
): Version {
  const { datesCreations, keepsPrunedDots } = context.evaluation
  if (previous === undefined)
    return datesCreations && version.value !== undefined
      ? withOptionalFields(version, { recreatedAt: version.timestamp })
      : version
  const gcPoint = context.state.gcPoint(keyspace)
  const known =
    previous.value === undefined ? version.timestamp : (version.recreatedAt ?? previous.recreatedAt)
  // A page must stay with a version that is stored.
  const pageSize = isTentative ? Infinity : context.batch.limits.clockActors
  return withOptionalFields(version, {
    recreatedAt: version.value && keptCreation(context, keyspace, known, previous),
    pruned: keepsPrunedDots ? nextPage(previous, version, gcPoint, pageSize) : undefined,
    prunedDot: version.prunedDot ?? (isTentative ? previous.prunedDot : undefined),
  })
}

/** As `successorOf`, for a blind write over a simple head. */
export function successorOfSimple(
  context: EntryContext,
  entry: HeadEntry,
  version: Version,
): Version {
  if (version.value === undefined) return version
  const known = creationOfSimple(entry.packed as string)
  const at = keptCreation(context, entry.keyspace, known, entry)
  return at === undefined ? version : createdAt(version, at)
}

/**
 * The creation time to pass on. A head that has none, from an older entry or a backup, has had a
 * value at least since the GC point.
 */
function keptCreation(
  { evaluation, state }: EntryContext,
  keyspace: KeyspaceId,
  known: number | undefined,
  previous: { readonly timestamp: Timestamp | undefined },
): number | undefined {
  if (known && evaluation.datesCreations) return known
  const gcPoint = state.gcPoint(keyspace)
  if (evaluation.datesCreations) return Math.max(1, Math.min(previous.timestamp!, gcPoint))
  return evaluation.respectsDeletions && (known ?? 0) > gcPoint ? known : undefined
}

/** Marks a tombstone that removes nothing. A transaction's own versions do not count. */
export function withEmptySince(context: EntryContext, entry: HeadEntry, version: Version): Version {
  if (version.value !== undefined || entry.isSimple || !context.evaluation.ignoresEmptyDeletes)
    return version
  const stored = context.head(entry)
  if (stored?.value !== undefined) return version
  return { ...version, emptySince: stored?.emptySince ?? stored?.timestamp ?? 0 }
}
