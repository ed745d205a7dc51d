/** What the request path needs to know to bound the memory of read replies. */
import type { Read, ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import { ROW_OBJECT_BYTES, rowBytes } from './row-bytes.ts'

/** Estimated memory of a record of the conflict log, whose values are mostly truncated. */
const CONFLICT_BYTES = 4096

/** Whether the read leaves no state on its replica, so that it may be dropped or repeated. */
export function isRepeatable({ kind }: Read): boolean {
  return kind !== 'changes' && kind !== 'reserve' && kind !== 'renew' && kind !== 'release'
}

/**
 * Whether a reply without room is dropped and read again. That of a scan without the key index is
 * too costly, and a gateway has only one at a time for a keyspace.
 */
export function mayDropReply(read: Read): boolean {
  const passesAllKeys = read.kind === 'ordered' && read.mayWalk === true && !read.query
  return !passesAllKeys && isRepeatable(read)
}

/** Estimated memory of a decoded reply, in bytes. */
export function replyBytes(reply: ReadReply): number {
  if (reply.kind === 'conflicts') return reply.records.length * CONFLICT_BYTES
  return 'rows' in reply ? rowsMemory(reply.rows) : 0
}

export function rowsMemory(rows: readonly ReadRow[]): number {
  let bytes = 0
  for (const row of rows) bytes += rowBytes(row) + ROW_OBJECT_BYTES
  return bytes
}
