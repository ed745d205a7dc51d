/**
 * The binary encoding of the parts that several commands share: the operation identity, operations,
 * and the conditions of one-shot transactions.
 */
import { unreachable } from '../../base/assert.ts'
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import { readScalar, readValue, valueBytes, writeValue } from '../../versions/value-codec.ts'
import type { Compare, RecordedCommand, TransactOperation, WriteOperation } from './command.ts'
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
import { LIST_EDITS } from '../../versions/edit.ts'

export function writeIdentity(writer: ByteWriter, command: RecordedCommand): void {
  writeOperationId(writer, command.id)
  writer.varint(command.lowWater).utf8(command.author)
}

/** An operation's index is its byte in the log, so only append to this list. */
const OPERATIONS = [
  ...(['put', 'delete', 'increment', 'append', 'prepend', 'remove', 'get', 'pop'] as const),
  // A prefix: the list edit that follows omits its value.
  'omit-value',
  // Puts with `ttlMicros`, which follows the value, and with `keepExpiry`.
  'put-with-ttl',
  'put-keeping-expiry',
] as const
const OMIT_VALUE = OPERATIONS.indexOf('omit-value')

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

export function writeOperation(writer: ByteWriter, operation: TransactOperation): void {
  if ('omitValue' in operation) writer.u8(OMIT_VALUE)
  writer
    .u8(OPERATIONS.indexOf(kindOf(operation)))
    .varint(operation.keyspace)
    .latin1(operation.key)
  switch (operation.op) {
    case 'put':
      writeComparedParts(writer, operation, operation.expiry, operation.ifAbsent)
      writeValue(writer, operation.value)
      if (operation.ttlMicros !== undefined) writer.varint(operation.ttlMicros)
      return
    case 'delete':
      writeComparedParts(writer, operation, timestamp(0), false)
      return
    case 'increment':
      writer.i64(operation.by)
      return
    case 'append':
    case 'prepend':
    case 'remove':
      writeList(writer, operation.elements, writeValue)
      return
    case 'pop':
      writer.bool(operation.back).varint(operation.count)
      return
    case 'get':
      return
    default:
      unreachable(operation)
  }
}

function kindOf(operation: TransactOperation): (typeof OPERATIONS)[number] {
  if (operation.op !== 'put') return operation.op
  if (operation.ttlMicros !== undefined) return 'put-with-ttl'
  return operation.keepExpiry === true ? 'put-keeping-expiry' : 'put'
}

type Compared = Extract<WriteOperation, { op: 'put' | 'delete' }>

function writeComparedParts(
  writer: ByteWriter,
  { context, ownDots, policy }: Compared,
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

/** @throws MalformedBytes if the bytes are not an operation */
export function readTransactOperation(reader: ByteReader): TransactOperation {
  const op = readMember(reader, OPERATIONS, 'operation')
  if (op === 'omit-value') return readEditWithoutValue(reader)
  const keyspace = readKeyspace(reader)
  const key = readKey(reader)
  switch (op) {
    case 'put':
    case 'put-with-ttl':
    case 'put-keeping-expiry': {
      const flags = reader.u8()
      const expiry = (flags & HAS_EXPIRY) === 0 ? timestamp(0) : readTimestamp(reader)
      const context = (flags & HAS_CONTEXT) === 0 ? NO_CONTEXT : reader.bytes()
      const ownDots = readOwnDots(reader, flags)
      const policy = policyOfNumber(flags >> POLICY_SHIFT)
      const value = readValue(reader)
      const ifAbsent = (flags & IF_ABSENT) !== 0
      const put = {
        op: 'put',
        keyspace,
        key,
        value,
        expiry,
        context,
        ownDots,
        policy,
        ifAbsent,
      } as const
      if (op === 'put-with-ttl') return { ...put, ttlMicros: reader.varint() }
      return op === 'put' ? put : { ...put, keepExpiry: true }
    }
    case 'delete': {
      const flags = reader.u8()
      if ((flags & (HAS_EXPIRY | IF_ABSENT)) !== 0)
        throw new MalformedBytes('a delete has flags that only a put allows')
      const context = (flags & HAS_CONTEXT) === 0 ? NO_CONTEXT : reader.bytes()
      const ownDots = readOwnDots(reader, flags)
      return { op, keyspace, key, context, ownDots, policy: policyOfNumber(flags >> POLICY_SHIFT) }
    }
    case 'increment':
      return { op, keyspace, key, by: reader.i64() }
    case 'append':
    case 'prepend':
    case 'remove':
      return { op, keyspace, key, elements: readList(reader, readScalar) }
    case 'pop':
      return { op, keyspace, key, back: reader.bool(), count: reader.varint() }
    case 'get':
      return { op, keyspace, key }
    default:
      return unreachable(op)
  }
}

function readEditWithoutValue(reader: ByteReader): WriteOperation {
  const name = readMember(reader, OPERATIONS, 'operation')
  const op = LIST_EDITS.find((edit) => edit === name)
  if (op === undefined) throw new MalformedBytes(`only a list edit can omit its value, not ${name}`)
  const target = { keyspace: readKeyspace(reader), key: readKey(reader) }
  return { op, ...target, elements: readList(reader, readScalar), omitValue: true }
}

/** @throws MalformedBytes if the bytes are not a write */
export function readWriteOperation(reader: ByteReader): WriteOperation {
  const operation = readTransactOperation(reader)
  if (operation.op === 'get') throw new MalformedBytes('expected a write, found a get')
  return operation
}

function readOwnDots(reader: ByteReader, flags: number): readonly number[] {
  return (flags & HAS_OWN_DOTS) === 0 ? NO_DOTS : readList(reader, (from) => from.varint())
}

/** Bytes of an operation that count toward the transaction size limit. */
export function operationBytes(operation: TransactOperation): number {
  switch (operation.op) {
    case 'put':
      return operation.key.length + operation.context.length + valueBytes(operation.value)
    case 'delete':
      return operation.key.length + operation.context.length
    case 'append':
    case 'prepend':
    case 'remove':
      return operation.elements.reduce((sum, each) => sum + valueBytes(each), operation.key.length)
    case 'increment':
    case 'pop':
    case 'get':
      return operation.key.length
  }
}

const COMPARES = ['exists', 'absent', 'value', 'timestamp'] as const
const RELATIONS = ['=', '!=', '<', '>'] as const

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
