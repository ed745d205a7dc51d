/**
 * The `prepare` command is the first phase of two-phase commit: this shard's part of a cross-shard
 * transaction. It is evaluated like a single-shard transaction but changes no data. Instead it
 * stores a prepare record with write intents and takes locks. That record is the shard's durable
 * yes vote.
 *
 * As a last step (txn/last-step.ts) it knows all other votes. It then stores no prepare record, and
 * applies the outcome at once.
 */
import { assert } from '../../base/assert.ts'
import { timestamp } from '../../base/ids.ts'
import { voteOf } from '../../txn/participant.ts'
import { withCoordinator, withFacts, type PrepareRecord, type Vote } from '../../txn/types.ts'
import { EXPIRED_REJECTION, isFinalRejection } from '../../txn/votes.ts'
import { DONE, knownVote, participantReply, record, reject } from '../evaluation/replies.ts'
import { DEFERRED, evaluationOf, isDeferred } from '../evaluation/documents.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import {
  hasReadSet,
  OTHER_BRANCH,
  stopReply,
  TransactionWork,
  type Stop,
} from '../evaluation/transaction-work.ts'
import type { Steps } from '../evaluation/apply-limits.ts'
import { visitOperations } from '../evaluation/receipts.ts'
import { writeHeads } from '../evaluation/write-heads.ts'
import type { CommandOf } from '../messages/command.ts'
import { readCompare, writeCompare, writeIdentity } from '../messages/operation-codec.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readBranch,
  readCoordinator,
  readList,
  readOperationId,
  readRangeCheck,
  readReadCheck,
  readTimestamp,
  writeBranch,
  writeCoordinator,
  writeList,
  writeParticipant,
  writeRangeCheck,
  writeReadCheck,
} from '../rows/field-codecs.ts'
import { readParticipants } from '../rows/participant-lists.ts'
import { storeInParts } from '../state/prepared-rows.ts'
import { readAbortReason, writeAbortReason } from './abort.ts'
import { outcomesOf } from './commit.ts'
import type { CommandDefinition } from './definition.ts'
import { readWriteOperation, writeOperation } from '../evaluation/operations.ts'

type Prepare = CommandOf<'prepare'>
type Last = NonNullable<Prepare['last']>

/** A record that has rewritten more bytes than this is stored in parts. */
const WHOLE_BYTES_MAX = 256 << 10
/**
 * Most records are released before their batch. One that cannot have parts and has rewritten more
 * bytes than this is written at once, so that no batch has many of them.
 */
const WAITING_BYTES_MAX = 4 << 20

export const prepare: CommandDefinition<Prepare> = {
  number: 2,
  since: ({ writes }) => evaluationOf(writes),
  recorded: true,
  encode(writer, command) {
    writeIdentity(writer, command)
    writer.varint(command.age)
    writeCoordinator(writer, command.coordinator)
    writeBranch(writer, command)
    writeList(writer, command.participants, writeParticipant)
    writeList(writer, command.reads, writeReadCheck)
    writeList(writer, command.ranges, writeRangeCheck)
    writeList(writer, command.writes, writeOperation)
  },
  decode: (reader) => {
    const id = readOperationId(reader)
    const lowWater = reader.varint()
    const author = reader.utf8()
    const age = readTimestamp(reader)
    const coordinator = readCoordinator(reader)
    const branch = readBranch(reader)
    const command: Prepare = {
      kind: 'prepare',
      id,
      lowWater,
      author,
      age,
      succeeded: branch.succeeded,
      plan: branch.plan,
      participants: readParticipants(reader),
      reads: readList(reader, readReadCheck),
      ranges: readList(reader, readRangeCheck),
      writes: readList(reader, readWriteOperation),
    }
    return withFacts(withCoordinator(command, coordinator), branch)
  },
  extension: {
    isIn: ({ last }) => last !== undefined,
    encode(writer, { last }) {
      const { after, leastExpiry, compares, abortRecord } = last!
      writeList(writer.varint(after).varint(leastExpiry), compares, writeCompare)
      writer.bool(abortRecord !== undefined)
      if (abortRecord !== undefined) writeAbortReason(writer, abortRecord)
    },
    decode(reader, command) {
      const after = readTimestamp(reader)
      const leastExpiry = readTimestamp(reader)
      const step = { after, leastExpiry, compares: readList(reader, readCompare) }
      const last = reader.bool() ? { ...step, abortRecord: readAbortReason(reader) } : step
      return Object.assign(command, { last })
    },
  },
  visit(command, visitor) {
    for (const check of command.reads) visitor.read(check)
    for (const check of command.ranges) visitor.range(check)
    if (command.last) for (const compare of command.last.compares) visitor.read(compare)
    visitOperations(visitor, command.writes)
  },
  apply: applyPrepare,
}

