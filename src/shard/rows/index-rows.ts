/**
 * The rows of a node's indexes. A row has the key (table, keyspace, fields, escaped key, segment),
 * and the token as its value. The *key index* has no fields, and so lists the keys of all heads in
 * key order. A *field index* lists the documents of a collection by the encoded values of their
 * fields (indexes/field-values.ts). If a document expires, that time precedes the segment. In the
 * row's value, a build that has read an earlier head could overwrite it.
 *
 * The row of an expired document may move to a table of expired rows, under the same key but for
 * the first byte. Only queries at earlier timestamps read it there.
 *
 * Indexes are local and derived: they are not logged, sent in snapshots, backed up or digested.
 * They only name candidates, and the heads decide what a read returns. An extra row is therefore
 * harmless, whereas a missing row is a wrong result.
 *
 * Their keys do not start with a segment, so they are not among the tables in `TABLE`.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import {
  keyspaceId,
  timestamp,
  token,
  type Key,
  type KeyspaceId,
  type Segment,
  type Timestamp,
} from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import {
  decodeHeadKey,
  SEGMENT_BYTES,
  SEGMENT_OFFSET,
  successorOfPrefix,
  unescapeKey,
  type HeadPosition,
  type KeyBounds,
} from './keys.ts'
import { escapeBytes, escapeKey } from '../../base/escape-key.ts'

const KEY_TABLE = 0x30
/** The index's number follows this byte. */
const FIELD_TABLE = 0x31
const EXPIRED_TABLE = 0x32
const EXPIRY_BYTES = 8
export const NO_EXPIRY = timestamp(0)

/** Index rows are small, so an iterator can read this many per round trip to the engine. */
export const INDEX_ROWS_PER_TRIP = 512

/** A head, and the fields under which an index lists it. */
export interface IndexEntry extends HeadPosition {
  /** Absent or empty in the key index. */
  readonly fields?: string
  /** Absent or 0 = the row has none. */
  readonly expiry?: Timestamp
}

export interface IndexRow extends IndexEntry {
  readonly segment: Segment
  readonly fields: string
  readonly expiry: Timestamp
}

const writer = new ByteWriter()

/** The rows of one index. */
export class IndexTable {
  readonly bounds: KeyBounds
  /** Rows put or deleted since the node started. */
  writtenRows = 0
  /** Rows deleted since the table was last compacted. */
  deletedRows = 0
  /** Rows deleted since the table was last probed for a run of them, and the key of the last. */
  deletedSinceProbe = 0
  lastDeleted: Buffer | undefined
  /** Rows that expire up to this timestamp may be in the table of expired rows; 0 = none is. */
  movedUpTo = NO_EXPIRY
  /** The index was dropped. Its rows are deleted as one range, which no write may follow. */
  isClosed = false
  private readonly prefix: string

  /** @param number of a field index on this node; undefined = the key index */
  constructor(number?: number) {
    if (number === undefined) writer.reset().u8(KEY_TABLE)
    else writer.reset().u8(FIELD_TABLE).u32be(number)
    const gte = writer.finish()
    this.prefix = gte.toString('latin1')
    this.bounds = { gte, lt: successorOfPrefix(gte) }
  }

  /** For a field index: its part of the table of expired rows. */
  get expiredBounds(): KeyBounds {
    return { gte: inExpiredTable(this.bounds.gte), lt: inExpiredTable(this.bounds.lt) }
  }

  /** The ranges that may have rows of this index. */
  get allBounds(): KeyBounds[] {
    return this.movedUpTo === NO_EXPIRY ? [this.bounds] : [this.bounds, this.expiredBounds]
  }

  keyOf(
    segment: Segment,
    { keyspace, key, fields = '', expiry }: Omit<IndexEntry, 'token'>,
  ): Buffer {
    this.prefixOf(keyspace).rawLatin1(fields).rawLatin1(escapeKey(key))
    if (expiry) writer.u64be(expiry)
    return writer.u32be(segment).finish()
  }

  put(batch: WriteBatch, segment: Segment, entry: IndexEntry): void {
    batch.put(this.keyOf(segment, entry), valueOf(entry))
    this.writtenRows += 1
  }

  delete(batch: WriteBatch, segment: Segment, entry: Omit<IndexEntry, 'token'>): void {
    if (this.isClosed) return
    const key = this.keyOf(segment, entry)
    this.deleteKey(batch, key)
    if (entry.expiry && entry.expiry <= this.movedUpTo) batch.delete(inExpiredTable(key))
  }

