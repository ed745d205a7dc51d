/** The wire encoding of export reads, apart from the kind and timestamp that all reads have. */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { timestamp, TOKEN_END, type Timestamp } from '../../base/ids.ts'
import { readKey, readKeyspace, readTimestamp } from '../rows/field-codecs.ts'
import type { ExportPosition, ExportRead } from './request.ts'

export function writeExportRead(writer: ByteWriter, read: ExportRead): void {
  writer.varint(read.keyspace).varint(read.after).varint(read.liveAt)
  writeExportPosition(writer, read.from)
  writer.varint(read.end).varint(read.maxBytes)
}

export function readExportRead(reader: ByteReader, at: Timestamp): ExportRead {
  const read: ExportRead = {
    kind: 'export',
    at,
    keyspace: readKeyspace(reader),
    after: readTimestamp(reader),
    liveAt: readTimestamp(reader),
    from: readExportPosition(reader),
    end: reader.varint(),
    maxBytes: reader.varint(),
  }
  if (at === 0 || read.maxBytes === 0 || read.end <= read.from.token || read.end > TOKEN_END) {
    throw new MalformedBytes('an export has no timestamp, no page size or an invalid range')
  }
  return read
}

export function writeExportPosition(writer: ByteWriter, position: ExportPosition): void {
  writer.varint(position.token).latin1(position.key)
  writer.varint(position.since ?? 0)
}

export function readExportPosition(reader: ByteReader): ExportPosition {
  const token = reader.varint()
  const key = readKey(reader)
  const since = reader.varint()
  return { token, key, since: since === 0 ? undefined : timestamp(since) }
}
