/** The wire encoding of the replies that a shard leader sends to a gateway on another node. */
import { unreachable } from '../../base/assert.ts'
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { ERROR_TABLE, errorCodeOfWire } from '../../base/errors.ts'
import {
  withFacts,
  type ParticipantResponse,
  type Rejection,
  type Vote,
  type WriteResult,
} from '../../txn/types.ts'
import {
  readDetectedConflict,
  readRejectedWrite,
  writeDetectedConflict,
  writeRejectedWrite,
  type ConflictRecord,
} from '../rows/conflict-codec.ts'
import {
  readBranch,
  readFinalBranch,
  readKey,
  readKeyspace,
  readList,
  readMember,
  readOperationId,
  readTimestamp,
  readWriteResult,
  writeBranch,
  writeList,
  writeOperationId,
  writeOptionalValue,
  writeParticipant,
  writeWriteResult,
} from '../rows/field-codecs.ts'
import { readParticipants } from '../rows/participant-lists.ts'
import { readValue } from '../../versions/value-codec.ts'
import { OUTCOMES, type WriteOutcome } from '../../versions/version.ts'
import { readExportPosition, writeExportPosition } from './export-codec.ts'
import { readOrderedReply, writeOrderedReply } from './ordered-codec.ts'
import type { CommandReply, ReadReply, ReadRow } from './request.ts'

/** The index is the wire value, so only append to these lists. */
const REPLIES = [
  'written',
  'transacted',
  'recorded',
  'rejected',
  'participant',
  'locked',
  'stale-epoch',
  'done',
  'range-deleted',
  'deferred',
  'written-with-context',
] as const satisfies readonly (CommandReply['kind'] | 'written-with-context')[]

const RESPONSES = [
  'prepared',
  'committed',
  'rejected',
  'other-list',
  'gone',
  'no-vote',
  'locked',
  'stale-epoch',
  'finished',
  'rejected-at',
] as const satisfies readonly (ParticipantResponse['kind'] | 'finished' | 'rejected-at')[]

const RESERVATION_STATES = ['not-held', 'held', 'held-after-wait'] as const

const NO_VOTE_CODES = ['ALREADY_ANSWERED', 'OUTCOME_EXPIRED'] as const
const READ_REPLIES = [
  'rows',
  'page',
  'confirmed',
  'conflicts',
  'changes',
  'export',
  'reserved',
  'ordered',
  'rows-with-interval',
] as const

const writer = new ByteWriter(16384)

export function encodeCommandReply(reply: CommandReply): Buffer {
  const hasContext = reply.kind === 'written' && reply.context !== undefined
  writer.reset().u8(REPLIES.indexOf(hasContext ? 'written-with-context' : reply.kind))
  switch (reply.kind) {
    case 'written':
      writeWriteResult(writer, reply.result)
      if (reply.context !== undefined) writer.bytes(reply.context)
      break
    case 'transacted':
      writer.bool(reply.succeeded).varint(reply.timestamp)
      writeList(writer, reply.results, writeResultOrRow)
      break
    case 'recorded':
      writeBranch(writer, reply)
      writeOperationId(writer.varint(reply.at), reply.id)
      writeList(writer, reply.outcomes, writeOutcome)
      break
    case 'rejected':
      writer.bool(reply.recorded)
      writeRejection(writer, reply.rejection)
      break
    case 'participant':
      writeResponse(writer, reply.response)
      break
    case 'locked':
      writeOperationId(writer, reply.holder)
      writer.varint(reply.age).varint(reply.keyspace).latin1(reply.key)
      break
    case 'range-deleted':
      writer.varint(reply.deleted).varint(reply.timestamp)
      break
    case 'stale-epoch':
    case 'deferred':
    case 'done':
      break
    default:
      unreachable(reply)
  }
  return writer.finish()
}

/** @throws MalformedBytes if the bytes are not exactly one reply */
export function decodeCommandReply(bytes: Uint8Array): CommandReply {
  const reader = new ByteReader(bytes)
  const reply = readCommandReply(reader)
  reader.expectEnd()
  return reply
}

