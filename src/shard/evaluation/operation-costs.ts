/** What an operation needs of its key's stored value: whether it reads it, and at what work. */
import { decodeContext } from '../../versions/context.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { clocksEqual } from '../../versions/vector-clock.ts'
import type { Version } from '../../versions/version.ts'
import { ITEM_WORK, type Steps } from './apply-limits.ts'
import type { OperationOf, TransactOperation, WriteOperation } from '../messages/command.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { EntryContext } from './entry-context.ts'
import type { NeededValues } from './entry-rows.ts'

/** An edit at an end of a list copies only the array of its chunks. */
const BYTES_PER_WORK_AT_END = 128

/** Whether the operation is a put or delete that is compared with the stored versions. */
export function isConditional(operation: TransactOperation): boolean {
  if (operation.op !== 'put' && operation.op !== 'delete') return false
  const { context, ownDots, offline } = operation
  if (context.length > 0 || ownDots.length > 0 || offline !== undefined) return true
  return operation.op === 'put' && operation.ifAbsent
}

/** Whether a put or delete has no condition but its context. */
export function hasOnlyContext(
  operation: TransactOperation,
): operation is OperationOf<'put' | 'delete'> {
  if (operation.op !== 'put' && operation.op !== 'delete') return false
  if (operation.ownDots.length > 0 || operation.offline !== undefined) return false
  return operation.context.length > 0 && !(operation.op === 'put' && operation.ifAbsent)
}

/** Whether the writer has read exactly this live head, so that it has no conflict. */
export function followsHead(
  operation: TransactOperation,
  head: AnyVersion | undefined,
  incarnation: string,
): boolean {
  if (head?.value === undefined || !hasOnlyContext(operation)) return false
  const seen = decodeContext(operation.keyspace, operation.key, operation.context)
  if (seen?.incarnation !== incarnation || seen.isAbsent || seen.isUnseen) return false
  return seen.timestamp === head.timestamp && clocksEqual(seen.clock, head.clock)
}

/** Whether the new version of a list shares all but one end with the previous one. */
export function editsEnd({ op }: TransactOperation): boolean {
  return op === 'append' || op === 'prepend' || op === 'pop'
}

/** @param storedBytes the size of the value to which the write applies */
export function workOf(write: WriteOperation, storedBytes: number): number {
  if (editsEnd(write)) return ITEM_WORK + Math.floor(storedBytes / BYTES_PER_WORK_AT_END)
  const isBlind = (write.op === 'put' || write.op === 'delete') && !isConditional(write)
  return ITEM_WORK + (isBlind ? 0 : storedBytes)
}

/**
 * Loads what the evaluation of a write reads.
 * @param tentative what an earlier operation of the transaction has written to the key
 */
export function* loadFor(
  context: EntryContext,
  write: WriteOperation,
  entry: HeadEntry,
  tentative: Version | undefined,
): Steps<void> {
  if ('offline' in write) {
    if (!write.offline.receiptsOnly) yield* loadLive(context, entry)
  } else if (isConditional(write))
    yield* context.rows.loadVersions(entry, write, neededValues(context, write, entry, tentative))
  else if (write.op !== 'put' && write.op !== 'delete' && tentative === undefined)
    yield* loadLive(context, entry)
}

function neededValues(
  context: EntryContext,
  write: WriteOperation,
  entry: HeadEntry,
  tentative: Version | undefined,
): NeededValues {
  const { incarnation } = context.state
  if (tentative === undefined && followsHead(write, context.head(entry), incarnation))
    return 'outlines'
  if (context.keepsWholeConflicts || (write.op !== 'put' && write.op !== 'delete')) return 'all'
  if ((write.policy ?? context.rules(write.keyspace)?.policy) === 'abort') return 'none'
  if (write.op === 'put' && write.ifAbsent) return 'base'
  const current = tentative ?? context.head(entry)
  if (current?.value === undefined) return write.op === 'put' ? 'all' : 'base'
  const seen = decodeContext(write.keyspace, write.key, write.context)
  return tentative !== undefined || seen?.timestamp !== current.timestamp ? 'all' : 'base'
}

/** Loads the value of the head, unless it has expired. */
export function* loadLive(context: EntryContext, entry: HeadEntry): Steps<void> {
  if (context.head(entry)?.value !== undefined) yield* context.rows.loadHead(entry)
}
