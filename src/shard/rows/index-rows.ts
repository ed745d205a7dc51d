/**
 * The rows of the key index, which lists the keys of all heads on a node in key order. A row has
 * the key (keyspace, escaped key, segment), and the token as its value.
 *
 * The index is local and derived: it is not logged, sent in snapshots, backed up or digested. It
 * only names candidates, and the heads decide what a scan returns. An extra row is therefore
 * harmless, whereas a missing row is a wrong result.
 *
 * Its keys do not start with a segment, so it is not one of the tables in `TABLE`.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { keyspaceId, token, type Key, type KeyspaceId, type Segment } from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import {
  decodeHeadKey,
  escapeBytes,
  escapeKey,
  SEGMENT_BYTES,
  SEGMENT_OFFSET,
  unescapeKey,
  type HeadPosition,
  type KeyBounds,
} from './keys.ts'

const INDEX_TABLE = 0x30

export const INDEX_BOUNDS: KeyBounds = {
  gte: Buffer.from([INDEX_TABLE]),
  lt: Buffer.from([INDEX_TABLE + 1]),
}

/** Index rows are small, so an iterator can read this many per round trip to the engine. */
export const INDEX_ROWS_PER_TRIP = 512

/** The position of a head on this node. */
export interface IndexRow extends HeadPosition {
  readonly segment: Segment
}

/** What the writers of heads need to keep the index current. */
export interface IndexWriter {
  /** Whether the heads of this keyspace need index rows. */
  covers(keyspace: KeyspaceId): boolean
  /** Number of rows deleted since the index was last compacted. */
  deletedRows: number
}

const writer = new ByteWriter()

export function indexKey(segment: Segment, { keyspace, key }: Omit<HeadPosition, 'token'>): Buffer {
  return prefixOf(keyspace).rawLatin1(escapeKey(key)).u32be(segment).finish()
}

export function putIndexRow(batch: WriteBatch, segment: Segment, head: HeadPosition): void {
  batch.put(indexKey(segment, head), writer.reset().u32be(head.token).finish())
}

/** The index row that belongs to the head row with this key. */
export function indexRowOfHead(headKey: Buffer): IndexRow {
  const { keyspace, token: keyToken, key } = decodeHeadKey(headKey)
  const segment = headKey.readUInt32BE(SEGMENT_OFFSET) as Segment
  return { segment, keyspace, token: keyToken, key }
}

/** @throws MalformedBytes if this is not an index row */
export function decodeIndexRow({ key: bytes, value }: Row): IndexRow {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== INDEX_TABLE) throw new MalformedBytes('not a key of the key index')
  const keyspace = keyspaceId(reader.u32be())
  const key = unescapeKey(reader.rawLatin1(Math.max(reader.remaining - SEGMENT_BYTES, 0)))
  const segment = reader.u32be() as Segment
  return { segment, keyspace, token: token(new ByteReader(value).u32be()), key }
}

/** The rows of the keys in [start, end), in all segments. An empty `end` means no bound. */
export function indexBounds(keyspace: KeyspaceId, start: Key, end: Key): KeyBounds {
  return {
    gte: prefixOf(keyspace).rawLatin1(escapeBytes(start)).finish(),
    lt: (end === ''
      ? prefixOf(keyspace + 1)
      : prefixOf(keyspace).rawLatin1(escapeBytes(end))
    ).finish(),
  }
}

function prefixOf(keyspace: number): ByteWriter {
  return writer.reset().u8(INDEX_TABLE).u32be(keyspace)
}
