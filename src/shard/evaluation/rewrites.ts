/**
 * Bounds the values that commands compute from stored ones. These stay in memory until the engine
 * has the whole entry, and a command of a few bytes can produce a megabyte.
 *
 * - A transaction that rewrites more than the entry's `rewriteBytes` in one shard is rejected.
 * - One that has a conflict looks for no more of them once it has read as much of merge bases.
 * - Once an entry has rewritten, returned or compared enough, further such commands are deferred.
 * - Small ones have an allowance of their own, so that locks and queues do not wait for large ones.
 *
 * The counts depend only on the log. The rejection message is stored in abort records and must not
 * change (see txn/stored-messages.ts).
 */
import type { KeyRef } from '../../base/ids.ts'
import type { Rejection } from '../../txn/types.ts'
import { storedBytes } from '../../versions/outline.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Version } from '../../versions/version.ts'
import type { Batch, Command, TransactOperation, WriteOperation } from '../messages/command.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import { makeRejection, type EntryContext } from './entry-context.ts'
import type { Evaluated } from './evaluate-operation.ts'
import { editsEnd, isConditional } from './operation-costs.ts'

/** The least `rewriteBytes`, and that of an entry without one. */
const REWRITE_BYTES_MIN = 32 << 20
const ENTRY_BYTES_MAX = 8 << 20
/** A command is small if the values that it compares, edits or returns have this many bytes. */
const SMALL_BYTES_MAX = 4 << 10
/** What an entry may still spend once it defers large commands. A small patch can do much work. */
const SMALL_ALLOWANCE_BYTES = 4 << 20

/** The results in all votes of a transaction, as large as a response, and the least in each. */
const VOTES_BYTES_MAX = 16 << 20
const VOTE_BYTES_MIN = 256 << 10

type Written = Extract<Evaluated, { kind: 'write' }>

export function rewriteLimitOf({
  rewriteBytes = 0,
  limits,
}: Pick<Batch, 'rewriteBytes' | 'limits'>): number {
  return Math.max(REWRITE_BYTES_MIN, rewriteBytes, limits.transactionBytes)
}

/** The bytes of edited values that a prepare stores and returns. A gateway rebuilds the others. */
export function voteLimitOf(participants: number): number {
  return Math.max(VOTE_BYTES_MIN, VOTES_BYTES_MAX / Math.max(1, participants))
}

export function rewritesTooMuch(limit: number): Rejection {
  return makeRejection(
    'TXN_TOO_LARGE',
    `a transaction edits, patches or merges at most ${limit} bytes of stored values: divide it`,
  )
}

/** Whether the operation always computes its value from a stored one that may be large. */
export function isEdit({ op }: TransactOperation): boolean {
  return op !== 'put' && op !== 'delete' && op !== 'get' && op !== 'increment'
}

/** Whether the operations must wait for a later entry. */
export function exceedsEntry(
  { producedBytes, baseBytes, evaluation }: EntryContext,
  operations: readonly TransactOperation[],
): boolean {
  if (Math.max(producedBytes, baseBytes) < ENTRY_BYTES_MAX || !evaluation.limitsRewrites)
    return false
  return operations.some(needsValue)
}

/** Whether the operations may go on as a small command, in an entry that has done enough. */
export function passesAsSmall(
  context: EntryContext,
  operations: readonly TransactOperation[],
): boolean {
  const storedBytesOf = ({ keyspace, key }: KeyRef): number => {
    const entry = context.locate(keyspace, key)
    return entry === 'elsewhere' || 'code' in entry ? 0 : context.liveBytes(entry)
  }
  if (!context.evaluation.admitsSmallCommands || !areSmall(operations, storedBytesOf)) return false
  const spentBytes = context.parsedBytes + context.producedBytes + context.baseBytes
  context.spentBytesMax ??= spentBytes + SMALL_ALLOWANCE_BYTES
  return spentBytes < context.spentBytesMax
}

/** Whether an entry that has done enough may defer the command. */
export function mayBeDeferred(command: Command): boolean {
  return operationsOf(command).some(needsValue)
}

/** A leader's guess of whether a command is small. A value that is not cached counts as empty. */
export function seemsSmall({ heads }: ShardState, command: Command): boolean {
  const cachedBytesOf = ({ keyspace, key }: KeyRef): number =>
    heads.peek(keyspace, key)?.valueBytes ?? 0
  return areSmall(operationsOf(command), cachedBytesOf)
}

function areSmall(
  operations: readonly TransactOperation[],
  storedBytesOf: (key: KeyRef) => number,
): boolean {
  let bytes = 0
  for (const operation of operations) {
    if (!needsValue(operation)) continue
    bytes += storedBytesOf(operation) + (operation.op === 'put' ? valueBytes(operation.value) : 0)
    if (bytes > SMALL_BYTES_MAX) return false
  }
  return true
}

function operationsOf(command: Command): readonly TransactOperation[] {
  if (command.kind === 'write') return [command.write]
  if (command.kind === 'prepare') return command.writes
  return command.kind === 'transact' ? [...command.then, ...command.otherwise] : []
}

function needsValue(operation: TransactOperation): boolean {
  return operation.op === 'get' || isEdit(operation) || isConditional(operation)
}

/**
 * Adds a write to the entry's count. Returns the size of the value that it rewrites, before or
 * after, whichever is greater; 0 if it stores only what the command contains.
 */
export function countRewrite(
  context: EntryContext,
  write: WriteOperation,
  entry: HeadEntry,
  { outcome, version: { value }, returned }: Written,
  tentative: Version | undefined,
): number {
  if (value === undefined || !(isEdit(write) || outcome === 'MERGED' || outcome === 'LOST'))
    return 0
  const before = tentative === undefined ? context.liveBytes(entry) : storedBytes(tentative)
  const bytes = Math.max(before, valueBytes(value))
  // The versions of a list share their chunks, so many edits of its ends count once.
  if (!editsEnd(write) || context.isFirstEditOf(entry)) context.producedBytes += bytes
  else if (returned !== undefined) context.producedBytes += valueBytes(returned)
  return bytes
}