function readCommandReply(reader: ByteReader): CommandReply {
  const kind = readMember(reader, REPLIES, 'reply')
  switch (kind) {
    case 'written':
      return { kind, result: readWriteResult(reader) }
    case 'written-with-context':
      return { kind: 'written', result: readWriteResult(reader), context: reader.bytes() }
    case 'transacted': {
      const succeeded = reader.bool()
      const timestamp = readTimestamp(reader)
      return { kind, succeeded, timestamp, results: readList(reader, readResultOrRow) }
    }
    case 'recorded': {
      const branch = readFinalBranch(reader)
      const at = readTimestamp(reader)
      const id = readOperationId(reader)
      const outcomes = readList(reader, readOutcome)
      return { kind, ...branch, at, id, outcomes }
    }
    case 'rejected':
      return { kind, recorded: reader.bool(), rejection: readRejection(reader) }
    case 'participant':
      return { kind, response: readResponse(reader) }
    case 'locked': {
      const holder = readOperationId(reader)
      const age = readTimestamp(reader)
      return { kind, holder, age, keyspace: readKeyspace(reader), key: readKey(reader) }
    }
    case 'range-deleted':
      return { kind, deleted: reader.varint(), timestamp: readTimestamp(reader) }
    case 'stale-epoch':
    case 'deferred':
    case 'done':
      return { kind }
    default:
      return unreachable(kind)
  }
}

export function encodeReadReply(reply: ReadReply): Buffer {
  const valid = reply.kind === 'rows' ? reply.valid : undefined
  writer
    .reset()
    .u8(READ_REPLIES.indexOf(valid ? 'rows-with-interval' : reply.kind))
    .varint(reply.readAt)
  if (reply.kind === 'confirmed') {
    writer.bool(reply.changed !== undefined)
    if (reply.changed !== undefined) writer.latin1(reply.changed)
    return writer.finish()
  }
  if (reply.kind === 'export') {
    writeExportPosition(writer, reply.next)
    return writer.bytes(reply.block).finish()
  }
  if (reply.kind === 'conflicts') {
    writer.varint(reply.since)
    writeList(writer, reply.records, writeConflict)
    return writer.finish()
  }
  writeList(writer, reply.rows, writeRow)
  if (valid) writer.varint(valid.from).varint(valid.until)
  if (reply.kind === 'reserved') {
    const held = reply.hasWaited ? 'held-after-wait' : 'held'
    writer.u8(RESERVATION_STATES.indexOf(reply.isHeld ? held : 'not-held'))
  }
  if (reply.kind === 'changes') writer.varint(reply.sent).varint(reply.end)
  if (reply.kind === 'ordered') writeOrderedReply(writer, reply)
  if (reply.kind === 'page') {
    const { next } = reply
    writer.bool(next !== undefined)
    if (next !== undefined) writer.u32be(next.token).latin1(next.key)
  }
  return writer.finish()
}

/** @throws MalformedBytes if the bytes are not exactly one read reply */
export function decodeReadReply(bytes: Uint8Array): ReadReply {
  const reader = new ByteReader(bytes)
  const kind = readMember(reader, READ_REPLIES, 'read reply')
  const readAt = readTimestamp(reader)
  const reply = readReadReply(reader, kind, readAt)
  reader.expectEnd()
  return reply
}

