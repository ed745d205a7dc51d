/** Converts versions to the rows that reads return. */
import { NEVER, type Key, type KeyspaceId } from '../../base/ids.ts'
import { absentContext, encodeContext } from '../../versions/context.ts'
import type { Version } from '../../versions/version.ts'
import type { ReadRow } from '../messages/request.ts'

const NO_CONTEXT = new Uint8Array(0)

/** The row for a key. `version` is as the reader sees it, so an expired version is a tombstone. */
export function readRowOf(
  keyspace: KeyspaceId,
  key: Key,
  version: Version | undefined,
  incarnation: string,
): ReadRow {
  if (version === undefined) {
    return {
      key,
      timestamp: NEVER,
      value: undefined,
      expiry: NEVER,
      author: '',
      context: NO_CONTEXT,
    }
  }
  const { timestamp: at, clock, value, expiry, author, editedSince, prunedDot } = version
  const context = encodeContext(keyspace, key, { incarnation, timestamp: at, clock })
  const row = { key, timestamp: at, value, expiry, author, context }
  const dated = editedSince === undefined ? row : { ...row, editedSince }
  return prunedDot === undefined ? dated : { ...dated, prunedDot }
}

/** Gives a row without a value a context that says so. */
export function withAbsentContext(keyspace: KeyspaceId, row: ReadRow): ReadRow {
  if (row.value !== undefined) return row
  return { ...row, context: absentContext(keyspace, row.key, row.context) }
}

/** The context of such a row must be marked as absent, or a write with it has missed the expiry. */
export function hasExpired({ value, expiry }: ReadRow): boolean {
  return value === undefined && expiry !== NEVER
}
