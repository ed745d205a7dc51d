/**
 * The layout of a shard's keys in the storage engine: a table byte, the segment (the number under
 * which a node stores a replica's rows), then the fields that order the table.
 * docs/internals/formats.md lists every key.
 *
 * - Fixed-width fields are big-endian, so they sort numerically. A user key either comes last or is
 *   escaped (`0x00` becomes `00 ff`, and `00 01` terminates it), so rows sort by (token, key) and
 *   the rows of different keys never interleave.
 * - History keys store the timestamp as 2^53 − 1 − timestamp, so the newest sorts first.
 * - After a split, both halves share one segment and are distinguished by token. A shard's heads
 *   and history are therefore contiguous per keyspace, and the keys of the per-shard tables contain
 *   the shard id.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { escapeKey, KEY_END } from '../../base/escape-key.ts'
import {
  keyspaceId,
  timestamp,
  token,
  TOKEN_END,
  type Key,
  type KeyRef,
  type KeyspaceId,
  type OperationId,
  type Position,
  type Segment,
  type ShardId,
  type Timestamp,
  type Token,
} from '../../base/ids.ts'
import type { TokenRange } from '../descriptor.ts'

export const TABLE = {
  meta: 0x01,
  heads: 0x10,
  history: 0x11,
  large: 0x12,
  prepared: 0x20,
  outcomes: 0x21,
  marks: 0x22,
  conflicts: 0x23,
  garbage: 0x24,
} as const

/** The tables that hold versions. Their keys start with segment, keyspace and token. */
const VERSION_TABLES = ['heads', 'history', 'large'] as const

/** A half-open range of engine keys, in the form that the engine accepts. */
export interface KeyBounds {
  readonly gte: Buffer
  readonly lt: Buffer
}

/** Offset and size of the segment in a key. The receiver of a snapshot replaces these bytes. */
export const SEGMENT_OFFSET = 1
export const SEGMENT_BYTES = 4
/** Offset of the user's key in the key of a head, after the keyspace and the token. */
export const HEAD_KEY_OFFSET = SEGMENT_OFFSET + SEGMENT_BYTES + 8
const MAX_SAFE = Number.MAX_SAFE_INTEGER
const TIMESTAMP_BYTES = 8

const writer = new ByteWriter()

export function headKey(
  segment: Segment,
  keyspace: KeyspaceId,
  keyToken: number,
  key: Key,
): Buffer {
  return versionPrefix(TABLE.heads, segment, keyspace, keyToken).rawLatin1(key).finish()
}

export function isHeadKey(bytes: Buffer): boolean {
  return bytes[0] === TABLE.heads
}

export function keyspaceOfHeadKey(bytes: Buffer): KeyspaceId {
  return bytes.readUInt32BE(SEGMENT_OFFSET + SEGMENT_BYTES) as KeyspaceId
}

export interface HeadPosition {
  readonly keyspace: KeyspaceId
  readonly token: Token
  readonly key: Key
}

/** Throws `MalformedBytes` if `bytes` is not the key of a head. */
export function decodeHeadKey(bytes: Buffer): HeadPosition {
  const reader = expectTable(bytes, TABLE.heads)
  const keyspace = keyspaceId(reader.u32be())
  const keyToken = token(reader.u32be())
  return { keyspace, token: keyToken, key: reader.rawLatin1(reader.remaining) as Key }
}

/** @param at timestamp of the oldest version in the row (history-rows.ts) */
export function historyKey(
  segment: Segment,
  keyspace: KeyspaceId,
  keyToken: number,
  key: Key,
  at: Timestamp,
): Buffer {
  return versionPrefix(TABLE.history, segment, keyspace, keyToken)
    .rawLatin1(escapeKey(key))
    .u64be(MAX_SAFE - at)
    .finish()
}

export function isHistoryKey(bytes: Buffer): boolean {
  return bytes[0] === TABLE.history
}

/**
 * The key of the large row that the head or history row with key `pointing` points to
 * (large-rows.ts).
 * @throws MalformedBytes if `pointing` is neither a head key nor a history key
 */
