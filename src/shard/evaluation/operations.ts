/**
 * The operations of a shard: how each is encoded in the log, evaluated, and rebuilt for a retry.
 */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { timestamp, type Key, type KeyspaceId } from '../../base/ids.ts'
import { type ListEdit } from '../../versions/edit.ts'
import type { EncodedEdit } from '../../versions/encoded-edit.ts'
import { fieldsBytes } from '../../versions/json/field-order.ts'
import { asList, popList } from '../../versions/list-access.ts'
import { editValue } from '../../versions/operations.ts'
import { elementBytes, readElements, writeElements } from '../../versions/types/list.ts'
import { valueBytes, writeValue } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Version, WriteOutcome } from '../../versions/version.ts'
import type { OperationOf, TransactOperation, WriteOperation } from '../messages/command.ts'
import {
  patchBytes,
  readEditTimes,
  readPatchStep,
  readRule,
  rulesBytes,
  writeEditTimes,
  writePatchStep,
  writeRule,
} from '../messages/document-codec.ts'
import { offlineBytes, readOffline, writeOffline } from '../messages/offline-codec.ts'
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
  // A prefix: the list edit or patch that follows omits its value.
  'omit-value',
  // Puts with `ttlMicros`, which follows the value, and with `keepExpiry`.
  'put-with-ttl',
  'put-keeping-expiry',
  ...(['patch', 'mergePatch', 'increment-with-ttl'] as const),
  // A prefix with the merge rules of the put that follows.
  'merge-rules',
  // A prefix with the edit times of the put that follows, with or without merge rules.
  'edit-times',
  ...(['patch-if-exists', 'mergePatch-if-exists'] as const),
  // A prefix with `deletedAt` and `examinedAt` of the put that follows, before its other prefixes.
  'offline-times',
  // A prefix with the offline part of the put or delete that follows, before all others.
  'offline',
] as const
const EDIT_TIMES = TAGS.indexOf('edit-times')
const OFFLINE_TIMES = TAGS.indexOf('offline-times')
const OFFLINE = TAGS.indexOf('offline')
const MERGE_RULES = TAGS.indexOf('merge-rules')
const OMIT_VALUE = TAGS.indexOf('omit-value')
type Prefix = 'omit-value' | 'merge-rules' | 'edit-times' | 'offline-times' | 'offline'
type Tag = Exclude<(typeof TAGS)[number], Prefix>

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
    bytes: ({ key, context, value, mergeRules, editTimes, offline }) =>
      key.length +
      context.length +
      valueBytes(value) +
      (mergeRules ? rulesBytes(mergeRules) : 0) +
      (editTimes ? fieldsBytes(editTimes.fields) : 0) +
      (offline ? offlineBytes(offline) : 0),
    evaluate: evaluatePut,
    rebuild: (put) => ({ value: isBlind(put) && !put.ifAbsent ? put.value : 'lost' }),
  },
  delete: {
    encode: (writer, write) => writeComparedParts(writer, write, timestamp(0), false),
    decode: readDelete,
    bytes: ({ key, context, offline }) =>
      key.length + context.length + (offline ? offlineBytes(offline) : 0),
    evaluate: evaluateCompared,
    rebuild: (write) => ({ value: isBlind(write) ? 'absent' : 'lost' }),
  },
  increment: {
    encode(writer, { by, ttlMicros }) {
      writer.i64(by)
      if (ttlMicros !== undefined) writer.varint(ttlMicros)
    },
    decode(reader, keyspace, key, tag) {
      const increment = { op: 'increment', keyspace, key, by: reader.i64() } as const
      return tag === increment.op ? increment : { ...increment, ttlMicros: reader.varint() }
    },
    bytes: keyBytes,
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  },
  append: listEdit('append'),
  prepend: listEdit('prepend'),
  remove: listEdit('remove'),
  patch: {
    encode: (writer, { steps }) => writeList(writer, steps, writePatchStep),
    decode(reader, keyspace, key, tag) {
      const edit = { op: 'patch', keyspace, key, steps: readList(reader, readPatchStep) } as const
      return tag === edit.op ? edit : { ...edit, ifExists: true }
    },
    bytes: ({ key, steps }) => key.length + patchBytes(steps),
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  },
  mergePatch: {
    encode: (writer, { patch }) => writer.latin1(patch.value),
    decode(reader, keyspace, key, tag) {
      const patch = { type: 'json', value: reader.latin1() } as const
      const edit = { op: 'mergePatch', keyspace, key, patch } as const
      return tag === edit.op ? edit : { ...edit, ifExists: true }
    },
    bytes: ({ key, patch }) => key.length + valueBytes(patch),
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  },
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
export const CODECS: Readonly<Record<Tag, Codec<TransactOperation>>> = {
  ...TABLE,
  'put-with-ttl': TABLE.put,
  'put-keeping-expiry': TABLE.put,
  'increment-with-ttl': TABLE.increment,
  'patch-if-exists': TABLE.patch,
  'mergePatch-if-exists': TABLE.mergePatch,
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
    encode: (writer, { elements }) => writeElements(writer, elements),
    decode: (from, keyspace, key) => ({ op, keyspace, key, elements: readElements(from) }),
    bytes: ({ key, elements }) => key.length + elementBytes(elements),
    evaluate: evaluateEdit,
    rebuild: rebuildEdit,
  }
}

