/**
 * The binary encoding of the parts that several commands share: the operation identity, the fields
 * of puts and deletes, and the conditions of one-shot transactions.
 */
import { unreachable } from '../../base/assert.ts'
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { readValue, writeValue } from '../../versions/value-codec.ts'
import type { Compare, OperationOf, RecordedCommand } from './command.ts'
import {
  policyNumber,
  policyOfNumber,
  readKey,
  readKeyspace,
  readList,
  readMember,
  readTimestamp,
  writeList,
  writeOperationId,
} from '../rows/field-codecs.ts'

export function writeIdentity(writer: ByteWriter, command: RecordedCommand): void {
  writeOperationId(writer, command.id)
  writer.varint(command.lowWater).utf8(command.author)
}

/**
 * Flags for the optional fields of a put or delete. The policy number occupies the bits above them.
 */
const HAS_EXPIRY = 1
const HAS_CONTEXT = 2
const HAS_OWN_DOTS = 4
const IF_ABSENT = 8
const POLICY_SHIFT = 4

const NO_CONTEXT = Buffer.alloc(0)
const NO_DOTS: readonly number[] = []

/** Writes the optional fields of a put or delete. */
export function writeComparedParts(
  writer: ByteWriter,
  { context, ownDots, policy }: OperationOf<'put' | 'delete'>,
  expiry: Timestamp,
  ifAbsent: boolean,
): void {
  writer.u8(
    (expiry === 0 ? 0 : HAS_EXPIRY) |
      (context.length === 0 ? 0 : HAS_CONTEXT) |
      (ownDots.length === 0 ? 0 : HAS_OWN_DOTS) |
      (ifAbsent ? IF_ABSENT : 0) |
      (policyNumber(policy) << POLICY_SHIFT),
  )
  if (expiry !== 0) writer.varint(expiry)
  if (context.length > 0) writer.bytes(context)
  if (ownDots.length > 0) writeList(writer, ownDots, (to, counter) => to.varint(counter))
}

export function readPut(
  reader: ByteReader,
  keyspace: KeyspaceId,
  key: Key,
  tag: string,
): OperationOf<'put'> {
  const flags = reader.u8()
  const expiry = (flags & HAS_EXPIRY) === 0 ? timestamp(0) : readTimestamp(reader)
  const context = (flags & HAS_CONTEXT) === 0 ? NO_CONTEXT : reader.bytes()
  const ownDots = (flags & HAS_OWN_DOTS) === 0 ? NO_DOTS : readOwnDots(reader)
  const policy = policyOfNumber(flags >> POLICY_SHIFT)
  const value = readValue(reader)
  const ifAbsent = (flags & IF_ABSENT) !== 0
  const op = 'put'
  const put = { op, keyspace, key, value, expiry, context, ownDots, policy, ifAbsent } as const
  if (tag === 'put-with-ttl') return { ...put, ttlMicros: reader.varint() }
  return tag === op ? put : { ...put, keepExpiry: true }
}

export function readDelete(
  reader: ByteReader,
  keyspace: KeyspaceId,
  key: Key,
): OperationOf<'delete'> {
  const flags = reader.u8()
  if ((flags & (HAS_EXPIRY | IF_ABSENT)) !== 0)
    throw new MalformedBytes('a delete has flags that only a put allows')
  const context = (flags & HAS_CONTEXT) === 0 ? NO_CONTEXT : reader.bytes()
  const ownDots = (flags & HAS_OWN_DOTS) === 0 ? NO_DOTS : readOwnDots(reader)
  const policy = policyOfNumber(flags >> POLICY_SHIFT)
  return { op: 'delete', keyspace, key, context, ownDots, policy }
}

function readOwnDots(reader: ByteReader): readonly number[] {
  return readList(reader, (from) => from.varint())
}

const COMPARES = ['exists', 'absent', 'value', 'timestamp'] as const
const RELATIONS = ['=', '!=', '<', '>', '<=', '>='] as const

export function writeCompare(writer: ByteWriter, compare: Compare): void {
  writer.u8(COMPARES.indexOf(compare.kind)).varint(compare.keyspace).latin1(compare.key)
  switch (compare.kind) {
    case 'exists':
    case 'absent':
      return
    case 'value':
      writer.u8(RELATIONS.indexOf(compare.relation))
      writeValue(writer, compare.value)
      return
    case 'timestamp':
      writer.u8(RELATIONS.indexOf(compare.relation)).varint(compare.timestamp)
      return
    default:
      unreachable(compare)
  }
}

/** @throws MalformedBytes if the bytes are not a condition */
export function readCompare(reader: ByteReader): Compare {
  const kind = readMember(reader, COMPARES, 'condition')
  const keyspace = readKeyspace(reader)
  const key = readKey(reader)
  if (kind === 'exists' || kind === 'absent') return { kind, keyspace, key }
  const relation = readMember(reader, RELATIONS, 'relation')
  return kind === 'value'
    ? { kind, keyspace, key, relation, value: readValue(reader) }
    : { kind, keyspace, key, relation, timestamp: readTimestamp(reader) }
}