export function largeKeyFor(pointing: Buffer, at: Timestamp): Buffer {
  if (isHeadKey(pointing)) {
    const key = writer.reset().raw(pointing).u64be(at).finish()
    key[0] = TABLE.large
    return key
  }
  const place = decodeHistoryKey(pointing)
  return largeKey(pointing.readUInt32BE(SEGMENT_OFFSET) as Segment, place.keyspace, place, at)
}

export function largeKey(
  segment: Segment,
  keyspace: KeyspaceId,
  place: Position,
  at: Timestamp,
): Buffer {
  return versionPrefix(TABLE.large, segment, keyspace, place.token)
    .rawLatin1(place.key)
    .u64be(at)
    .finish()
}

/** For the key of a large row, the key of the head of the same user key; otherwise undefined. */
export function headKeyOfLarge(bytes: Buffer): Buffer | undefined {
  if (bytes[0] !== TABLE.large) return undefined
  return Buffer.concat([Buffer.from([TABLE.heads]), bytes.subarray(1, -TIMESTAMP_BYTES)])
}

export interface HistoryPosition extends HeadPosition {
  readonly timestamp: Timestamp
}

/** Throws `MalformedBytes` if `bytes` is not the key of a history row. */
export function decodeHistoryKey(bytes: Buffer): HistoryPosition {
  const reader = expectTable(bytes, TABLE.history)
  const keyspace = keyspaceId(reader.u32be())
  const keyToken = token(reader.u32be())
  const key = unescapeKey(reader.rawLatin1(Math.max(reader.remaining - TIMESTAMP_BYTES, 0)))
  const inverted = reader.u64be()
  return { keyspace, token: keyToken, key, timestamp: timestamp(MAX_SAFE - inverted) }
}

/**
 * A key's history rows, newest first, starting with the row that would contain its newest version
 * at or below `at`.
 */
export function historyAtOrBelow(
  segment: Segment,
  keyspace: KeyspaceId,
  keyToken: number,
  key: Key,
  at: Timestamp,
): KeyBounds {
  return {
    gte: historyKey(segment, keyspace, keyToken, key, at),
    lt: successorOfPrefix(historyKey(segment, keyspace, keyToken, key, timestamp(0))),
  }
}

/** A key's history rows that contain only versions above `at`, newest first. */
export function historyAbove(
  segment: Segment,
  keyspace: KeyspaceId,
  keyToken: number,
  key: Key,
  at: Timestamp,
): KeyBounds {
  return {
    gte: historyKey(segment, keyspace, keyToken, key, timestamp(MAX_SAFE)),
    lt: historyKey(segment, keyspace, keyToken, key, at),
  }
}

/**
 * The heads of one partition with keys in [start, end). An empty `end` means the end of the
 * partition.
 */
export function partitionBounds(
  segment: Segment,
  keyspace: KeyspaceId,
  keyToken: number,
  start: Key,
  end: Key,
): KeyBounds {
  return {
    gte: headKey(segment, keyspace, keyToken, start),
    lt:
      end === ''
        ? tokenBound(TABLE.heads, segment, keyspace, keyToken + 1)
        : headKey(segment, keyspace, keyToken, end),
  }
}

/** The rows of one keyspace with tokens in `range`, in one of the version tables. */
export function keyspaceBounds(
  table: (typeof VERSION_TABLES)[number],
  segment: Segment,
  keyspace: KeyspaceId,
  range: TokenRange,
): KeyBounds {
  return {
    gte: tokenBound(TABLE[table], segment, keyspace, range.start),
    lt: tokenBound(TABLE[table], segment, keyspace, range.end),
  }
}

/**
 * The key ranges of these keyspaces in a token range: all heads, then all history, then all large
 * rows.
 */
export function versionRangesOf(
  segment: Segment,
  keyspaces: readonly KeyspaceId[],
  range: TokenRange,
): KeyBounds[] {
  return VERSION_TABLES.flatMap((table) =>
    keyspaces.map((keyspace) => keyspaceBounds(table, segment, keyspace, range)),
  )
}

/** The key ranges of a segment: all heads, then all history, then all large rows. */
export function segmentBounds(segment: Segment): KeyBounds[] {
  return VERSION_TABLES.map((table) => {
    const gte = writer.reset().u8(TABLE[table]).u32be(segment).finish()
    return { gte, lt: successorOfPrefix(gte) }
  })
}

/**
 * The first possible key at `tokenEnd`. If that is 2^32, it is the first key of the next keyspace.
 */
