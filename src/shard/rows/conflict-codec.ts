/**
 * The binary encoding of conflicts, used in the conflict log, in prepare records and in replies.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import type { OperationId, Timestamp } from '../../base/ids.ts'
import type { DetectedConflict, RejectedWrite } from '../../txn/types.ts'
import type { JsonValue } from '../../versions/value.ts'
import { truncateSide, SIDE_BOUNDS } from '../../versions/truncate-explanation.ts'
import { readClock, writeClock } from '../../versions/version-codec.ts'
import {
  OUTCOMES,
  POLICIES,
  type ConflictExplanation,
  type ConflictingField,
  type ConflictReason,
  type ConflictRelation,
  type ConflictSide,
  type ExplanationDetail,
  type UnknownCause,
} from '../../versions/version.ts'
import {
  readKey,
  readKeyspace,
  readList,
  readMember,
  readOperationId,
  readOptionalValue,
  readTimestamp,
  writeList,
  writeOperationId,
  writeOptionalValue,
} from './field-codecs.ts'
import { decodeConflictKey } from './keys.ts'

/** One entry of the conflict log. */
export interface ConflictRecord extends DetectedConflict {
  /** Timestamp of the command that rejected the write, or at which the resolution took effect. */
  readonly at: Timestamp
  /** The operation that encountered the conflict. */
  readonly id: OperationId
}

/**
 * The index is the encoded value, so only append to these lists. An older SDK may throw at a word
 * that it does not know, so a gateway may send a new one only to a client that has named it, as
 * with `known_rules`.
 */
const RELATIONS: readonly ConflictRelation[] = ['STALE', 'CONCURRENT', 'EXISTS', 'UNKNOWN']
const REASONS: readonly ConflictReason[] = [
  'EXISTS',
  'INCOMPATIBLE',
  'INCOMPATIBLE_TYPES',
  'OVERLAPPING_EDITS',
  'OVERFLOW',
  'BASE_GONE',
  'UNKNOWN_CONTEXT',
  'POLICY_ABORT',
  'WORK_BOUND',
  'RESOLVED',
  'TEST_FAILED',
]
const CAUSES: readonly UnknownCause[] = [
  'MALFORMED',
  'OTHER_INCARNATION',
  'AHEAD',
  'PREVIOUS_DOT_MISSING',
  'OWN_DOT_OLD',
  'PRUNED',
  'COLLECTED',
  'UNSEEN_VALUE',
]

const HAS_BASE = 1
const HAS_THEIRS = 2
const HAS_CAUSE = 4
const HAS_OVERLAP = 8
const HAS_FIELDS = 16
const HAS_RECREATION = 32
const HAS_END = 64
const FLAGS_ALL = 127

/** The flags of a side. */
const IS_TRUNCATED = 1
const HAS_EXPIRY = 2

/**
 * Clocks are written with every actor's full name, because an explanation can outlive its
 * incarnation.
 */
const NO_INCARNATION = ''

const recordWriter = new ByteWriter(4096)

/** Encodes the value of a conflict log row; the row's key holds the timestamp, keyspace and key. */
export function encodeConflict(record: ConflictRecord): Buffer {
  const writer = recordWriter.reset()
  writeOperationId(writer, record.id)
  writeBody(writer, truncateConflict(record))
  return writer.finish()
}

/**
 * Truncates the base, the stored version and the merge result, because history has them in full.
 * The incoming value is kept whole, because it exists nowhere else if it was rejected or lost.
 */
export function truncateConflict(conflict: DetectedConflict): DetectedConflict {
  const { explanation, merged } = conflict
  const short = (side: ConflictSide | undefined): ConflictSide | undefined =>
    side === undefined || side.truncated === true ? side : truncateSide(side, SIDE_BOUNDS)
  const { base, theirs } = explanation
  return {
    ...conflict,
    explanation: { ...explanation, base: short(base), theirs: short(theirs) },
    merged: short(merged),
  }
}

/** @throws MalformedBytes if the bytes are not a conflict log row */
export function decodeConflict(key: Buffer, value: Buffer): ConflictRecord {
  const reader = new ByteReader(value)
  const id = readOperationId(reader)
  const body = readBody(reader)
  reader.expectEnd()
  return { ...decodeConflictKey(key), id, ...body }
}

/**
 * The `endsAt` of a conflict log row, or Infinity. It decodes none of the sides.
 * @throws MalformedBytes if the bytes are not a conflict log row
 */
export function endOfConflict(value: Buffer): number {
  const reader = new ByteReader(value)
  readOperationId(reader)
  // The outcome, policy, relation and reason have one byte each.
  reader.u32be()
  return (reader.u8() & HAS_END) === 0 ? Infinity : reader.varint()
}

export function writeDetectedConflict(writer: ByteWriter, conflict: DetectedConflict): void {
  writer.varint(conflict.keyspace).latin1(conflict.key)
  writeBody(writer, conflict)
}

/** @throws MalformedBytes if the bytes are not a conflict */
export function readDetectedConflict(reader: ByteReader): DetectedConflict {
  return { keyspace: readKeyspace(reader), key: readKey(reader), ...readBody(reader) }
}

export function writeRejectedWrite(writer: ByteWriter, rejected: RejectedWrite): void {
  writer.varint(rejected.keyspace).latin1(rejected.key).bytes(rejected.newest)
  writeExplanation(writer, rejected.conflict)
}

/** @throws MalformedBytes if the bytes are not a rejected write */
export function readRejectedWrite(reader: ByteReader): RejectedWrite {
  const keyspace = readKeyspace(reader)
  const key = readKey(reader)
  const newest = reader.bytes()
  return { keyspace, key, conflict: readExplanation(reader), newest }
}