function readReadReply(
  reader: ByteReader,
  kind: (typeof READ_REPLIES)[number],
  readAt: ReadReply['readAt'],
): ReadReply {
  if (kind === 'confirmed') {
    return { kind, changed: reader.bool() ? readKey(reader) : undefined, readAt }
  }
  if (kind === 'export') {
    return { kind, next: readExportPosition(reader), block: reader.bytes(), readAt }
  }
  if (kind === 'conflicts') {
    const since = readTimestamp(reader)
    return { kind, records: readList(reader, readConflict), since, readAt }
  }
  const rows = readList(reader, readRow)
  if (kind === 'rows') return { kind, rows, readAt }
  if (kind === 'rows-with-interval') {
    const valid = { from: readTimestamp(reader), until: readTimestamp(reader) }
    return { kind: 'rows', rows, readAt, valid }
  }
  if (kind === 'reserved') {
    const state = readMember(reader, RESERVATION_STATES, 'reservation state')
    const reply = { kind, rows, readAt, isHeld: state !== 'not-held' }
    return state === 'held-after-wait' ? { ...reply, hasWaited: true } : reply
  }
  if (kind === 'changes') return { kind, rows, readAt, sent: reader.varint(), end: reader.varint() }
  if (kind === 'ordered') return readOrderedReply(reader, rows, readAt)
  const next = reader.bool() ? { token: reader.u32be(), key: readKey(reader) } : undefined
  return { kind, rows, readAt, next }
}

function writeConflict(to: ByteWriter, record: ConflictRecord): void {
  writeOperationId(to.varint(record.at), record.id)
  writeDetectedConflict(to, record)
}

function readConflict(reader: ByteReader): ConflictRecord {
  const at = readTimestamp(reader)
  return { at, id: readOperationId(reader), ...readDetectedConflict(reader) }
}

/** Follows a row's context. The last three precede an optional field and another form. */
const ROW_FORMS = ['no-value', 'value', 'edited-since', 'pruned-dot', 'created-at'] as const

function writeRow(to: ByteWriter, row: ReadRow): void {
  to.latin1(row.key).varint(row.timestamp).varint(row.expiry).utf8(row.author).bytes(row.context)
  if (row.prunedDot !== undefined) {
    to.u8(ROW_FORMS.indexOf('pruned-dot')).utf8(row.prunedDot.actor).varint(row.prunedDot.counter)
  }
  if (row.editedSince !== undefined) {
    to.u8(ROW_FORMS.indexOf('edited-since')).varint(row.editedSince)
  }
  if (row.createdAt !== undefined) to.u8(ROW_FORMS.indexOf('created-at')).varint(row.createdAt)
  writeOptionalValue(to, row.value)
}

function readRow(reader: ByteReader): ReadRow {
  const key = readKey(reader)
  const timestamp = readTimestamp(reader)
  const expiry = readTimestamp(reader)
  const author = reader.utf8()
  const context = reader.bytes()
  let form = readMember(reader, ROW_FORMS, 'row')
  let optional: Pick<ReadRow, 'prunedDot' | 'editedSince' | 'createdAt'> | undefined
  if (form === 'pruned-dot') {
    optional = { prunedDot: { actor: reader.utf8(), counter: reader.varint() } }
    form = readMember(reader, ROW_FORMS, 'row')
  }
  if (form === 'edited-since') {
    optional = { ...optional, editedSince: reader.varint() }
    form = readMember(reader, ROW_FORMS, 'row')
  }
  if (form === 'created-at') {
    optional = { ...optional, createdAt: reader.varint() }
    form = readMember(reader, ROW_FORMS, 'row')
  }
  if (form !== 'value' && form !== 'no-value')
    throw new MalformedBytes(`misplaced ${form} in a row`)
  const value = form === 'value' ? readValue(reader) : undefined
  const row = { key, timestamp, value, expiry, author, context }
  return optional === undefined ? row : { ...row, ...optional }
}

const RESULT = 0
const ROW = 1

function writeResultOrRow(to: ByteWriter, each: WriteResult | ReadRow): void {
  if ('outcome' in each) writeWriteResult(to.u8(RESULT), each)
  else writeRow(to.u8(ROW), each)
}

function readResultOrRow(reader: ByteReader): WriteResult | ReadRow {
  const which = reader.u8()
  if (which === RESULT) return readWriteResult(reader)
  if (which === ROW) return readRow(reader)
  throw new MalformedBytes(`unknown result kind ${which}`)
}

function writeRejection(to: ByteWriter, rejection: Rejection): void {
  to.u8(ERROR_TABLE[rejection.code].wire).utf8(rejection.message)
  writeList(to, rejection.conflicts, writeRejectedWrite)
}