function tokenBound(table: number, segment: Segment, keyspace: number, tokenEnd: number): Buffer {
  return tokenEnd === TOKEN_END
    ? versionPrefix(table, segment, keyspace + 1, 0).finish()
    : versionPrefix(table, segment, keyspace, tokenEnd).finish()
}

export function preparedKey(segment: Segment, shard: ShardId, id: OperationId): Buffer {
  return ownPrefix(TABLE.prepared, segment, shard).rawLatin1(id.client).u64be(id.sequence).finish()
}

/** The timestamp keeps apart two uses of an id, because a part is written ahead of its record. */
export function preparedPartKey(record: Buffer, preparedAt: Timestamp, index: number): Buffer {
  return writer.reset().raw(record).u64be(preparedAt).u32be(index).finish()
}

export function outcomeKey(segment: Segment, shard: ShardId, index: number): Buffer {
  return ownPrefix(TABLE.outcomes, segment, shard).u64be(index).finish()
}

/** The log index in the key of an outcome row. */
export function decodeOutcomeKey(bytes: Buffer): number {
  return ownReader(bytes, TABLE.outcomes).u64be()
}

export function markKey(segment: Segment, shard: ShardId, client: string): Buffer {
  return ownPrefix(TABLE.marks, segment, shard).rawLatin1(client).finish()
}

/** The client id in the key of a low-water mark. */
export function decodeMarkKey(bytes: Buffer): string {
  const reader = ownReader(bytes, TABLE.marks)
  return reader.rawLatin1(reader.remaining)
}

/** The key of the conflict on `key` that was logged at timestamp `at`. */
export function conflictKey(
  segment: Segment,
  shard: ShardId,
  at: Timestamp,
  keyspace: KeyspaceId,
  key: Key,
): Buffer {
  return ownPrefix(TABLE.conflicts, segment, shard)
    .u64be(at)
    .u32be(keyspace)
    .rawLatin1(key)
    .finish()
}

export interface ConflictPosition extends KeyRef {
  readonly at: Timestamp
}

export function decodeConflictKey(bytes: Buffer): ConflictPosition {
  const reader = ownReader(bytes, TABLE.conflicts)
  const at = timestamp(reader.u64be())
  const keyspace = keyspaceId(reader.u32be())
  return { at, keyspace, key: reader.rawLatin1(reader.remaining) as Key }
}

/**
 * The key of the replica's garbage list number `serial`, which can be processed once the GC point
 * reaches `due`.
 */
export function garbageKey(
  segment: Segment,
  shard: ShardId,
  keyspace: KeyspaceId,
  due: Timestamp,
  serial: number,
): Buffer {
  return ownPrefix(TABLE.garbage, segment, shard).u32be(keyspace).u64be(due).u64be(serial).finish()
}

/** The due timestamp in the key of a garbage list. */
export function decodeGarbageKey(bytes: Buffer): Timestamp {
  const reader = ownReader(bytes, TABLE.garbage)
  reader.raw(4)
  return timestamp(reader.u64be())
}

/** Garbage lists of one keyspace that are due at `from` or later. */
export function garbageBounds(
  segment: Segment,
  shard: ShardId,
  keyspace: KeyspaceId,
  from: Timestamp,
): KeyBounds {
  const ofKeyspace = ownPrefix(TABLE.garbage, segment, shard).u32be(keyspace).finish()
  return {
    gte: garbageKey(segment, shard, keyspace, from, 0),
    lt: successorOfPrefix(ofKeyspace),
  }
}

/** The same key of a per-shard table for another shard in the same segment. */
export function underShard(key: Buffer, shard: ShardId): Buffer {
  const copy = Buffer.from(key)
  copy.writeUInt32BE(shard, SEGMENT_OFFSET + SEGMENT_BYTES)
  return copy
}

/** All of a shard's rows in one per-shard table. */
export function shardTableBounds(
  table: 'prepared' | 'outcomes' | 'marks' | 'conflicts' | 'garbage',
  segment: Segment,
  shard: ShardId,
): KeyBounds {
  const gte = ownPrefix(TABLE[table], segment, shard).finish()
  return { gte, lt: successorOfPrefix(gte) }
}

