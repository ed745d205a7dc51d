/**
 * Encoders and decoders for the fields that commands, rows and messages share. On invalid input,
 * every `read…` function throws `MalformedBytes` and nothing else. An element count is accepted
 * only if the remaining bytes could hold that many elements.
 */
import { MalformedBytes, UnknownKind, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import {
  keyspaceId,
  nodeId,
  shardId,
  timestamp,
  token,
  type Key,
  type KeyspaceId,
  type OperationId,
  type Timestamp,
} from '../../base/ids.ts'
import { appended } from '../../base/short-list.ts'
import type { PartitionRule } from '../../model/token.ts'
import {
  NO_PLAN,
  type CoordinatorId,
  type Participant,
  type Plan,
  type RangeCheck,
  type ReadCheck,
  type RequestFacts,
  type WriteResult,
} from '../../txn/types.ts'
import { readValue, writeValue } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import { OUTCOMES, POLICIES, type Policy } from '../../versions/version.ts'

export function readTimestamp(reader: ByteReader): Timestamp {
  return timestamp(reader.varint())
}

export function readKeyspace(reader: ByteReader): KeyspaceId {
  return keyspaceId(reader.varint())
}

/** Writes a signed integer in zigzag encoding. */
export function writeSigned(writer: ByteWriter, value: number): void {
  writer.varint(value < 0 ? -2 * value - 1 : 2 * value)
}

export function readSigned(reader: ByteReader): number {
  const doubled = reader.varint()
  const half = Math.floor(doubled / 2)
  return doubled % 2 === 0 ? half : -half - 1
}

export function readKey(reader: ByteReader): Key {
  return reader.latin1() as Key
}

/** Reads a list whose elements take at least one byte each. */
export function readList<T>(reader: ByteReader, readElement: (reader: ByteReader) => T): T[] {
  const count = reader.varint()
  if (count > reader.remaining) {
    throw new MalformedBytes(
      `a list of ${count} elements does not fit in ${reader.remaining} bytes`,
    )
  }
  let elements: T[] = []
  for (let i = 0; i < count; i++) elements = appended(elements, readElement(reader))
  return elements
}

export function writeList<T>(
  writer: ByteWriter,
  elements: readonly T[],
  writeElement: (writer: ByteWriter, element: T) => void,
): void {
  writer.varint(elements.length)
  for (let i = 0; i < elements.length; i++) writeElement(writer, elements[i]!)
}

/** Reads one byte as an index into `members`. */
export function readMember<T>(reader: ByteReader, members: readonly T[], what: string): T {
  const index = reader.u8()
  const member = members[index]
  if (member === undefined) throw new UnknownKind(`${what} ${index}`)
  return member
}

export function writeOperationId(writer: ByteWriter, id: OperationId): void {
  writer.latin1(id.client).varint(id.sequence).varint(id.expiry)
}

/** Consecutive ids usually belong to the same client, so the last client string is reused. */
let lastClient = ''

export function readOperationId(reader: ByteReader): OperationId {
  const client = (lastClient = reader.latin1Like(lastClient))
  const sequence = reader.varint()
  return { client, sequence, expiry: readTimestamp(reader) }
}

export function writeParticipant(writer: ByteWriter, participant: Participant): void {
  writer.varint(participant.shard).u32be(participant.token)
}

export function readParticipant(reader: ByteReader): Participant {
  const shard = shardId(reader.varint())
  return { shard, token: token(reader.u32be()) }
}

/** The branch of a one-shot transaction, and the plan by which it was chosen. */
interface ChosenBranch extends RequestFacts {
  readonly succeeded: boolean
  readonly plan: Plan
}

/** The flags of a branch. The plan and the hash follow in this order. */
const SUCCEEDED = 1
const HAS_PLAN = 2
const HAS_REQUEST_HASH = 4
const WROTE_NOTHING = 8

export function writeBranch(
  writer: ByteWriter,
  {
    succeeded,
    plan = NO_PLAN,
    requestHash,
    wroteNothing,
  }: Omit<ChosenBranch, 'plan'> & { readonly plan?: Plan },
): void {
  const facts =
    requestHash === undefined ? 0 : HAS_REQUEST_HASH | (wroteNothing ? WROTE_NOTHING : 0)
  writer.u8((succeeded ? SUCCEEDED : 0) | (plan === NO_PLAN ? 0 : HAS_PLAN) | facts)
  if (plan !== NO_PLAN) writer.varint(plan)
  if (requestHash !== undefined) writer.varint(requestHash)
}

export function readBranch(reader: ByteReader): ChosenBranch {
  const flags = reader.u8()
  const hasHash = (flags & HAS_REQUEST_HASH) !== 0
  if (flags >= (hasHash ? 2 * WROTE_NOTHING : HAS_REQUEST_HASH))
    throw new MalformedBytes(`invalid branch flags ${flags}`)
  const succeeded = (flags & SUCCEEDED) !== 0
  const plan = (flags & HAS_PLAN) === 0 ? NO_PLAN : reader.varint()
  if (!hasHash) return { succeeded, plan }
  const branch = { succeeded, plan, requestHash: reader.varint() }
  return (flags & WROTE_NOTHING) === 0 ? branch : { ...branch, wroteNothing: true }
}

/** Precedes a coordinator. A branch comes next, and none starts with this byte. */
const COORDINATOR_MARK = 0x80

export function writeCoordinator(writer: ByteWriter, coordinator: CoordinatorId | undefined): void {
  if (coordinator !== undefined)
    writer.u8(COORDINATOR_MARK).varint(coordinator.node).varint(coordinator.bootCounter)
}

export function readCoordinator(reader: ByteReader): CoordinatorId | undefined {
  if (reader.fork().u8() !== COORDINATOR_MARK) return undefined
  reader.skip(1)
  return { node: nodeId(reader.varint()), bootCounter: reader.varint() }
}

/** The branch of a finished operation, which has no plan. */
export function readFinalBranch(reader: ByteReader): Omit<ChosenBranch, 'plan'> {
  const { plan, ...branch } = readBranch(reader)
  if (plan !== NO_PLAN) throw new MalformedBytes('the outcome of an operation has a plan')
  return branch
}

export function writeReadCheck(writer: ByteWriter, check: ReadCheck): void {
  writer.varint(check.keyspace).latin1(check.key).varint(check.timestamp).varint(check.readAt)
}

export function readReadCheck(reader: ByteReader): ReadCheck {
  return {
    keyspace: readKeyspace(reader),
    key: readKey(reader),
    timestamp: readTimestamp(reader),
    readAt: readTimestamp(reader),
  }
}

export function writeRangeCheck(writer: ByteWriter, check: RangeCheck): void {
  writer.varint(check.keyspace).u32be(check.token).latin1(check.start).latin1(check.end)
  writer.varint(check.readAt)
  writeList(writer, check.rows, (to, row) => to.latin1(row.key).varint(row.timestamp))
}

export function readRangeCheck(reader: ByteReader): RangeCheck {
  return {
    keyspace: readKeyspace(reader),
    token: token(reader.u32be()),
    start: readKey(reader),
    end: readKey(reader),
    readAt: readTimestamp(reader),
    rows: readList(reader, (from) => ({ key: readKey(from), timestamp: readTimestamp(from) })),
  }
}

export function writeOptionalValue(writer: ByteWriter, value: Value | undefined): void {
  writer.bool(value !== undefined)
  if (value !== undefined) writeValue(writer, value)
}

export function readOptionalValue(reader: ByteReader): Value | undefined {
  return reader.bool() ? readValue(reader) : undefined
}

/** In a result, the outcomes are followed by these, with `keptExpiry`. */
const KEEPING_OUTCOMES = ['MERGED', 'APPLIED', 'WON'] as const
const RESULT_KINDS = [
  ...OUTCOMES.map((outcome) => ({ outcome })),
  ...KEEPING_OUTCOMES.map((outcome) => ({ outcome, keptExpiry: true as const })),
]

export function writeWriteResult(writer: ByteWriter, result: WriteResult): void {
  writeResultHead(writer, result)
  writeOptionalValue(writer, result.value)
}

export function readWriteResult(reader: ByteReader): WriteResult {
  return { ...readResultHead(reader), value: readOptionalValue(reader) }
}

/** Writes all of a result but its value. */
export function writeResultHead(writer: ByteWriter, result: WriteResult): void {
  const kind = result.keptExpiry
    ? OUTCOMES.length + KEEPING_OUTCOMES.findIndex((outcome) => outcome === result.outcome)
    : OUTCOMES.indexOf(result.outcome)
  writer.u8(kind).varint(result.timestamp)
}

export function readResultHead(reader: ByteReader): Omit<WriteResult, 'value'> {
  return { ...readMember(reader, RESULT_KINDS, 'outcome'), timestamp: readTimestamp(reader) }
}

/** 0 = none, otherwise 1 + the index in `POLICIES`. */
export function policyNumber(policy: Policy | undefined): number {
  return policy === undefined ? 0 : POLICIES.indexOf(policy) + 1
}

export function policyOfNumber(number: number): Policy | undefined {
  if (number === 0) return undefined
  const policy = POLICIES[number - 1]
  if (policy === undefined) throw new MalformedBytes(`unknown policy ${number}`)
  return policy
}

const PARTITION_KINDS = ['key', 'first', 'all'] as const

export function writePartitionRule(writer: ByteWriter, rule: PartitionRule): void {
  writer.u8(PARTITION_KINDS.indexOf(rule.kind))
  if (rule.kind === 'first') writer.varint(rule.parts).utf8(rule.separator)
}

export function readPartitionRule(reader: ByteReader): PartitionRule {
  const kind = readMember(reader, PARTITION_KINDS, 'partition rule')
  if (kind !== 'first') return { kind }
  const parts = reader.varint()
  const separator = reader.utf8()
  if (parts < 1 || separator === '')
    throw new MalformedBytes('a partition rule has no parts or no separator')
  return { kind, parts, separator }
}
