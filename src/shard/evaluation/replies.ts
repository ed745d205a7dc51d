/**
 * Deduplication at apply: builds replies and records outcomes under operation ids, so that a write
 * takes effect exactly once however often it is retried.
 *
 * A command is evaluated only if its id is new (id-lookup.ts). A command that is blocked by a lock
 * or uses a key of another shard has no effect, records nothing and does not count as a vote. Any
 * other rejection writes an abort record in the same entry, which makes it final.
 *
 * An abort record contains the rejection's message, so every message that reaches `reject` or
 * `writeAbortRecord` is replicated state and must not change (see txn/stored-messages.ts).
 */
import type { OperationId } from '../../base/ids.ts'
import type { LockBlock } from '../../txn/locks.ts'
import { voteOf } from '../../txn/participant.ts'
import { recordable } from '../../txn/stored-messages.ts'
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
import { lookUp, type GoneCode } from './id-lookup.ts'

export const STALE_EPOCH: CommandReply = { kind: 'stale-epoch' }
export const DONE: CommandReply = { kind: 'done' }
/**
 * The outcome list of nearly every transaction. Outcome records share this array to save memory.
 */
export const APPLIED_ONCE: readonly WriteOutcome[] = ['APPLIED']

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

/** The reply to a command whose id is not new. Undefined means that it must be evaluated. */
export function knownReply(context: EntryContext, id: OperationId): CommandReply | undefined {
  const found = lookUp(context, id)
  switch (found.kind) {
    case 'new':
      return undefined
    case 'decided':
      return recordedReply(id, found.outcome)
    case 'prepared':
      return participantReply(voteOf(found.record, found.record.participants))
    case 'gone':
      return { kind: 'rejected', rejection: goneRejection(found.code), recorded: true }
    case 'fenced':
      record(context, { id, lowWater: 0 }, found.outcome)
      return recordedReply(id, found.outcome)
  }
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
  const found = lookUp(context, id)
  switch (found.kind) {
    case 'new':
      return undefined
    case 'decided':
      return participantReply(outcomeResponse(found.outcome))
    case 'prepared':
      return participantReply(voteOf(found.record, participants))
    case 'gone':
      return participantReply({ kind: 'no-vote', code: found.code })
    case 'fenced':
      record(context, { id, lowWater: 0 }, found.outcome)
      return participantReply(outcomeResponse(found.outcome))
  }
}

function goneRejection(code: GoneCode): Rejection {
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

export function lockedReply({ holder, keyspace, key }: LockBlock): CommandReply {
  return { kind: 'locked', holder: holder.id, age: holder.age, keyspace, key }
}

export function participantReply(response: ParticipantResponse): CommandReply {
  return { kind: 'participant', response }
}
