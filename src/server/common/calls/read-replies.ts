/** What the request path needs to know to bound the memory of read replies. */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { rejected, type CallRejection } from './calls.ts'
import type { Read, ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import { ROW_OBJECT_BYTES, rowBytes } from './row-bytes.ts'

/** Estimated memory of a record of the conflict log, whose values are mostly truncated. */
const CONFLICT_BYTES = 4096
const NO_ROOM = 'a node has no memory for another read: retry with backoff, or read less at once'
const RETRY = { retryAfterMs: 250 }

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

/**
 * For a read that has waited for memory for half of its time. Otherwise a standing queue would
 * start each read just before its deadline, and none would finish.
 */
export function noRoom(): CallRejection {
  return rejected('OVERLOADED', NO_ROOM, RETRY)
}

export function noRoomError(): RingKvError<{ readonly retryAfterMs: number }> {
  return rejectionError('OVERLOADED', NO_ROOM, RETRY)
}
