/**
 * Keeps a shard from accepting a request that it has already turned away.
 *
 * A shard has one record per client and sequence number. If a client reuses the number with a later
 * expiry, the record of the earlier use answers for the later one, and the other participants may
 * abort because of that answer. That record can expire while a delayed request of the later use is
 * still valid. The shard therefore writes a second abort record, under a client id that no client
 * can have, which lasts until the later expiry.
 */
import { FEATURES } from '../../base/features.ts'
import type { OperationId } from '../../base/ids.ts'
import type { Outcome } from '../state/outcome-rows.ts'
import type { EntryContext } from './entry-context.ts'

/** The message is stored and must not change (see txn/stored-messages.ts). */
const REUSED: Outcome = {
  kind: 'rejected',
  code: 'RETRY',
  message: 'the sequence number of the operation id was used before, with an earlier expiry',
}

/** Client ids start with a hexadecimal digit. */
function fenceIdOf({ client, sequence, expiry }: OperationId): OperationId {
  return { client: `!${client}`, sequence, expiry }
}

/** Call whenever a command is answered from the records of `id`. */
export function fenceIfReused(context: EntryContext, id: OperationId): void {
  const { state, batch, index, writeTimestamp } = context
  const { prepared, outcomes } = state
  const knownUntil = prepared.find(id)?.id.expiry ?? outcomes.knownUntil(id, writeTimestamp)
  if (knownUntil === undefined || knownUntil >= id.expiry || writeTimestamp > id.expiry) return
  if (batch.evaluationVersion < FEATURES.reuseFences.evaluation) return
  const fenceId = fenceIdOf(id)
  if (outcomes.find(fenceId, writeTimestamp) !== undefined) outcomes.extend(fenceId, writeTimestamp)
  else outcomes.record(index, fenceId, 0, REUSED, writeTimestamp)
}

/** Gives an id without a record an abort record, if its sequence number is fenced. */
export function abortIfFenced(
  { state: { outcomes }, index, writeTimestamp }: EntryContext,
  id: OperationId,
): Outcome | undefined {
  const fence = outcomes.find(fenceIdOf(id), writeTimestamp)
  if (fence !== undefined) outcomes.record(index, id, 0, fence, writeTimestamp)
  return fence
}
