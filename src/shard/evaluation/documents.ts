/**
 * Which commands involve JSON documents, and how much JSON one entry may parse. A patch of a few
 * bytes can take milliseconds on a large document, so the size of an entry does not bound the time
 * that applying it blocks the event loop.
 */
import type { Compare, TransactOperation } from '../messages/command.ts'
import type { CommandReply } from '../messages/request.ts'
import type { EntryContext } from './entry-context.ts'
import { isBlind } from './operations.ts'
import { exceedsEntry, passesAsSmall } from './rewrites.ts'

/** Once an entry has parsed this many bytes, its further document commands are deferred. */
const ENTRY_PARSED_BYTES_MAX = 1 << 20

export const DEFERRED: CommandReply = { kind: 'deferred' }

/** Whether a command with these operations must wait for a later entry. */
export function isDeferred(
  context: EntryContext,
  operations: readonly TransactOperation[],
): boolean {
  const parsesTooMuch = context.parsedBytes >= ENTRY_PARSED_BYTES_MAX && operations.some(mayParse)
  return (parsesTooMuch || exceedsEntry(context, operations)) && !passesAsSmall(context, operations)
}

function mayParse(operation: TransactOperation): boolean {
  if (operation.op !== 'put') return operation.op === 'patch' || operation.op === 'mergePatch'
  return operation.value.type === 'json' && !isBlind(operation)
}

/** The lowest evaluation version for these operations and conditions, as far as documents go. */
export function evaluationOf(
  operations: readonly TransactOperation[],
  compares: readonly Compare[] = [],
): number {
  if (compares.some(isInclusive)) return 13
  if (operations.some((operation) => 'offline' in operation && operation.offline.receiptsOnly))
    return 13
  if (operations.some((operation) => 'offline' in operation && operation.offline.read)) return 12
  if (operations.some((operation) => 'offline' in operation)) return 11
  if (operations.some((operation) => 'deletedAt' in operation || 'examinedAt' in operation))
    return 9
  if (operations.some((operation) => 'ifExists' in operation)) return 6
  if (operations.some(hasEditTimes)) return 6
  const comparesDocument = (compare: Compare): boolean =>
    compare.kind === 'value' && compare.value.type === 'json'
  return operations.some(needsDocuments) || compares.some(comparesDocument) ? 5 : 1
}

function isInclusive(compare: Compare): boolean {
  return 'relation' in compare && (compare.relation === '<=' || compare.relation === '>=')
}

function hasEditTimes(operation: TransactOperation): boolean {
  return operation.op === 'put' && operation.editTimes !== undefined
}

function needsDocuments(operation: TransactOperation): boolean {
  if (operation.op === 'put') return operation.value.type === 'json'
  if (operation.op === 'increment') return operation.ttlMicros !== undefined
  return operation.op === 'patch' || operation.op === 'mergePatch'
}