type ConflictBody = Pick<DetectedConflict, 'policy' | 'outcome' | 'explanation' | 'merged'>

function writeBody(
  writer: ByteWriter,
  { policy, outcome, explanation, merged }: ConflictBody,
): void {
  writer.u8(outcome === undefined ? 0 : OUTCOMES.indexOf(outcome) + 1)
  writer.u8(POLICIES.indexOf(policy))
  writeExplanation(writer, explanation)
  writer.bool(merged !== undefined)
  if (merged !== undefined) writeSide(writer, merged)
}

function readBody(reader: ByteReader): ConflictBody {
  const number = reader.u8()
  const outcome = number === 0 ? undefined : OUTCOMES[number - 1]
  if (number !== 0 && outcome === undefined) throw new MalformedBytes(`unknown outcome ${number}`)
  const policy = readMember(reader, POLICIES, 'policy')
  const explanation = readExplanation(reader)
  const merged = reader.bool() ? readSide(reader) : undefined
  return { policy, outcome, explanation, merged }
}

function writeExplanation(writer: ByteWriter, explanation: ConflictExplanation): void {
  const { base, theirs, detail, recreatedAt, endsAt } = explanation
  writer.u8(RELATIONS.indexOf(explanation.relation)).u8(REASONS.indexOf(explanation.reason))
  writer.u8(
    (base === undefined ? 0 : HAS_BASE) |
      (theirs === undefined ? 0 : HAS_THEIRS) |
      (detail?.kind === 'unknown' ? HAS_CAUSE : 0) |
      (detail?.kind === 'overlap' ? HAS_OVERLAP : 0) |
      (detail?.kind === 'fields' ? HAS_FIELDS : 0) |
      (recreatedAt === undefined ? 0 : HAS_RECREATION) |
      (endsAt === undefined ? 0 : HAS_END),
  )
  if (endsAt !== undefined) writer.varint(endsAt)
  if (base !== undefined) writeSide(writer, base)
  if (theirs !== undefined) writeSide(writer, theirs)
  writeSide(writer, explanation.mine)
  if (recreatedAt !== undefined) writer.varint(recreatedAt)
  if (detail?.kind === 'unknown') writer.u8(CAUSES.indexOf(detail.cause))
  if (detail?.kind === 'overlap') writer.varint(detail.start).varint(detail.end)
  if (detail?.kind === 'fields') writeList(writer.varint(detail.count), detail.fields, writeField)
}

/** @throws MalformedBytes if the bytes are not an explanation */
function readExplanation(reader: ByteReader): ConflictExplanation {
  const relation = readMember(reader, RELATIONS, 'relation')
  const reason = readMember(reader, REASONS, 'reason')
  const flags = reader.u8()
  if (flags > FLAGS_ALL) throw new MalformedBytes(`invalid explanation flags ${flags}`)
  const end = (flags & HAS_END) === 0 ? undefined : { endsAt: reader.varint() }
  const base = (flags & HAS_BASE) === 0 ? undefined : readSide(reader)
  const theirs = (flags & HAS_THEIRS) === 0 ? undefined : readSide(reader)
  const mine = readSide(reader)
  const recreation = (flags & HAS_RECREATION) === 0 ? undefined : { recreatedAt: reader.varint() }
  const detail = readDetail(reader, flags)
  const explanation = { relation, reason, base, theirs, mine, ...recreation, ...end }
  return detail === undefined ? explanation : { ...explanation, detail }
}

function readDetail(reader: ByteReader, flags: number): ExplanationDetail | undefined {
  if ((flags & HAS_FIELDS) !== 0) {
    return { kind: 'fields', count: reader.varint(), fields: readList(reader, readField) }
  }
  if ((flags & HAS_CAUSE) !== 0)
    return { kind: 'unknown', cause: readMember(reader, CAUSES, 'cause') }
  if ((flags & HAS_OVERLAP) === 0) return undefined
  return { kind: 'overlap', start: reader.varint(), end: reader.varint() }
}

/** An absent value is empty, which no JSON text is. */
function writeField(writer: ByteWriter, field: ConflictingField): void {
  writer.utf8(field.path).bool(field.truncated)
  for (const side of [field.base, field.theirs, field.mine]) writer.latin1(side?.value ?? '')
}

function readField(reader: ByteReader): ConflictingField {
  const side = (): JsonValue | undefined => {
    const value = reader.latin1()
    return value === '' ? undefined : { type: 'json', value }
  }
  return {
    path: reader.utf8(),
    truncated: reader.bool(),
    base: side(),
    theirs: side(),
    mine: side(),
  }
}

function writeSide(writer: ByteWriter, side: ConflictSide): void {
  writer.varint(side.timestamp)
  writeClock(writer, side.clock, NO_INCARNATION)
  writer.utf8(side.author)
  writer.u8((side.truncated === true ? IS_TRUNCATED : 0) | (side.expiry ? HAS_EXPIRY : 0))
  if (side.expiry) writer.varint(side.expiry)
  writeOptionalValue(writer, side.value)
}

function readSide(reader: ByteReader): ConflictSide {
  const timestamp = readTimestamp(reader)
  const clock = readClock(reader, NO_INCARNATION)
  const author = reader.utf8()
  const flags = reader.u8()
  if (flags > (IS_TRUNCATED | HAS_EXPIRY)) throw new MalformedBytes(`invalid side flags ${flags}`)
  const expiry = (flags & HAS_EXPIRY) === 0 ? undefined : { expiry: reader.varint() }
  const side = { timestamp, clock, value: readOptionalValue(reader), author, ...expiry }
  return (flags & IS_TRUNCATED) === 0 ? side : { ...side, truncated: true }
}