function* applyPrepare(context: EntryContext, command: Prepare): Steps<CommandReply> {
  const known = knownVote(context, command.id, command.participants)
  if (known !== undefined) return known
  if (isDeferred(context, command.writes)) return DEFERRED
  const work = new TransactionWork(context, command)
  const { producedBytes } = context
  const { last } = command
  context.keepsWholeConflicts = !context.evaluation.boundsPrepares
  const stop =
    work.checkParticipants(command.participants.length) ??
    work.checkSize(command.writes.length, command.writes) ??
    (hasReadSet(command) ? yield* work.read(command.reads, command.ranges) : undefined) ??
    (last?.compares.length ? yield* checkBranch(work, last, command.succeeded) : undefined) ??
    (yield* work.run(command.writes))
  context.keepsWholeConflicts = false
  // The rejection elsewhere stands, but this shard's writes no longer say anything about it.
  const skipsWrites = stop === OTHER_BRANCH && last?.abortRecord !== undefined
  if (stop !== undefined && !skipsWrites) return voteNo(context, command, stop)
  if (last !== undefined) return yield* finish(context, command, last, work)
  const prepareRecord: PrepareRecord = {
    id: command.id,
    age: command.age,
    participants: command.participants,
    succeeded: command.succeeded,
    plan: command.plan,
    prepareTimestamp: context.writeTimestamp,
    leastExpiry: work.leastExpiry,
    reads: work.duplicates.length > 0 ? [...command.reads, ...work.duplicates] : command.reads,
    ranges: command.ranges,
    intents: work.intents(),
    results: work.writeResults,
    conflicts: context.takeConflicts(),
  }
  const { prepared, outcomes } = context.state
  prepared.add(withFacts(withCoordinator(prepareRecord, command.coordinator), command))
  const rewritten = context.producedBytes - producedBytes
  if (rewritten > WHOLE_BYTES_MAX && context.evaluation.boundsPrepares) storeInParts(prepareRecord)
  else if (rewritten > WAITING_BYTES_MAX) context.state.heads.pendingBytes += rewritten
  outcomes.advanceMark(command.id, command.lowWater, context.writeTimestamp)
  return context.needsReplies ? participantReply(voteOf(prepareRecord, command.participants)) : DONE
}

function voteNo(context: EntryContext, command: Prepare, stop: Stop): CommandReply {
  const reply = stopReply(context, command, stop)
  if (reply.kind !== 'rejected') return reply
  const vote = { kind: 'rejected', rejection: reply.rejection } as const
  const isDated = context.evaluation.datesRejections && isFinalRejection(reply.rejection)
  return participantReply(isDated ? { ...vote, at: context.writeTimestamp } : vote)
}

/** The conditions need no lock, because the transaction ends with this command. */
function* checkBranch(
  work: TransactionWork,
  { compares }: Last,
  succeeded: boolean,
): Steps<Stop | undefined> {
  const stop = work.lockCompares(compares)
  if (stop !== undefined) return stop
  return (yield* work.evaluateConditions(compares)) === succeeded ? undefined : OTHER_BRANCH
}

/** Ends a last step that has no rejection of its own. */
function* finish(
  context: EntryContext,
  command: Prepare,
  { after, leastExpiry, abortRecord }: Last,
  work: TransactionWork,
): Steps<CommandReply> {
  const { participants, succeeded, plan } = command
  const at = context.writeTimestamp
  assert(at > after, () => `commit timestamp ${at} is not above the prepare timestamp ${after}`)
  if (leastExpiry !== 0 && at >= leastExpiry)
    return voteNo(context, command, { kind: 'rejected', rejection: EXPIRED_REJECTION })
  const results = work.writeResults
  const vote: Vote = {
    kind: 'prepared',
    prepareTimestamp: at,
    // The coordinator would abort the others at an expiry, but this commit is final.
    leastExpiry: abortRecord === undefined ? timestamp(0) : work.leastExpiry,
    participants,
    succeeded,
    plan,
    results,
    isFinished: true,
  }
  if (abortRecord !== undefined) {
    context.dropResolved()
    reject(context, command, { ...abortRecord, conflicts: [] })
    return participantReply(withFacts(vote, command))
  }
  const previousWrite = context.needsReplies ? previousWriteOf(context, command) : undefined
  yield* writeHeads(context, work.writes())
  const outcomes = outcomesOf(results)
  const outcome = { kind: 'committed', at, succeeded, participants, outcomes } as const
  record(context, command, withFacts(outcome, command))
  if (!context.needsReplies) return DONE
  return participantReply(withFacts(previousWrite ? { ...vote, previousWrite } : vote, command))
}

/** From this, the gateway learns whether a key is still contended. */
function previousWriteOf(context: EntryContext, { writes, last }: Prepare): Vote['previousWrite'] {
  let previous: Vote['previousWrite']
  for (const { keyspace, key } of [...last!.compares, ...writes]) {
    const entry = context.locate(keyspace, key)
    const at = entry === 'elsewhere' || 'code' in entry ? undefined : context.head(entry)?.timestamp
    if (at !== undefined && at > (previous?.at ?? 0)) previous = { keyspace, key, at }
  }
  return previous
}
