/**
 * Makes offline edits count once. A write names its edits by writer and sequence. It is refused if
 * a receipt covers one of them, and otherwise leaves a receipt for each writer (model/receipts.ts).
 * Receipts are versions of the same transaction, so they commit or abort with the key's.
 *
 * The rejection messages in this file are stored in abort records and must not change (see
 * txn/stored-messages.ts).
 */
import { assert } from '../../base/assert.ts'
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { KeyRef } from '../../base/ids.ts'
import { companionOf, RECEIPT_LIFETIME_MICROS, receiptKey } from '../../model/receipts.ts'
import type { Rejection } from '../../txn/types.ts'
import { actorProblem } from '../../versions/actor.ts'
import { endOfTtl } from '../../versions/expiry.ts'
import { blindVersion } from '../../versions/new-version.ts'
import type { EditRange, OfflineWrite } from '../../versions/offline-write.ts'
import { loaded } from '../../versions/outline.ts'
import { readReceipt, receiptValue } from '../../versions/receipt.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import type { OperationOf, TransactOperation } from '../messages/command.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { ITEM_WORK } from './apply-limits.ts'
import type { EntryContext } from './entry-context.ts'
import type { HeadWrite } from './write-heads.ts'

interface Visitor {
  operation(operation: TransactOperation): void
}

const BLIND = { context: new Uint8Array(0), ownDots: [], policy: undefined }

/** Why the write must not be evaluated; undefined if none of its edits is stored. */
export function receiptProblem(
  context: EntryContext,
  place: KeyRef,
  { edits, since }: OfflineWrite,
  author: string,
): Pick<Rejection, 'code' | 'message'> | undefined {
  const unnamed = actorProblem(author)
  if (unnamed !== undefined) return { code: 'INVALID_ARGUMENT', message: unnamed }
  context.work += edits.length * ITEM_WORK
  for (const range of edits) {
    const stored = context.head(receiptEntry(context, place, range))?.value
    if (stored !== undefined && readReceipt(loaded(stored)).sequence >= range.first)
      return { code: 'ALREADY_STORED', message: 'an earlier commit has stored one of its edits' }
  }
  if (since === 0 || context.writeTimestamp - since <= RECEIPT_LIFETIME_MICROS) return undefined
  const message = 'its edits are over 90 days old, and an earlier commit may have stored them'
  return { code: 'RECEIPT_EXPIRED', message }
}

/** The receipts that a write with this outcome leaves. */
export function newReceipts(
  context: EntryContext,
  place: KeyRef,
  { edits }: OfflineWrite,
  outcome: WriteOutcome,
): HeadWrite[] {
  const { writeTimestamp: at, state, batch } = context
  // A writer's `since` may come from a node whose clock is ahead.
  const expiry = endOfTtl(at, RECEIPT_LIFETIME_MICROS + maxSkewMicros(batch.limits))
  return edits.map((range) => {
    const entry = receiptEntry(context, place, range)
    const value = receiptValue({ sequence: range.last, outcome })
    return { entry, version: blindVersion(undefined, value, expiry, at, state.incarnation, '') }
  })
}

/** Visits the receipts of an offline write as writes. */
export function visitReceipts(visitor: Visitor, write: KeyRef, { edits }: OfflineWrite): void {
  for (const range of edits) visitor.operation(receiptWrite(write, range))
}

/** Visits operations, each followed by its receipts. */
export function visitOperations(visitor: Visitor, all: readonly TransactOperation[]): void {
  for (const operation of all) {
    visitor.operation(operation)
    if ('offline' in operation) visitReceipts(visitor, operation, operation.offline)
  }
}

/** Stands for the write of a receipt wherever only its place matters. */
function receiptWrite({ keyspace, key }: KeyRef, { writer }: EditRange): OperationOf<'delete'> {
  return { op: 'delete', keyspace: companionOf(keyspace), key: receiptKey(key, writer), ...BLIND }
}

/**
 * The key's own lock covers its receipts: a write of one waits for any lock on the key, and then
 * holds one, which is shared if the key stays unchanged.
 */
function receiptEntry(context: EntryContext, place: KeyRef, range: EditRange): HeadEntry {
  const { keyspace, key } = receiptWrite(place, range)
  const entry = context.locate(keyspace, key)
  assert(entry !== 'elsewhere' && !('code' in entry), 'a receipt is not with its key')
  return entry
}
