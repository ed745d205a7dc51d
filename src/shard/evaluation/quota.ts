/**
 * Keyspace quota enforcement at apply. Placement sums the usage that shard leaders report and marks
 * keyspaces as full. Leaders copy that mark into each entry with the keyspace's other rules, so all
 * replicas decide alike. In a full keyspace a write must not increase the live bytes: values can
 * still be read, deleted, or replaced by values that are no larger.
 *
 * The rejection message is stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import type { KeyspaceId } from '../../base/ids.ts'
import type { Rejection } from '../../txn/types.ts'
import { storedBytes, type AnyVersion } from '../../versions/outline.ts'
import type { Version } from '../../versions/version.ts'
import { makeRejection, type EntryContext } from './entry-context.ts'
import type { HeadEntry } from '../state/head-entry.ts'

/** Bytes of a key and its value that count toward the quota; 0 if there is no value. */
function liveBytes(entry: HeadEntry, version: AnyVersion | undefined): number {
  return version?.value === undefined ? 0 : entry.key.length + storedBytes(version)
}

function growthOf(context: EntryContext, entry: HeadEntry, version: Version): number {
  return liveBytes(entry, version) - liveBytes(entry, context.head(entry))
}

/** Returns a rejection if the write would grow a full keyspace. */
export function writeOverQuota(
  context: EntryContext,
  entry: HeadEntry,
  version: Version,
): Rejection | undefined {
  if (context.rules(entry.keyspace)?.full === undefined) return undefined
  const growth = growthOf(context, entry, version)
  return growth > 0 ? quotaRejection(context, entry.keyspace) : undefined
}

/**
 * The same check for writes that commit together. Space that one write frees is available to the
 * others in the same keyspace.
 */
export function writesOverQuota(
  context: EntryContext,
  writes: Iterable<{ readonly entry: HeadEntry; readonly version: Version }>,
): Rejection | undefined {
  if (context.batch.keyspaces.every(({ full }) => full === undefined)) return undefined
  const growth = new Map<KeyspaceId, number>()
  for (const { entry, version } of writes) {
    const change = growthOf(context, entry, version)
    growth.set(entry.keyspace, (growth.get(entry.keyspace) ?? 0) + change)
  }
  for (const [keyspace, bytes] of growth) {
    const isFull = context.rules(keyspace)?.full !== undefined
    if (isFull && bytes > 0) return quotaRejection(context, keyspace)
  }
  return undefined
}

function quotaRejection(context: EntryContext, keyspace: KeyspaceId): Rejection {
  const { name, usedBytes, quotaBytes } = context.rules(keyspace)!.full!
  return makeRejection(
    'QUOTA_EXCEEDED',
    `the keyspace "${name}" is full: ${usedBytes} of ${quotaBytes} bytes when last counted; delete something or raise its quota`,
  )
}
