/**
 * The cursors of exports and of finishing an import. They name a position on the ring, not a shard
 * or a replica, so they stay valid across splits and moves and on any node.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import { invalid } from '../../../base/errors.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { readExportPosition, writeExportPosition } from '../../../shard/messages/export-codec.ts'
import type { ExportPosition } from '../../../shard/messages/request.ts'
import { KeyspaceUsage } from '../../../shard/state/usage.ts'
import { RowTally } from '../../../versions/row-block.ts'
import { CHECKSUM_START, checksumOf, sumBytes, sumLatin1 } from '../../../versions/checksum.ts'

const FORMAT = 1
const CHECKSUM_BYTES = 4

/** The count of one shard's imported rows, up to `next`. */
export interface ShardCount {
  readonly range: TokenRange
  /** The timestamp at which the shard was closed; 0 = not yet, and `range.end` is unknown. */
  readonly closedAt: number
  readonly tally: RowTally
  readonly usage: KeyspaceUsage
  next: ExportPosition
}

/** @param query describes the request, so that its cursor is rejected in any other */
export function encodeExportCursor(query: string, position: ExportPosition): Buffer {
  return encode(query, (writer) => writeExportPosition(writer, position))
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeExportCursor(query: string, bytes: Uint8Array): ExportPosition {
  return decode(query, bytes, readExportPosition)
}

export function encodeCountCursor(query: string, count: ShardCount): Buffer {
  return encode(query, (writer) => {
    const { rows, bytes, checksum } = count.tally.totals
    writer.varint(count.range.start).varint(count.range.end).varint(count.closedAt)
    writer.varint(rows).varint(bytes).raw(Buffer.from(checksum, 'hex'))
    count.usage.write(writer)
    writeExportPosition(writer, count.next)
  })
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeCountCursor(query: string, bytes: Uint8Array): ShardCount {
  return decode(query, bytes, (reader) => ({
    range: { start: reader.varint(), end: reader.varint() },
    closedAt: reader.varint(),
    tally: new RowTally().addTotals({
      rows: reader.varint(),
      bytes: reader.varint(),
      checksum: reader.raw(8).toString('hex'),
    }),
    usage: KeyspaceUsage.read(reader),
    next: readExportPosition(reader),
  }))
}

function encode(query: string, write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter().u8(FORMAT)
  write(writer)
  return writer.u32be(checksum(query, writer.view(), writer.size)).finish()
}

function decode<T>(query: string, bytes: Uint8Array, read: (reader: ByteReader) => T): T {
  const end = Math.max(0, bytes.length - CHECKSUM_BYTES)
  try {
    const reader = new ByteReader(bytes, 0, end)
    if (
      reader.u8() === FORMAT &&
      new ByteReader(bytes, end).u32be() === checksum(query, bytes, end)
    ) {
      const decoded = read(reader)
      reader.expectEnd()
      return decoded
    }
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
  }
  throw invalid('the cursor is damaged or belongs to another request')
}

function checksum(query: string, bytes: Uint8Array, end: number): number {
  return checksumOf(sumBytes(sumLatin1(CHECKSUM_START, query), bytes, end))
}