function readRejection(reader: ByteReader): Rejection {
  const code = errorCodeOfWire(reader.u8())
  const message = reader.utf8()
  return { code, message, conflicts: readList(reader, readRejectedWrite) }
}

function writeOutcome(to: ByteWriter, outcome: WriteOutcome): void {
  to.u8(OUTCOMES.indexOf(outcome))
}

function readOutcome(reader: ByteReader): WriteOutcome {
  return readMember(reader, OUTCOMES, 'outcome')
}

function formOf(response: ParticipantResponse): (typeof RESPONSES)[number] {
  if (response.kind === 'prepared' && response.isFinished) return 'finished'
  return response.kind === 'rejected' && response.at !== undefined ? 'rejected-at' : response.kind
}

function writeResponse(to: ByteWriter, response: ParticipantResponse): void {
  to.u8(RESPONSES.indexOf(formOf(response)))
  switch (response.kind) {
    case 'prepared':
      to.varint(response.prepareTimestamp).varint(response.leastExpiry)
      writeBranch(to, response)
      writeList(to, response.participants, writeParticipant)
      writeList(to, response.results, writeWriteResult)
      if (response.isFinished) writePreviousWrite(to, response.previousWrite)
      else to.bool(response.inherited === true)
      return
    case 'committed':
      writeBranch(to.varint(response.at), response)
      writeList(to, response.participants, writeParticipant)
      writeList(to, response.outcomes, writeOutcome)
      return
    case 'rejected':
      writeRejection(to, response.rejection)
      if (response.at !== undefined) to.varint(response.at)
      return
    case 'other-list':
      writeList(to, response.participants, writeParticipant)
      return
    case 'no-vote':
      to.u8(NO_VOTE_CODES.indexOf(response.code))
      return
    case 'locked':
      writeOperationId(to, response.holder)
      return
    case 'gone':
    case 'stale-epoch':
      return
    default:
      unreachable(response)
  }
}

function writePreviousWrite(to: ByteWriter, write: Vote['previousWrite']): void {
  to.bool(write !== undefined)
  if (write !== undefined) to.varint(write.keyspace).latin1(write.key).varint(write.at)
}

function readFinishedVote(reader: ByteReader, vote: Vote): Vote {
  if (!reader.bool()) return { ...vote, isFinished: true }
  const [keyspace, key] = [readKeyspace(reader), readKey(reader)]
  return { ...vote, isFinished: true, previousWrite: { keyspace, key, at: readTimestamp(reader) } }
}

function readResponse(reader: ByteReader): ParticipantResponse {
  const kind = readMember(reader, RESPONSES, 'response')
  switch (kind) {
    case 'prepared':
    case 'finished': {
      const prepareTimestamp = readTimestamp(reader)
      const leastExpiry = readTimestamp(reader)
      const branch = readBranch(reader)
      const participants = readParticipants(reader)
      const results = readList(reader, readWriteResult)
      const vote = {
        kind: 'prepared',
        prepareTimestamp,
        leastExpiry,
        participants,
        succeeded: branch.succeeded,
        plan: branch.plan,
        results,
      } as const
      if (kind === 'finished') return withFacts(readFinishedVote(reader, vote), branch)
      return withFacts(reader.bool() ? { ...vote, inherited: true as const } : vote, branch)
    }
    case 'committed': {
      const at = readTimestamp(reader)
      const branch = readFinalBranch(reader)
      const participants = readParticipants(reader)
      return { kind, at, ...branch, participants, outcomes: readList(reader, readOutcome) }
    }
    case 'rejected':
      return { kind, rejection: readRejection(reader) }
    case 'rejected-at':
      return { kind: 'rejected', rejection: readRejection(reader), at: readTimestamp(reader) }
    case 'other-list':
      return { kind, participants: readParticipants(reader) }
    case 'no-vote':
      return { kind, code: readMember(reader, NO_VOTE_CODES, 'no-vote') }
    case 'locked':
      return { kind, holder: readOperationId(reader) }
    case 'gone':
    case 'stale-epoch':
      return { kind }
    default:
      return unreachable(kind)
  }
}
