/** Chooses the context and the timestamp that a client gets for a key without a value. */
import { NEVER, type KeyspaceId } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { absentContext } from '../../../versions/context.ts'
import { lastChangeOf } from '../../../versions/expiry.ts'

/**
 * Marks the context as absent. That of an expired value always needs the mark, or a write with it
 * would have missed the expiry.
 * @param isWanted the client has asked for a context even if the key has no value
 */
export function withContext(keyspace: KeyspaceId, row: ReadRow, isWanted: boolean): ReadRow {
  if (row.value !== undefined) return row
  const isMarked = isWanted || row.expiry !== NEVER
  return isMarked ? { ...row, context: absentContext(keyspace, row.key, row.context) } : row
}

/**
 * As `withContext`, for a read of the newest version, whose timestamp a condition may compare. A
 * read at a given timestamp instead identifies the version, as history does.
 */
export function asNewest(keyspace: KeyspaceId, row: ReadRow, isWanted: boolean): ReadRow {
  if (row.value !== undefined) return row
  const marked = withContext(keyspace, row, isWanted)
  return row.expiry === NEVER ? marked : { ...marked, timestamp: lastChangeOf(row) }
}
