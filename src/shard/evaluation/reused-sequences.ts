/**
 * Keeps a shard from voting yes for a transaction that it has already turned away.
 *
 * A shard has one record per client and sequence number. If a client reuses the number with a later
 * expiry, the record of the earlier use answers for the later one, and the other participants may
 * abort because of that answer. That record can expire while a delayed prepare of the later use is
 * still valid. The shard therefore writes a second abort record, under a client id that no client
 * can have, which lasts until the later expiry.
 */
import { FEATURES } from '../../base/features.ts'
import type { OperationId } from '../../base/ids.ts'
import type { CommandReply } from '../messages/request.ts'
import type { EntryContext } from './entry-context.ts'
import { writeAbortRecord } from './replies.ts'

/** It is stored in abort records and must not change (see txn/stored-messages.ts). */
const MESSAGE = 'the sequence number of the operation id was used before, with an earlier expiry'

/** Client ids start with a hexadecimal digit. */
function fenceIdOf({ client, sequence, expiry }: OperationId): OperationId {
  return { client: `!${client}`, sequence, expiry }
}

function isFenced({ state, writeTimestamp }: EntryContext, id: OperationId): boolean {
  return state.outcomes.find(fenceIdOf(id), writeTimestamp) !== undefined
}

/** Call before a command of two-phase commit is answered from the records of `id`. */
export function fenceIfReused(context: EntryContext, id: OperationId): void {
  const { state, batch, writeTimestamp } = context
  const { prepared, outcomes } = state
  const knownUntil = prepared.find(id)?.id.expiry ?? outcomes.knownUntil(id, writeTimestamp)
  if (knownUntil === undefined || knownUntil >= id.expiry || writeTimestamp > id.expiry) return
  if (batch.evaluationVersion < FEATURES.reuseFences.evaluation) return
  const fenceId = fenceIdOf(id)
  if (isFenced(context, id)) outcomes.extend(fenceId, writeTimestamp)
  else writeAbortRecord(context, fenceId, 'RETRY', MESSAGE)
}

/** The no vote for a prepare that has no record of its own, if its sequence number is fenced. */
export function fencedVote(context: EntryContext, id: OperationId): CommandReply | undefined {
  return isFenced(context, id) ? writeAbortRecord(context, id, 'RETRY', MESSAGE) : undefined
}
