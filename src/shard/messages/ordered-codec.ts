/** The wire encoding of the fields that only scans in key order and queries have. */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { shardId, TOKEN_END, type Timestamp } from '../../base/ids.ts'
import type { TokenRange } from '../descriptor.ts'
import {
  readKey,
  readKeyspace,
  readList,
  readMember,
  readTimestamp,
  writeList,
} from '../rows/field-codecs.ts'
import type { OrderedRead, ReadReply, ReadRow } from './request.ts'
import type { IndexQuery, IndexShape, ValueBound } from '../../versions/indexes/types.ts'

type OrderedReply = Extract<ReadReply, { readonly kind: 'ordered' }>

/** The position of a form is its number on the wire. A retired read is refused. */
const READ_FORMS = ['rows', 'keys', 'retired', 'retired', 'query-rows', 'query-keys'] as const
/** Both numbers of `progress` are read, and the first is written. */
const REPLY_FORMS = ['not-indexed', 'rows', 'progress', 'positions', 'progress', 'count'] as const
const TYPES = ['none', 'number', 'string', 'boolean', 'time'] as const
const BOUNDS = ['none', 'exclusive', 'inclusive'] as const
const REVERSE = 1
const HAS_CURRENT_AT = 2
const MAY_WALK = 4
const IS_COUNT = 8
/** The progress of a build is sent in units of this fraction. */
const PROGRESS_UNITS = 1000

export function writeOrderedRead(writer: ByteWriter, read: OrderedRead): void {
  writer.varint(read.keyspace).latin1(read.start).latin1(read.end)
  const form = `${read.query ? 'query-' : ''}${read.keysOnly ? 'keys' : 'rows'}` as const
  writer.varint(read.limit).varint(read.maxBytes).u8(READ_FORMS.indexOf(form))
  const flags =
    (read.reverse ? REVERSE : 0) |
    (read.mayWalk === true ? MAY_WALK : 0) |
    (read.isCount === true ? IS_COUNT : 0)
  writer.u8(flags | (read.currentAt === undefined ? 0 : HAS_CURRENT_AT))
  if (read.currentAt !== undefined) writer.varint(read.currentAt)
  writeTokenRanges(writer, read.ranges)
  writeList(writer, read.shards, (to, shard) => to.varint(shard))
  if (read.query !== undefined) writeQuery(writer, read.query)
}

export function readOrderedRead(
  reader: ByteReader,
  at: Timestamp,
  anyReplica: boolean,
): OrderedRead {
  const bounds = {
    keyspace: readKeyspace(reader),
    start: readKey(reader),
    end: readKey(reader),
    limit: readPositive(reader),
    maxBytes: readPositive(reader),
  }
  const form = readMember(reader, READ_FORMS, 'form of an ordered read')
  if (form === 'retired') throw new MalformedBytes('a query of a retired index format')
  return {
    kind: 'ordered',
    at,
    anyReplica,
    ...bounds,
    keysOnly: form.endsWith('keys'),
    ...readFlagged(reader),
    ranges: readTokenRanges(reader),
    shards: readList(reader, (from) => shardId(from.varint())),
    ...(form.startsWith('query') && { query: readQuery(reader) }),
  }
}

function readFlagged(
  reader: ByteReader,
): Pick<OrderedRead, 'reverse' | 'currentAt' | 'mayWalk' | 'isCount'> {
  const flags = reader.u8()
  if (flags > (REVERSE | HAS_CURRENT_AT | MAY_WALK | IS_COUNT))
    throw new MalformedBytes('unknown flags of an ordered read')
  return {
    reverse: (flags & REVERSE) !== 0,
    ...((flags & MAY_WALK) !== 0 && { mayWalk: true }),
    ...((flags & IS_COUNT) !== 0 && { isCount: true }),
    ...((flags & HAS_CURRENT_AT) !== 0 && { currentAt: readTimestamp(reader) }),
  }
}

function writeQuery(writer: ByteWriter, query: IndexQuery): void {
  writeList(writer.latin1(query.prefix), query.fields, (to, field) => to.utf8(field))
  writeList(writer, query.equals, (to, value) => to.latin1(value))
  writeBound(writer, query.lower)
  writeBound(writer, query.upper)
  writer.latin1(query.startsWith ?? '').latin1(query.after ?? '')
  writeFieldTypes(writer, query.types)
}