function rebuildEdit(edit: EncodedEdit, before: IntermediateValue): Rebuilt {
  if (before === 'lost') return { value: 'lost' }
  const edited = editValue(before === 'absent' ? undefined : before, edit, Infinity)
  return { value: edited.kind === 'edited' ? edited.value : 'lost' }
}

export function isBlind({ context, ownDots, offline }: OperationOf<'put' | 'delete'>): boolean {
  return context.length === 0 && ownDots.length === 0 && offline === undefined
}

/**
 * Whether the result of a write tells its writer the value of the new version. Only then may the
 * writer get that version's context: paired with another value, it would erase unseen changes.
 */
export function revealsVersion(write: WriteOperation, outcome: WriteOutcome): boolean {
  return outcome !== 'LOST' && write.op !== 'pop' && !('omitValue' in write)
}

export function writeOperation(
  writer: ByteWriter,
  operation: TransactOperation,
  keyspace = operation.keyspace,
): void {
  let tag: Tag = operation.op
  if ('offline' in operation) writeOffline(writer.u8(OFFLINE), operation.offline)
  if (operation.op === 'put') {
    if (operation.ttlMicros !== undefined) tag = 'put-with-ttl'
    else if (operation.keepExpiry === true) tag = 'put-keeping-expiry'
    const { deletedAt = 0, examinedAt = 0 } = operation
    if (deletedAt > 0 || examinedAt > 0)
      writer.u8(OFFLINE_TIMES).varint(deletedAt).varint(examinedAt)
    if (operation.editTimes) writeEditTimes(writer.u8(EDIT_TIMES), operation.editTimes)
    if (operation.mergeRules) writeList(writer.u8(MERGE_RULES), operation.mergeRules, writeRule)
  } else if ('omitValue' in operation) writer.u8(OMIT_VALUE)
  else if (operation.op === 'increment' && operation.ttlMicros !== undefined) {
    tag = 'increment-with-ttl'
  }
  if ('ifExists' in operation) tag = `${operation.op}-if-exists`
  writer.u8(TAGS.indexOf(tag)).varint(keyspace).latin1(operation.key)
  CODECS[tag].encode(writer, operation)
}

/** @throws MalformedBytes if the bytes are not an operation */
export function readTransactOperation(reader: ByteReader): TransactOperation {
  const tag = readMember(reader, TAGS, 'operation')
  if (tag === 'offline') return readOfflineWrite(reader)
  return tag === 'offline-times' ? readOfflinePut(reader) : readTagged(reader, tag)
}

function readOfflineWrite(reader: ByteReader): WriteOperation {
  const offline = readOffline(reader)
  const tag = readMember(reader, TAGS, 'operation')
  const write = tag === 'offline-times' ? readOfflinePut(reader) : readTagged(reader, tag)
  if (write.op === 'put' || write.op === 'delete') return { ...write, offline }
  throw new MalformedBytes(`only a put or delete can be an offline write, not ${write.op}`)
}

function readTagged(reader: ByteReader, tag: (typeof TAGS)[number]): TransactOperation {
  if (tag === 'omit-value') return readEditWithoutValue(reader)
  if (tag === 'merge-rules') return readPutWithRules(reader)
  return tag === 'edit-times' ? readPutWithTimes(reader) : readAfterPrefix(reader, tag)
}

function readOfflinePut(reader: ByteReader): WriteOperation {
  const [deletedAt, examinedAt] = [reader.varint(), reader.varint()]
  const put = readTagged(reader, readMember(reader, TAGS, 'operation'))
  if (put.op !== 'put') throw new MalformedBytes(`only a put can have offline times, not ${put.op}`)
  return { ...put, ...(deletedAt > 0 && { deletedAt }), ...(examinedAt > 0 && { examinedAt }) }
}

function readEditWithoutValue(reader: ByteReader): WriteOperation {
  const edit = readAfterPrefix(reader)
  if ('elements' in edit || edit.op === 'patch' || edit.op === 'mergePatch') {
    return { ...edit, omitValue: true }
  }
  throw new MalformedBytes(`only a list edit or patch can omit its value, not ${edit.op}`)
}

function readPutWithRules(reader: ByteReader): WriteOperation {
  const mergeRules = readList(reader, readRule)
  const put = readAfterPrefix(reader)
  if (put.op === 'put') return { ...put, mergeRules }
  throw new MalformedBytes(`only a put can have merge rules, not ${put.op}`)
}

function readPutWithTimes(reader: ByteReader): WriteOperation {
  const editTimes = readEditTimes(reader)
  const tag = readMember(reader, TAGS, 'operation')
  const put = tag === 'merge-rules' ? readPutWithRules(reader) : readAfterPrefix(reader, tag)
  if (put.op === 'put') return { ...put, editTimes }
  throw new MalformedBytes(`only a put can have edit times, not ${put.op}`)
}

function readAfterPrefix(
  reader: ByteReader,
  tag = readMember(reader, TAGS, 'operation'),
): TransactOperation {
  if (
    tag === 'omit-value' ||
    tag === 'merge-rules' ||
    tag === 'edit-times' ||
    tag === 'offline-times' ||
    tag === 'offline'
  ) {
    throw new MalformedBytes('an operation has two prefixes')
  }
  return CODECS[tag].decode(reader, readKeyspace(reader), readKey(reader), tag)
}

/** @throws MalformedBytes if the bytes are not a write */
export function readWriteOperation(reader: ByteReader): WriteOperation {
  const operation = readTransactOperation(reader)
  if (operation.op === 'get') throw new MalformedBytes('expected a write, found a get')
  return operation
}
