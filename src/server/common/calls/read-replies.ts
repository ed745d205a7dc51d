/** What the request path needs to know to bound the memory of read replies. */
import type { Read, ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import { ROW_OBJECT_BYTES, rowBytes } from './row-bytes.ts'

/** Estimated memory of a record of the conflict log, whose values are mostly truncated. */
const CONFLICT_BYTES = 4096

/** Whether the read leaves no state on its replica, so that it may be dropped or repeated. */
export function isRepeatable({ kind }: Read): boolean {
  return kind !== 'changes' && kind !== 'reserve' && kind !== 'renew' && kind !== 'release'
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