function readQuery(reader: ByteReader): IndexQuery {
  return {
    prefix: readKey(reader),
    fields: readList(reader, (from) => from.utf8()),
    equals: readList(reader, (from) => from.latin1()),
    lower: readBound(reader),
    upper: readBound(reader),
    startsWith: reader.latin1() || undefined,
    after: readKey(reader) || undefined,
    ...readFieldTypes(reader),
  }
}

/** The state row of an index stores its types in the same way. */
export function writeFieldTypes(writer: ByteWriter, types: IndexShape['types'] = []): void {
  writeList(writer, types, (to, type) => to.u8(TYPES.indexOf(type ?? 'none')))
}

export function readFieldTypes(reader: ByteReader): Pick<IndexShape, 'types'> {
  const names = readList(reader, (from) => readMember(from, TYPES, 'type of a field'))
  return names.length === 0 ? {} : { types: names.map((name) => (name === 'none' ? null : name)) }
}

function writeBound(writer: ByteWriter, bound: ValueBound | undefined): void {
  if (bound === undefined) writer.u8(BOUNDS.indexOf('none'))
  else writer.u8(BOUNDS.indexOf(bound.inclusive ? 'inclusive' : 'exclusive')).latin1(bound.value)
}

function readBound(reader: ByteReader): ValueBound | undefined {
  const kind = readMember(reader, BOUNDS, 'bound')
  return kind === 'none' ? undefined : { inclusive: kind === 'inclusive', value: reader.latin1() }
}

/** Writes what follows the rows. */
export function writeOrderedReply(writer: ByteWriter, reply: OrderedReply): void {
  const form = formOf(reply)
  writer.u8(REPLY_FORMS.indexOf(form)).latin1(reply.completeTo ?? '')
  writeTokenRanges(writer, reply.covered)
  if (form === 'progress') writer.varint(Math.round(reply.progress! * PROGRESS_UNITS))
  if (form === 'positions' || form === 'count')
    for (const position of reply.positions!) writer.latin1(position)
  if (form === 'count') writer.varint(reply.omitted!)
}

function formOf({
  isIndexed,
  positions,
  progress,
  omitted,
}: OrderedReply): (typeof REPLY_FORMS)[number] {
  if (omitted !== undefined) return 'count'
  if (isIndexed) return positions === undefined ? 'rows' : 'positions'
  return progress === undefined ? 'not-indexed' : 'progress'
}

export function readOrderedReply(
  reader: ByteReader,
  rows: readonly ReadRow[],
  readAt: Timestamp,
): OrderedReply {
  const form = readMember(reader, REPLY_FORMS, 'form of an ordered reply')
  const isIndexed = form === 'rows' || form === 'positions' || form === 'count'
  const [completeTo, covered] = [readKey(reader) || undefined, readTokenRanges(reader)]
  const reply = { kind: 'ordered', rows, readAt, isIndexed, covered, completeTo } as const
  if (form === 'positions') return { ...reply, positions: rows.map(() => readKey(reader)) }
  if (form === 'count')
    return { ...reply, positions: rows.map(() => readKey(reader)), omitted: reader.varint() }
  if (form !== 'progress') return reply
  const units = reader.varint()
  if (units > PROGRESS_UNITS) throw new MalformedBytes('a build is more than complete')
  return { ...reply, progress: units / PROGRESS_UNITS }
}

/** Writes the gap before each range and its length, so that only ascending lists exist. */
function writeTokenRanges(writer: ByteWriter, ranges: readonly TokenRange[]): void {
  let position = 0
  writeList(writer, ranges, (to, { start, end }) => {
    to.varint(start - position).varint(end - start)
    position = end
  })
}

function readTokenRanges(reader: ByteReader): TokenRange[] {
  let end = 0
  return readList(reader, (from) => {
    const start = end + from.varint()
    end = start + readPositive(from)
    if (end > TOKEN_END) throw new MalformedBytes('a token range ends beyond the ring')
    return { start, end }
  })
}

function readPositive(reader: ByteReader): number {
  const value = reader.varint()
  if (value === 0) throw new MalformedBytes('a limit or length is 0')
  return value
}