/** All rows of a table. */
export function tableBounds(table: keyof typeof TABLE): KeyBounds {
  const gte = Buffer.from([TABLE[table]])
  return { gte, lt: successorOfPrefix(gte) }
}

/** Second key byte in the `meta` table, which selects the kind of row. */
const META_SHARD = 0x01
const META_STAGED = META_SHARD + 1
const META_LOG_MARK = 0x03
const META_INDEX_STATE = 0x04
const META_INDEX_STALE = 0x05
const META_FIELD_INDEX = 0x06
const META_INDEX_EXPIRED = 0x07

export function metaKey(shard: ShardId): Buffer {
  return writer.reset().u8(TABLE.meta).u8(META_SHARD).u32be(shard).finish()
}

/**
 * The key under which an incoming snapshot's `meta` row is kept until the snapshot's marker is
 * durable in the write-ahead log.
 */
export function stagedMetaKey(shard: ShardId): Buffer {
  return writer.reset().u8(TABLE.meta).u8(META_STAGED).u32be(shard).finish()
}

export function isStagedMetaKey(key: Buffer): boolean {
  return key[0] === TABLE.meta && key[1] === META_STAGED
}

/**
 * The key of the row that records how much of the write-ahead log was durable when the engine was
 * last written. It is used to detect a log that has lost data.
 */
export const LOG_MARK_KEY = Buffer.from([TABLE.meta, META_LOG_MARK])

/** The key of the row that records that the key index is maintained, and how far it is built. */
export const INDEX_STATE_KEY = Buffer.from([TABLE.meta, META_INDEX_STATE])

/** The key of a row that exists while the key index may have rows of deleted ranges of heads. */
export const INDEX_STALE_KEY = Buffer.from([TABLE.meta, META_INDEX_STALE])

/** The key of the row with the latest expiry of an index row that was deleted before its head. */
export const INDEX_EXPIRED_KEY = Buffer.from([TABLE.meta, META_INDEX_EXPIRED])

/** The key of the row that defines a field index of this node, and records how far it is built. */
export function fieldIndexStateKey(number: number): Buffer {
  return writer.reset().u8(TABLE.meta).u8(META_FIELD_INDEX).u32be(number).finish()
}

export const FIELD_INDEX_STATES: KeyBounds = {
  gte: Buffer.from([TABLE.meta, META_FIELD_INDEX]),
  lt: Buffer.from([TABLE.meta, META_FIELD_INDEX + 1]),
}

/** The `meta` rows of all shards on a node, and then the staged ones. */
export function metaBounds(): KeyBounds {
  return {
    gte: Buffer.from([TABLE.meta, META_SHARD]),
    lt: Buffer.from([TABLE.meta, META_STAGED + 1]),
  }
}

/** The key prefix in a version table. */
function versionPrefix(
  table: number,
  segment: Segment,
  keyspace: number,
  keyToken: number,
): ByteWriter {
  return writer.reset().u8(table).u32be(segment).u32be(keyspace).u32be(keyToken)
}

/** The key prefix in a per-shard table. */
function ownPrefix(table: number, segment: Segment, shard: ShardId): ByteWriter {
  return writer.reset().u8(table).u32be(segment).u32be(shard)
}

function ownReader(bytes: Buffer, table: number): ByteReader {
  const reader = expectTable(bytes, table)
  reader.raw(4)
  return reader
}

function expectTable(bytes: Buffer, table: number): ByteReader {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== table) throw new MalformedBytes(`not a key of table ${table}`)
  reader.skip(SEGMENT_BYTES)
  return reader
}

export function unescapeKey(escaped: string): Key {
  if (!escaped.endsWith(KEY_END)) throw new MalformedBytes('an escaped key has no terminator')
  const body = escaped.slice(0, -KEY_END.length)
  if (!body.includes('\x00')) return body as Key
  const key = body.replaceAll('\x00\xff', '\x00')
  if (escapeKey(key) !== escaped)
    throw new MalformedBytes('an escaped key has an invalid escape sequence')
  return key as Key
}

/**
 * The smallest byte string above all that start with `prefix`, whose bytes must not all be 0xff.
 */
export function successorOfPrefix(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix)
  let last = end.length - 1
  while (end[last] === 0xff) last -= 1
  end[last] = end[last]! + 1
  return end.subarray(0, last + 1)
}
