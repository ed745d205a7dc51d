/**
 * The `transact` command runs a single-shard transaction as one log entry (one-phase commit). It
 * validates the read set, evaluates the writes of one branch in order, and changes the state only
 * if all of them succeed.
 */
import { knownReply, record } from '../evaluation/replies.ts'
import { DEFERRED, evaluationOf, isDeferred } from '../evaluation/documents.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import {
  hasReadSet,
  OTHER_BRANCH,
  stopReply,
  TransactionWork,
} from '../evaluation/transaction-work.ts'
import type { Steps } from '../evaluation/apply-limits.ts'
import { writeHeads } from '../evaluation/write-heads.ts'
import { visitOperations } from '../evaluation/receipts.ts'
import type { CommandOf } from '../messages/command.ts'
import { readCompare, writeCompare, writeIdentity } from '../messages/operation-codec.ts'
import type { CommandReply } from '../messages/request.ts'
import {
  readList,
  readOperationId,
  readRangeCheck,
  readReadCheck,
  writeList,
  writeRangeCheck,
  writeReadCheck,
} from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'
import { readTransactOperation, writeOperation } from '../evaluation/operations.ts'

type Transact = CommandOf<'transact'>

export const transact: CommandDefinition<Transact> = {
  number: 1,
  since: ({ then, otherwise, compares }) => evaluationOf([...then, ...otherwise], compares),
  recorded: true,
  encode(writer, command) {
    writeIdentity(writer, command)
    writeList(writer, command.reads, writeReadCheck)
    writeList(writer, command.ranges, writeRangeCheck)
    writeList(writer, command.compares, writeCompare)
    writeList(writer, command.then, writeOperation)
    writeList(writer, command.otherwise, writeOperation)
  },
  decode: (reader) => ({
    kind: 'transact',
    id: readOperationId(reader),
    lowWater: reader.varint(),
    author: reader.utf8(),
    reads: readList(reader, readReadCheck),
    ranges: readList(reader, readRangeCheck),
    compares: readList(reader, readCompare),
    then: readList(reader, readTransactOperation),
    otherwise: readList(reader, readTransactOperation),
  }),
  extension: {
    isIn: ({ expected }) => expected !== undefined,
    encode: (writer, { expected }) => void writer.bool(expected!),
    decode: (reader, command) => ({ ...command, expected: reader.bool() }),
  },
  visit(command, visitor) {
    for (const check of command.reads) visitor.read(check)
    for (const check of command.ranges) visitor.range(check)
    for (const compare of command.compares) visitor.read(compare)
    visitOperations(visitor, command.then)
    visitOperations(visitor, command.otherwise)
  },
  apply: applyTransact,
}

function* applyTransact(context: EntryContext, command: Transact): Steps<CommandReply> {
  const known = knownReply(context, command.id)
  if (known !== undefined) return known
  const { then, otherwise } = command
  const operations = otherwise.length === 0 ? then : [...then, ...otherwise]
  if (isDeferred(context, operations)) return DEFERRED
  const work = new TransactionWork(context, command)
  const stop =
    work.checkSize(operations.length, operations) ??
    (hasReadSet(command) ? yield* work.read(command.reads, command.ranges) : undefined) ??
    work.lockCompares(command.compares)
  if (stop !== undefined) return stopReply(context, command, stop)
  const succeeded =
    command.compares.length === 0 || (yield* work.evaluateConditions(command.compares))
  if (succeeded !== (command.expected ?? succeeded))
    return stopReply(context, command, OTHER_BRANCH)
  const stopped = yield* work.run(succeeded ? command.then : command.otherwise)
  if (stopped !== undefined) return stopReply(context, command, stopped)
  yield* writeHeads(context, work.writes())
  const at = context.writeTimestamp
  const outcomes = work.writeResults.map(({ outcome }) => outcome)
  const outcome = { kind: 'applied', at, succeeded, outcomes } as const
  const wroteNothing = command.compares.length > 0 && outcomes.length === 0
  const hasFacts = command.requestHash !== undefined
  record(context, command, wroteNothing && hasFacts ? { ...outcome, wroteNothing } : outcome)
  return { kind: 'transacted', succeeded, results: work.results, timestamp: at }
}