  moveExpired(batch: WriteBatch, row: IndexRow): void {
    if (this.isClosed) return
    if (row.expiry > this.movedUpTo) this.movedUpTo = row.expiry
    const key = this.keyOf(row.segment, row)
    this.deleteKey(batch, key)
    batch.put(inExpiredTable(key), valueOf(row))
    this.writtenRows += 1
  }

  private deleteKey(batch: WriteBatch, key: Buffer): void {
    batch.delete((this.lastDeleted = key))
    this.writtenRows += 1
    this.deletedRows += 1
    this.deletedSinceProbe += 1
  }

  /** The rows, in all segments, whose bytes after the keyspace are in [start, end). */
  between(keyspace: KeyspaceId, start: string, end: string | undefined): KeyBounds {
    const gte = this.prefixOf(keyspace).rawLatin1(start).finish()
    if (end === undefined) return { gte, lt: this.prefixOf(keyspace + 1).finish() }
    return { gte, lt: this.prefixOf(keyspace).rawLatin1(end).finish() }
  }

  private prefixOf(keyspace: number): ByteWriter {
    return writer.reset().rawLatin1(this.prefix).u32be(keyspace)
  }
}

function valueOf(entry: IndexEntry): Buffer {
  writer.reset().u32be(entry.token)
  if (entry.fields) writer.varint(entry.fields.length)
  if (entry.expiry) writer.bool(true)
  return writer.finish()
}

/** The same range in the table that has this key. */
export function inTableOf(key: Buffer, { gte, lt }: KeyBounds): KeyBounds {
  return key[0] === EXPIRED_TABLE
    ? { gte: inExpiredTable(gte), lt: inExpiredTable(lt) }
    : { gte, lt }
}

export function inExpiredTable(key: Buffer): Buffer {
  return Buffer.from(key).fill(EXPIRED_TABLE, 0, 1)
}

export function inFieldTable(key: Buffer): Buffer {
  return Buffer.from(key).fill(FIELD_TABLE, 0, 1)
}

const KEYS = new IndexTable()

/** The key index's rows of the keys in [start, end), in all segments. Empty `end` = no bound. */
export function indexBounds(keyspace: KeyspaceId, start: Key, end: Key): KeyBounds {
  return KEYS.between(keyspace, escapeBytes(start), end === '' ? undefined : escapeBytes(end))
}

/** The key index's row for the head row with this key. */
export function indexRowOfHead(headKey: Buffer): IndexRow {
  const { keyspace, token: keyToken, key } = decodeHeadKey(headKey)
  const segment = headKey.readUInt32BE(SEGMENT_OFFSET) as Segment
  return { segment, keyspace, token: keyToken, key, fields: '', expiry: NO_EXPIRY }
}

export function isFieldKey(bytes: Buffer): boolean {
  return bytes[0] === FIELD_TABLE
}

/** False for an expired row, which the scan cache does not hold. */
export function isIndexKey(bytes: Buffer): boolean {
  return bytes[0] === KEY_TABLE || bytes[0] === FIELD_TABLE
}

export function keyspaceOfIndexKey(bytes: Buffer): KeyspaceId {
  return bytes.readUInt32BE(bytes[0] === KEY_TABLE ? 1 : 5) as KeyspaceId
}

/** @throws MalformedBytes if this is not an index row */
export function decodeIndexRow({ key: bytes, value }: Row): IndexRow {
  const reader = new ByteReader(bytes)
  const valueReader = new ByteReader(value)
  const keyToken = token(valueReader.u32be())
  const table = reader.u8()
  const hasFields = table === FIELD_TABLE || table === EXPIRED_TABLE
  if (hasFields) reader.u32be()
  else if (table !== KEY_TABLE) throw new MalformedBytes('not a key of an index')
  const keyspace = keyspaceId(reader.u32be())
  const fields = hasFields ? reader.rawLatin1(valueReader.varint()) : ''
  const expires = valueReader.remaining > 0 && valueReader.bool()
  const endBytes = SEGMENT_BYTES + (expires ? EXPIRY_BYTES : 0)
  const key = unescapeKey(reader.rawLatin1(Math.max(reader.remaining - endBytes, 0)))
  const expiry = expires ? timestamp(reader.u64be()) : NO_EXPIRY
  const segment = reader.u32be() as Segment
  return { segment, keyspace, token: keyToken, key, fields, expiry }
}

export function hasExpired({ expiry }: IndexRow, at: Timestamp): boolean {
  return expiry !== NO_EXPIRY && expiry <= at
}
