/**
 * The operations of a shard: how each is encoded in the log, evaluated, and rebuilt for a retry.
 */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Key, type KeyspaceId } from '../../base/ids.ts'
import { LIST_EDITS, type Edit, type ListEdit } from '../../versions/edit.ts'
import { asList, popList } from '../../versions/list-access.ts'
import { editValue } from '../../versions/operations.ts'
import { readScalar, valueBytes, writeValue } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Version } from '../../versions/version.ts'
import type { OperationOf, TransactOperation, WriteOperation } from '../messages/command.ts'
import { readDelete, readPut, writeComparedParts } from '../messages/operation-codec.ts'
import { readKey, readKeyspace, readList, readMember, writeList } from '../rows/field-codecs.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { EntryContext } from './entry-context.ts'
import {
  evaluateCompared,
  evaluateEdit,
  evaluatePop,
  evaluatePut,
  type Evaluated,
} from './evaluate-operation.ts'

/** An operation's index is its byte in the log, so only append to this list. */
const TAGS = [
  ...(['put', 'delete', 'increment', 'append', 'prepend', 'remove', 'get', 'pop'] as const),
  // A prefix: the list edit that follows omits its value.
  'omit-value',
  // Puts with `ttlMicros`, which follows the value, and with `keepExpiry`.
  'put-with-ttl',
  'put-keeping-expiry',
] as const
const OMIT_VALUE = TAGS.indexOf('omit-value')
type Tag = (typeof TAGS)[number]

/** A key's value partway through the transaction; `lost` = it cannot be computed. */
export type IntermediateValue = Value | 'absent' | 'lost'

interface Rebuilt {
  readonly value: IntermediateValue
  /** What the write returned, if that is not the key's value. */
  readonly result?: Value | 'lost'
}

interface Codec<Operation> {
  /** Writes the fields that follow the tag, keyspace and key. */
  encode(writer: ByteWriter, operation: Operation): void
  decode(reader: ByteReader, keyspace: KeyspaceId, key: Key, tag: Tag): Operation
  /** The bytes that count toward the transaction size limit. */
  bytes(operation: Operation): number
}

interface WriteSpec<Write> extends Codec<Write> {
  /**
   * @param tentative the version that earlier operations of the same transaction produced for the
   *   key, with a timestamp below the write timestamp; undefined = the write applies to the head
   */
  evaluate(
    context: EntryContext,
    write: Write,
    author: string,
    entry: HeadEntry,
    tentative: Version | undefined,
  ): Evaluated
  /** Recomputes the effect of a committed write, whose outcome record has no values. */
  rebuild(write: Write, before: IntermediateValue): Rebuilt
}

const keyBytes = ({ key }: { readonly key: Key }): number => key.length

const TABLE: { readonly [Op in WriteOperation['op']]: WriteSpec<OperationOf<Op>> } = {
  put: {
    encode(writer, put) {
      writeComparedParts(writer, put, put.expiry, put.ifAbsent)
      writeValue(writer, put.value)
      if (put.ttlMicros !== undefined) writer.varint(put.ttlMicros)
    },
    decode: readPut,
    bytes: ({ key, context, value }) => key.length + context.length + valueBytes(value),
    evaluate: evaluatePut,
    rebuild: (put) => ({ value: isBlind(put) && !put.ifAbsent ? put.value : 'lost' }),
  },
  delete: {
    encode: (writer, write) => writeComparedParts(writer, write, timestamp(0), false),
    decode: readDelete,
    bytes: ({ key, context }) => key.length + context.length,
    evaluate: evaluateCompared,
    rebuild: (write) => ({ value: isBlind(write) ? 'absent' : 'lost' }),
  },
  increment: {
    encode: (writer, { by }) => writer.i64(by),
    decode: (reader, keyspace, key) => ({ op: 'increment', keyspace, key, by: reader.i64() }),
    bytes: keyBytes,
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  },
  append: listEdit('append'),
  prepend: listEdit('prepend'),
  remove: listEdit('remove'),
  pop: {
    encode: (writer, { back, count }) => writer.bool(back).varint(count),
    decode(reader, keyspace, key) {
      return { op: 'pop', keyspace, key, back: reader.bool(), count: reader.varint() }
    },
    bytes: keyBytes,
    evaluate: evaluatePop,
    rebuild(pop, before) {
      const list = before === 'lost' ? undefined : asList(before === 'absent' ? undefined : before)
      if (list === undefined) return { value: 'lost', result: 'lost' }
      const { taken, rest } = popList(list, pop)
      return { value: rest ?? before, result: taken }
    },
  },
}

/** Index these with the `op` of the operation that is passed to the entry. */
export const WRITES: Readonly<Record<WriteOperation['op'], WriteSpec<WriteOperation>>> = TABLE
export const CODECS: Readonly<Record<Exclude<Tag, 'omit-value'>, Codec<TransactOperation>>> = {
  ...TABLE,
  'put-with-ttl': TABLE.put,
  'put-keeping-expiry': TABLE.put,
  get: {
    encode: () => undefined,
    decode: (_reader, keyspace, key) => ({ op: 'get', keyspace, key }),
    bytes: keyBytes,
  },
}

function listEdit<Op extends ListEdit['op']>(
  op: Op,
): WriteSpec<OperationOf<ListEdit['op']> & { op: Op }> {
  return {
    encode: (writer, { elements }) => writeList(writer, elements, writeValue),
    decode: (from, keyspace, key) => ({ op, keyspace, key, elements: readList(from, readScalar) }),
    bytes: ({ key, elements }) => elements.reduce((sum, it) => sum + valueBytes(it), key.length),
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  }
}

function rebuildEdit(edit: Edit, before: IntermediateValue): Rebuilt {
  if (before === 'lost') return { value: 'lost' }
  const edited = editValue(before === 'absent' ? undefined : before, edit, Infinity)
  return { value: edited.kind === 'edited' ? edited.value : 'lost' }
}

export function isBlind({ context, ownDots }: OperationOf<'put' | 'delete'>): boolean {
  return context.length === 0 && ownDots.length === 0
}

export function writeOperation(writer: ByteWriter, operation: TransactOperation): void {
  let tag: Tag = operation.op
  if (operation.op === 'put') {
    if (operation.ttlMicros !== undefined) tag = 'put-with-ttl'
    else if (operation.keepExpiry === true) tag = 'put-keeping-expiry'
  } else if ('omitValue' in operation) writer.u8(OMIT_VALUE)
  writer.u8(TAGS.indexOf(tag)).varint(operation.keyspace).latin1(operation.key)
  CODECS[tag].encode(writer, operation)
}

/** @throws MalformedBytes if the bytes are not an operation */
export function readTransactOperation(reader: ByteReader): TransactOperation {
  const tag = readMember(reader, TAGS, 'operation')
  if (tag === 'omit-value') return readEditWithoutValue(reader)
  return CODECS[tag].decode(reader, readKeyspace(reader), readKey(reader), tag)
}

function readEditWithoutValue(reader: ByteReader): WriteOperation {
  const tag = readMember(reader, TAGS, 'operation')
  const op = LIST_EDITS.find((edit) => edit === tag)
  if (op === undefined) throw new MalformedBytes(`only a list edit can omit its value, not ${tag}`)
  return { ...TABLE[op].decode(reader, readKeyspace(reader), readKey(reader), op), omitValue: true }
}

/** @throws MalformedBytes if the bytes are not a write */
export function readWriteOperation(reader: ByteReader): WriteOperation {
  const operation = readTransactOperation(reader)
  if (operation.op === 'get') throw new MalformedBytes('expected a write, found a get')
  return operation
}
