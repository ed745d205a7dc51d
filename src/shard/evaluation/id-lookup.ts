/**
 * The lookup of an operation id at apply, for every command that may create a record under it.
 *
 * A shard has one record per client and sequence number. If a client reuses the number with a later
 * expiry, the record of the earlier use answers for the later one, and the other participants may
 * abort because of that answer. That record can expire while a delayed request of the later use is
 * still valid. The lookup therefore writes a second abort record, under a client id that no client
 * can have, which fences the sequence number until the later expiry.
 */
import type { OperationId } from '../../base/ids.ts'
import type { PrepareRecord } from '../../txn/types.ts'
import type { Outcome } from '../state/outcome-rows.ts'
import { FENCE_PREFIX } from '../state/outcomes.ts'
import type { EntryContext } from './entry-context.ts'

export type GoneCode = 'ALREADY_ANSWERED' | 'OUTCOME_EXPIRED'

/** What a shard knows about an id. The first case that applies counts. */
type IdState =
  | { readonly kind: 'decided'; readonly outcome: Outcome }
  | { readonly kind: 'prepared'; readonly record: PrepareRecord }
  /** It has no record and can get none, because it was acknowledged or has expired. */
  | { readonly kind: 'gone'; readonly code: GoneCode }
  /** It has no record, and may only get an abort record. */
  | { readonly kind: 'fenced'; readonly outcome: Outcome }
  | { readonly kind: 'new' }

const NEW: IdState = { kind: 'new' }
const ACKNOWLEDGED: IdState = { kind: 'gone', code: 'ALREADY_ANSWERED' }
const EXPIRED: IdState = { kind: 'gone', code: 'OUTCOME_EXPIRED' }

/** The message is stored and must not change (see txn/stored-messages.ts). */
const REUSED: Outcome = {
  kind: 'rejected',
  code: 'RETRY',
  message: 'the sequence number of the operation id was used before, with an earlier expiry',
}

/** Also fences the sequence number, if the result comes from an earlier use of it. */
export function lookUp(context: EntryContext, id: OperationId): IdState {
  const { state, writeTimestamp } = context
  const { prepared, outcomes } = state
  const record = prepared.find(id)
  const knownUntil = record?.id.expiry ?? outcomes.knownUntil(id, writeTimestamp)
  if (knownUntil !== undefined) {
    if (knownUntil < id.expiry) fenceSequence(context, id)
    const outcome = outcomes.find(id, writeTimestamp)
    if (outcome !== undefined) return { kind: 'decided', outcome }
    return record === undefined ? ACKNOWLEDGED : { kind: 'prepared', record }
  }
  if (writeTimestamp > id.expiry) return EXPIRED
  if (!outcomes.mayHaveFences) return NEW
  const fence = outcomes.find(fenceIdOf(id), writeTimestamp)
  return fence === undefined ? NEW : { kind: 'fenced', outcome: fence }
}

function fenceSequence(
  { state: { outcomes }, evaluation, index, writeTimestamp }: EntryContext,
  id: OperationId,
): void {
  if (writeTimestamp > id.expiry || !evaluation.fencesReuse) return
  const fenceId = fenceIdOf(id)
  if (outcomes.find(fenceId, writeTimestamp) !== undefined) outcomes.extend(fenceId, writeTimestamp)
  else outcomes.record(index, fenceId, 0, REUSED, writeTimestamp)
}

function fenceIdOf({ client, sequence, expiry }: OperationId): OperationId {
  return { client: FENCE_PREFIX + client, sequence, expiry }
}
