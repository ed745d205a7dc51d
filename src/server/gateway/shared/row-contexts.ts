/** Chooses the context that a client gets for a key without a value. */
import { hasFeature, type Versioned } from '../../../base/features.ts'
import type { KeyspaceId } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { hasExpired, withAbsentContext } from '../../../shard/reads/read-rows.ts'

/** @param isWanted the client has asked for a context even if the key has no value */
export function withContext(
  view: Versioned,
  keyspace: KeyspaceId,
  row: ReadRow,
  isWanted: boolean,
): ReadRow {
  const isMarked = isWanted
    ? hasFeature(view, 'documents')
    : hasExpired(row) && hasFeature(view, 'seenDeletions')
  return isMarked ? withAbsentContext(keyspace, row) : row
}
