/** The wire encoding of the fields that only scans in key order have. */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { shardId, TOKEN_END, type Timestamp } from '../../base/ids.ts'
import type { TokenRange } from '../descriptor.ts'
import { readKey, readKeyspace, readList, writeList } from '../rows/field-codecs.ts'
import type { OrderedRead } from './request.ts'

export function writeOrderedRead(writer: ByteWriter, read: OrderedRead): void {
  writer.varint(read.keyspace).latin1(read.start).latin1(read.end)
  writer.varint(read.limit).varint(read.maxBytes).bool(read.keysOnly).bool(read.reverse)
  writeTokenRanges(writer, read.ranges)
  writeList(writer, read.shards, (to, shard) => to.varint(shard))
}

export function readOrderedRead(
  reader: ByteReader,
  at: Timestamp,
  anyReplica: boolean,
): OrderedRead {
  return {
    kind: 'ordered',
    at,
    anyReplica,
    keyspace: readKeyspace(reader),
    start: readKey(reader),
    end: readKey(reader),
    limit: readPositive(reader),
    maxBytes: readPositive(reader),
    keysOnly: reader.bool(),
    reverse: reader.bool(),
    ranges: readTokenRanges(reader),
    shards: readList(reader, (from) => shardId(from.varint())),
  }
}

/** Writes the gap before each range and its length, so that only ascending lists exist. */
export function writeTokenRanges(writer: ByteWriter, ranges: readonly TokenRange[]): void {
  let position = 0
  writeList(writer, ranges, (to, { start, end }) => {
    to.varint(start - position).varint(end - start)
    position = end
  })
}

export function readTokenRanges(reader: ByteReader): TokenRange[] {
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
