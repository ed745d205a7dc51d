/**
 * Builds the client's view of a transaction: one result per operation, assembled from the
 * participants' votes, or the error for an outcome other than commit. Pure functions.
 */
import { RingKvError } from '../../../base/errors.ts'
import { NEVER, timestamp, type Timestamp } from '../../../base/ids.ts'
import { conflictRejection } from '../../../shard/evaluation/conflict-rejection.ts'
import { firstExpiry, requestedExpiry } from '../../../shard/evaluation/evaluate-operation.ts'
import { isEdit } from '../../../shard/evaluation/rewrites.ts'
import type { TransactOperation, WriteOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { type Outcome } from '../../../txn/recovery-actions.ts'
import type { RejectedWrite, WriteResult } from '../../../txn/types.ts'
import { hasPassed } from '../../../versions/expiry.ts'
import { asList, popList } from '../../../versions/list-access.ts'
import { editValue } from '../../../versions/operations.ts'
import type { Value } from '../../../versions/value.ts'
import { qualifiedKey, type ShardFragment } from '../shared/shard-fragments.ts'
import { errorOfRejection } from '../../common/routing/replies.ts'

/** Rows by `qualifiedKey`. */
export type Rows = ReadonlyMap<string, ReadRow>

const NO_CONTEXT = Buffer.alloc(0)

/**
 * The result of each write of the transaction, in order; undefined if any participant's vote was
 * not seen.
 * @param votes the results in each participant's vote, in the order of `fragments`
 */
export function gatherWriteResults(
  fragments: readonly ShardFragment[],
  votes: readonly (readonly WriteResult[] | undefined)[],
): WriteResult[] | undefined {
  let count = 0
  for (const { writes } of fragments) count += writes.length
  const byPosition = new Array<WriteResult>(count)
  for (const [participant, { positions }] of fragments.entries()) {
    const results = votes[participant]
    if (results?.length !== positions.length) return undefined
    positions.forEach((position, i) => (byPosition[position] = results[i]!))
  }
  return byPosition
}

/** Whether a participant has left out the results of edits, because its vote had no room. */
export function lacksValues(
  operations: readonly TransactOperation[],
  written: readonly WriteResult[],
): boolean {
  let position = 0
  return operations.some((operation) => {
    if (operation.op === 'get') return false
    const { value } = written[position++]!
    return value === undefined && isEdit(operation) && !('omitValue' in operation)
  })
}

/**
 * The result of each operation. A get sees the transaction's earlier writes to its key.
 * @param written the result of each write among the operations, in order
 */
export function resultsOf(
  operations: readonly TransactOperation[],
  written: readonly WriteResult[],
  rows: Rows,
  at: Timestamp,
): (WriteResult | ReadRow)[] {
  const ownWrites = operations.some(({ op }) => op === 'get')
    ? new Map<string, ReadRow>()
    : undefined
  let writes = 0
  return operations.map((operation) => {
    if (operation.op === 'get') {
      const name = qualifiedKey(operation.keyspace, operation.key)
      return ownWrites?.get(name) ?? rows.get(name)!
    }
    const result = written[writes++]!
    if (ownWrites !== undefined) {
      const name = qualifiedKey(operation.keyspace, operation.key)
      const before = ownWrites.get(name) ?? rows.get(name)
      // Only the keys of gets have been read.
      if (before !== undefined) ownWrites.set(name, rowAfter(operation, result, before, at))
    }
    return { outcome: result.outcome, timestamp: at, value: result.value }
  })
}

export function isWrite(operation: TransactOperation): operation is WriteOperation {
  return operation.op !== 'get'
}

/**
 * The row that a write leaves behind.
 * @param before the row that the write was applied to
 */
function rowAfter(
  operation: WriteOperation,
  result: WriteResult,
  before: ReadRow,
  at: Timestamp,
): ReadRow {
  const { key, op } = operation
  if ('offline' in operation && operation.offline.receiptsOnly) return before
  if (result.outcome === 'LOST') return { ...before, timestamp: at, context: NO_CONTEXT }
  const value = valueAfter(operation, result.value, before.value)
  if (op === 'pop' && value === undefined) return before
  const asked = expiryAfter(operation, before, at)
  // A merge that has a value in spite of a past expiry has kept the stored one.
  const isKept = result.outcome === 'MERGED' && result.value !== undefined && hasPassed(asked, at)
  const expiry = isKept || result.keptExpiry ? before.expiry : asked
  if (hasPassed(expiry, at))
    return { ...before, timestamp: at, value: undefined, expiry: NEVER, context: NO_CONTEXT }
  return { key, timestamp: at, value, expiry, author: '', context: NO_CONTEXT }
}

function expiryAfter(operation: WriteOperation, before: ReadRow, at: Timestamp): Timestamp {
  // Edits preserve the existing expiry.
  const keeps = operation.op === 'put' ? operation.keepExpiry === true : operation.op !== 'delete'
  if (keeps && before.value !== undefined) return before.expiry
  if (operation.op === 'increment') return firstExpiry(operation, at)
  return operation.op === 'put' ? requestedExpiry(operation, at) : timestamp(0)
}

/** Undefined after a delete, or after a pop that found no element. */
function valueAfter(
  operation: WriteOperation,
  computed: Value | undefined,
  before: Value | undefined,
): Value | undefined {
  if (operation.op === 'put') return computed ?? operation.value
  if (operation.op === 'delete') return computed
  if (operation.op === 'pop') {
    const list = asList(before)
    return list && popList(list, operation).rest
  }
  if (computed !== undefined) return computed
  const edited = editValue(before, operation, Infinity)
  return edited.kind === 'edited' ? edited.value : undefined
}

/**
 * @param conflicts the conflicts of all participants that voted no; the outcome has those of only
 *   one
 */
export function errorOfOutcome(
  outcome: Exclude<Outcome, { kind: 'committed' }>,
  conflicts: readonly RejectedWrite[],
): RingKvError {
  switch (outcome.kind) {
    case 'aborted':
      return errorOfRejection(
        outcome.rejection.code === 'CONFLICT' && conflicts.length > 0
          ? conflictRejection(conflicts)
          : outcome.rejection,
      )
    case 'expired':
      return new RingKvError(
        'OUTCOME_EXPIRED',
        'the operation id has expired: the outcome of the transaction can no longer be determined',
      )
    case 'unknown':
      return unknownOutcome()
  }
}

export function unknownOutcome(): RingKvError {
  return new RingKvError(
    'OUTCOME_UNKNOWN',
    'the outcome was not known by the deadline and the transaction may have committed: resolve its operation id',
  )
}
