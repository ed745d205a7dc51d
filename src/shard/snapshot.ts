/**
 * The contents and wire format of a shard's Raft snapshot. The sender reads `replicaRanges` from an
 * engine snapshot and packs the rows into chunks, omitting their segment. The receiver unpacks them
 * into a fresh segment and, once all rows have arrived, writes the `meta` row that activates them.
 *
 * The ranges must be derived from the `meta` row *of the same engine snapshot*, whose applied index
 * is the index of the Raft snapshot. The same ranges are deleted when a replica is removed.
 */
import { crc32 } from '@node-rs/crc32'
import { ByteReader, ByteWriter, MalformedBytes } from '../base/bytes.ts'
import { timestamp, type Segment } from '../base/ids.ts'
import type { Row } from '../storage/engine.ts'
import { SEGMENT_BYTES, SEGMENT_OFFSET, shardTableBounds, type KeyBounds } from './rows/keys.ts'
import { decodeMeta, encodeMeta, versionRanges, type MetaRow } from './state/meta-row.ts'

const CHUNK_FORMAT = 1
const CHECKSUM_BYTES = 4

/** The key ranges of all rows of a replica except its `meta` row. */
export function replicaRanges(meta: MetaRow): KeyBounds[] {
  const { segment, descriptor } = meta
  return [
    ...versionRanges(meta),
    shardTableBounds('prepared', segment, descriptor.shard),
    shardTableBounds('outcomes', segment, descriptor.shard),
    shardTableBounds('marks', segment, descriptor.shard),
    shardTableBounds('conflicts', segment, descriptor.shard),
    shardTableBounds('garbage', segment, descriptor.shard),
  ]
}

/** Encodes rows as a snapshot chunk, without their segment. */
export function encodeChunk(rows: readonly Row[]): Buffer {
  const writer = new ByteWriter(65536).u8(CHUNK_FORMAT).varint(rows.length)
  for (const { key, value } of rows) {
    writer.varint(key.length - SEGMENT_BYTES).raw(key.subarray(0, SEGMENT_OFFSET))
    writer.raw(key.subarray(SEGMENT_OFFSET + SEGMENT_BYTES)).bytes(value)
  }
  return writer.u32be(crc32(writer.view())).finish()
}

/**
 * Decodes a chunk into rows of the receiver's segment. Values are views of `bytes`.
 * @throws MalformedBytes if the bytes are not a valid chunk
 */
export function decodeChunk(bytes: Buffer, segment: Segment): Row[] {
  const end = bytes.length - CHECKSUM_BYTES
  if (end < 0 || bytes.readUInt32BE(end) !== crc32(bytes.subarray(0, end))) {
    throw new MalformedBytes('snapshot chunk checksum mismatch')
  }
  const reader = new ByteReader(bytes, 0, end)
  const format = reader.u8()
  if (format !== CHUNK_FORMAT) throw new MalformedBytes(`unknown snapshot chunk format ${format}`)
  const count = reader.varint()
  const rows: Row[] = []
  for (let i = 0; i < count; i++) {
    const keyWithoutSegment = reader.bytes()
    if (keyWithoutSegment.length < SEGMENT_OFFSET)
      throw new MalformedBytes('a row key has no table byte')
    rows.push({ key: withSegment(keyWithoutSegment, segment), value: reader.bytes() })
  }
  reader.expectEnd()
  return rows
}

function withSegment(keyWithoutSegment: Buffer, segment: Segment): Buffer {
  const key = Buffer.allocUnsafe(keyWithoutSegment.length + SEGMENT_BYTES)
  keyWithoutSegment.copy(key, 0, 0, SEGMENT_OFFSET)
  key.writeUInt32BE(segment, SEGMENT_OFFSET)
  keyWithoutSegment.copy(key, SEGMENT_OFFSET + SEGMENT_BYTES, SEGMENT_OFFSET)
  return key
}

/**
 * Rewrites the sender's `meta` row for the receiver's segment.
 * @throws MalformedBytes if `meta` is not a `meta` row
 */
export function metaUnder(meta: Uint8Array, segment: Segment): Buffer {
  // Garbage lists are inherited only within a segment, and a sender waits until it has copied its
  // own. If its stored row is from before that, it does not say whether the copy was complete.
  const sent = decodeMeta(meta)
  const newest = timestamp(Math.max(sent.lastTimestamp, sent.maxCommitTimestamp))
  const listedSince = sent.inherits.length === 0 ? sent.listedSince : newest
  return encodeMeta({ ...sent, segment, inherits: [], listedSince })
}
