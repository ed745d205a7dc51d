/**
 * Deduplication at apply: builds replies and records outcomes under operation ids, so that a write
 * takes effect exactly once however often it is retried.
 *
 * A command with an operation id goes through these checks in order: is its outcome recorded, has
 * the client acknowledged it, has the id expired, is it fenced (reused-sequences.ts). Only then is
 * it evaluated. A command that is blocked by a lock or uses a key of another shard has no effect,
 * records nothing and does not count as a vote. Any other rejection writes an abort record in the
 * same entry, which makes it final.
 *
 * An abort record contains the rejection's message, so every message that reaches `reject` or
 * `writeAbortRecord` is replicated state and must not change (see txn/stored-messages.ts).
 */
import type { OperationId } from '../../base/ids.ts'
import type { LockBlock } from '../../txn/locks.ts'
import { voteOf } from '../../txn/participant.ts'
import {
  factsOf,
  type Participant,
  type ParticipantResponse,
  type Rejection,
} from '../../txn/types.ts'
import type { WriteOutcome } from '../../versions/version.ts'
import type { CommandReply } from '../messages/request.ts'
import type { Outcome } from '../state/outcome-rows.ts'
import { makeRejection, type EntryContext } from './entry-context.ts'
import { abortIfFenced, fenceIfReused } from './reused-sequences.ts'

export const STALE_EPOCH: CommandReply = { kind: 'stale-epoch' }
export const DONE: CommandReply = { kind: 'done' }
/**
 * The outcome list of nearly every transaction. Outcome records share this array to save memory.
 */
export const APPLIED_ONCE: readonly WriteOutcome[] = ['APPLIED']

/**
 * Fences an id that has no record by writing an abort record, so that a delayed prepare is
 * rejected. An id that has expired or was acknowledged needs none, because its prepare is rejected
 * anyway.
 */
export function fence(
  context: EntryContext,
  id: OperationId,
  code: Rejection['code'],
  message: string,
): CommandReply {
  const { state, writeTimestamp } = context
  if (writeTimestamp > id.expiry || state.outcomes.isAcknowledged(id, writeTimestamp)) {
    return participantReply({ kind: 'gone' })
  }
  return writeAbortRecord(context, id, code, message)
}

/** Writes an abort record, which no later command can change. */
export function writeAbortRecord(
  { state, index, writeTimestamp }: EntryContext,
  id: OperationId,
  code: Rejection['code'],
  message: string,
): CommandReply {
  const outcome = { kind: 'rejected', code, message: recordable(message) } as const
  state.outcomes.record(index, id, 0, outcome, writeTimestamp)
  return participantReply(outcomeResponse(outcome))
}

/**
 * The reply to a command whose id is recorded, acknowledged or expired. Undefined means that the
 * command must be evaluated.
 */
export function knownReply(context: EntryContext, id: OperationId): CommandReply | undefined {
  const known = replyFromRecords(context, id)
  if (known !== undefined) {
    fenceIfReused(context, id)
    return known
  }
  const fenced = abortIfFenced(context, id)
  return fenced && recordedReply(id, fenced)
}

function replyFromRecords(context: EntryContext, id: OperationId): CommandReply | undefined {
  const { state, writeTimestamp } = context
  const found = state.outcomes.find(id, writeTimestamp)
  if (found !== undefined) return recordedReply(id, found)
  const prepared = state.prepared.find(id)
  if (prepared !== undefined) return participantReply(voteOf(prepared, prepared.participants))
  const lost = unavailableOutcomeCode(context, id)
  if (lost === undefined) return undefined
  return { kind: 'rejected', rejection: unavailableOutcomeRejection(lost), recorded: true }
}

function recordedReply(id: OperationId, outcome: Outcome): CommandReply {
  if (outcome.kind === 'rejected') {
    return {
      kind: 'rejected',
      rejection: makeRejection(outcome.code, outcome.message),
      recorded: true,
    }
  }
  const { succeeded, outcomes, at } = outcome
  return { kind: 'recorded', succeeded, outcomes, at, id, ...factsOf(outcome) }
}

/** The reply to a duplicate prepare. Undefined means that the prepare must be evaluated. */
export function knownVote(
  context: EntryContext,
  id: OperationId,
  participants: readonly Participant[],
): CommandReply | undefined {
  const { state, writeTimestamp } = context
  fenceIfReused(context, id)
  const found = state.outcomes.find(id, writeTimestamp)
  if (found !== undefined) return participantReply(outcomeResponse(found))
  const prepared = state.prepared.find(id)
  if (prepared !== undefined) return participantReply(voteOf(prepared, participants))
  const code = unavailableOutcomeCode(context, id)
  if (code !== undefined) return participantReply({ kind: 'no-vote', code })
  const fenced = abortIfFenced(context, id)
  return fenced && participantReply(outcomeResponse(fenced))
}

function unavailableOutcomeCode(
  { state, writeTimestamp }: EntryContext,
  id: OperationId,
): 'ALREADY_ANSWERED' | 'OUTCOME_EXPIRED' | undefined {
  if (state.outcomes.isAcknowledged(id, writeTimestamp)) return 'ALREADY_ANSWERED'
  return writeTimestamp > id.expiry ? 'OUTCOME_EXPIRED' : undefined
}

function unavailableOutcomeRejection(code: 'ALREADY_ANSWERED' | 'OUTCOME_EXPIRED'): Rejection {
  return makeRejection(
    code,
    code === 'ALREADY_ANSWERED'
      ? 'the client has already acknowledged the outcome of this operation'
      : 'the operation id has expired: this attempt had no effect, but an earlier one may have been applied',
  )
}

/** Converts a recorded outcome to a response. An outcome is valid under any participant list. */
export function outcomeResponse(outcome: Outcome): ParticipantResponse {
  switch (outcome.kind) {
    case 'applied':
    case 'committed': {
      const { at, succeeded, outcomes } = outcome
      const participants = outcome.kind === 'committed' ? outcome.participants : []
      return { kind: 'committed', at, succeeded, participants, outcomes, ...factsOf(outcome) }
    }
    case 'rejected':
      return { kind: 'rejected', rejection: makeRejection(outcome.code, outcome.message) }
  }
}

interface Identified {
  readonly id: OperationId
  readonly lowWater: number
  readonly requestHash?: number | undefined
}

/** Records the outcome, with the hash of its request unless it is a rejection. */
export function record(
  { state, index, writeTimestamp }: EntryContext,
  { id, lowWater, requestHash }: Identified,
  given: Outcome,
): void {
  const outcome =
    requestHash === undefined || given.kind === 'rejected' ? given : { ...given, requestHash }
  state.outcomes.record(index, id, lowWater, outcome, writeTimestamp)
}

/** Rejects a command and writes its abort record in the same entry. */
export function reject(
  context: EntryContext,
  command: Identified,
  rejected: Rejection,
): CommandReply {
  const { code, message } = rejected
  record(context, command, { kind: 'rejected', code, message: recordable(message) })
  return { kind: 'rejected', rejection: rejected, recorded: true }
}

const MESSAGE_CHARACTERS_MAX = 200

/**
 * Keeps abort records small, and replaces lone surrogates so that the message survives a round trip
 * through UTF-8.
 */
function recordable(message: string): string {
  return message.slice(0, MESSAGE_CHARACTERS_MAX).replace(/\p{Surrogate}/gu, '?')
}

export function lockedReply({ holder, keyspace, key }: LockBlock): CommandReply {
  return { kind: 'locked', holder: holder.id, age: holder.age, keyspace, key }
}

export function participantReply(response: ParticipantResponse): CommandReply {
  return { kind: 'participant', response }
}
