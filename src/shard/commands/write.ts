/** The `write` command applies one single-key write, deduplicated by its operation id. */
import { hidesExpiry } from '../evaluation/kept-expiry.ts'
import { encodeContext } from '../../versions/context.ts'
import {
  APPLIED_ONCE,
  knownReply,
  lockedReply,
  record,
  reject,
  STALE_EPOCH,
} from '../evaluation/replies.ts'
import { conflictRejection } from '../evaluation/conflict-rejection.ts'
import { DEFERRED, evaluationOf, isDeferred } from '../evaluation/documents.ts'
import type { EntryContext } from '../evaluation/entry-context.ts'
import { ITEM_WORK, type Steps } from '../evaluation/apply-limits.ts'
import type { Evaluated } from '../evaluation/evaluate-operation.ts'
import { loadFor, workOf } from '../evaluation/operation-costs.ts'
import { writeOverQuota } from '../evaluation/quota.ts'
import { countRewrite } from '../evaluation/rewrites.ts'
import { loadForDelta, writeHead } from '../evaluation/write-heads.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import { visitReceipts } from '../evaluation/receipts.ts'
import type { CommandOf } from '../messages/command.ts'
import { writeIdentity } from '../messages/operation-codec.ts'
import type { CommandReply } from '../messages/request.ts'
import { readOperationId } from '../rows/field-codecs.ts'
import type { CommandDefinition } from './definition.ts'
import {
  WRITES,
  readWriteOperation,
  revealsVersion,
  writeOperation,
} from '../evaluation/operations.ts'

type Write = CommandOf<'write'>

export const write: CommandDefinition<Write> = {
  number: 0,
  since: (command) => evaluationOf([command.write]),
  recorded: true,
  encode(writer, command) {
    writeIdentity(writer, command)
    writeOperation(writer, command.write)
  },
  decode: (reader) => ({
    kind: 'write',
    id: readOperationId(reader),
    lowWater: reader.varint(),
    author: reader.utf8(),
    write: readWriteOperation(reader),
  }),
  visit({ write: operation }, visitor) {
    visitor.operation(operation)
    if ('offline' in operation) visitReceipts(visitor, operation, operation.offline)
  },
  apply: applyWrite,
}

function applyWrite(context: EntryContext, command: Write): CommandReply | Steps<CommandReply> {
  const known = knownReply(context, command.id)
  if (known !== undefined) return known
  const { write } = command
  if (
    context.parsedBytes + context.producedBytes + context.baseBytes > 0 &&
    isDeferred(context, [write])
  )
    return DEFERRED
  const entry = context.locate(write.keyspace, write.key)
  if (entry === 'elsewhere') return STALE_EPOCH
  if ('code' in entry) return reject(context, command, entry)
  const { locks } = context.state.prepared
  if (!locks.isEmpty) {
    const block = locks.writeBlocker(write.keyspace, write.key, entry.token)
    if (block !== undefined) return lockedReply(block)
  }
  context.work += entry.valueBytes > ITEM_WORK ? workOf(write, entry.valueBytes) : ITEM_WORK
  if (context.rows.mayLack) return loadAndWrite(context, command, entry)
  const evaluated = WRITES[write.op].evaluate(context, write, command.author, entry, undefined)
  return finish(context, command, entry, evaluated)
}

function* loadAndWrite(
  context: EntryContext,
  command: Write,
  entry: HeadEntry,
): Steps<CommandReply> {
  const { write, author } = command
  yield* loadFor(context, write, entry, undefined)
  const evaluated = WRITES[write.op].evaluate(context, write, author, entry, undefined)
  if (evaluated.kind === 'write') yield* loadForDelta(context, entry, evaluated.version)
  return finish(context, command, entry, evaluated)
}

function finish(
  context: EntryContext,
  command: Write,
  entry: HeadEntry,
  evaluated: Evaluated,
): CommandReply {
  const { state, writeTimestamp } = context
  const { write } = command
  switch (evaluated.kind) {
    case 'write': {
      const { version, outcome } = evaluated
      const full = writeOverQuota(context, entry, version)
      if (full !== undefined) {
        context.dropResolved()
        return reject(context, command, full)
      }
      if (write.op !== 'put' || outcome !== 'APPLIED')
        countRewrite(context, write, entry, evaluated, undefined)
      writeHead(context, entry, version)
      evaluated.receipts?.forEach((each) => writeHead(context, each.entry, each.version))
      const outcomes = outcome === 'APPLIED' ? APPLIED_ONCE : [outcome]
      record(context, command, { kind: 'applied', at: writeTimestamp, succeeded: true, outcomes })
      const result = { outcome, timestamp: writeTimestamp, value: evaluated.returned }
      const isWanted = context.needsReplies && context.evaluation.returnsContexts
      if (!isWanted || !revealsVersion(write, outcome)) return { kind: 'written', result }
      const seen = {
        incarnation: state.incarnation,
        timestamp: writeTimestamp,
        clock: version.clock,
        ...(hidesExpiry(write, version.expiry) && { hidesExpiry: true as const }),
      }
      return { kind: 'written', result, context: encodeContext(write.keyspace, write.key, seen) }
    }
    case 'unchanged': {
      // Without a record, a delayed duplicate could take an element that arrives later.
      const { outcome, returned: value, receipts } = evaluated
      const at = writeTimestamp
      receipts?.forEach((each) => writeHead(context, each.entry, each.version))
      record(context, command, { kind: 'applied', at, succeeded: true, outcomes: [outcome] })
      return { kind: 'written', result: { outcome, timestamp: at, value } }
    }
    case 'duplicate': {
      const at = evaluated.version.timestamp
      record(context, command, { kind: 'applied', at, succeeded: true, outcomes: APPLIED_ONCE })
      return { kind: 'written', result: { outcome: 'APPLIED', timestamp: at, value: undefined } }
    }
    case 'conflict':
      return reject(context, command, conflictRejection([evaluated.rejected]))
    case 'rejected':
      return reject(context, command, evaluated.rejection)
  }
}
