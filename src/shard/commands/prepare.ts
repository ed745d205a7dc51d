/**
 * The `prepare` command is the first phase of two-phase commit: this shard's part of a cross-shard
 * transaction. It is evaluated like a single-shard transaction but changes no data. Instead it
 * stores a prepare record with write intents and takes locks. That record is the shard's durable
 * yes vote.
 */
import { voteOf } from '../../txn/participant.ts'
import { withCoordinator, withFacts, type PrepareRecord } from '../../txn/types.ts'
import { DONE, knownVote, participantReply } from '../evaluation/replies.ts'
import { DEFERRED, evaluationOf, isDeferred } from '../evaluation/documents.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { hasReadSet, stopReply, TransactionWork } from '../evaluation/transaction-work.ts'
import type { Steps } from '../evaluation/apply-limits.ts'
import { visitOperations } from '../evaluation/receipts.ts'
import type { CommandOf } from '../messages/command.ts'
import { writeIdentity } from '../messages/operation-codec.ts'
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
import type { CommandDefinition } from './definition.ts'
import { readWriteOperation, writeOperation } from '../evaluation/operations.ts'

type Prepare = CommandOf<'prepare'>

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
  visit(command, visitor) {
    for (const check of command.reads) visitor.read(check)
    for (const check of command.ranges) visitor.range(check)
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
  context.keepsWholeConflicts = !context.evaluation.boundsPrepares
  const stop =
    work.checkParticipants(command.participants.length) ??
    work.checkSize(command.writes.length, command.writes) ??
    (hasReadSet(command) ? yield* work.read(command.reads, command.ranges) : undefined) ??
    (yield* work.run(command.writes))
  context.keepsWholeConflicts = false
  if (stop !== undefined) {
    const reply = stopReply(context, command, stop)
    return reply.kind === 'rejected'
      ? participantReply({ kind: 'rejected', rejection: reply.rejection })
      : reply
  }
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
