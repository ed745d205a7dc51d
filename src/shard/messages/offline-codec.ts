/** The binary encoding of the offline part of a put or delete in log entries. */
import { MalformedBytes, type ByteReader, type ByteWriter } from '../../base/bytes.ts'
import { WRITER_BYTES } from '../../model/receipts.ts'
import { DIGEST_BYTES, type Splice } from '../../versions/offline-base.ts'
import { OFFLINE_STARTS, type OfflineWrite } from '../../versions/offline-write.ts'
import { readList, readMember, writeList } from '../rows/field-codecs.ts'
import { patchBytes, readPatchStep, writePatchStep } from './document-codec.ts'

const RELATIVE = 1
const HAS_SPLICE = 2
const HAS_DIGEST = 4
const HAS_ADDED = 8
const HAS_READ = 16
const RECEIPTS_ONLY = 32
const FLAGS_ALL = 63

export function writeOffline(writer: ByteWriter, offline: OfflineWrite): void {
  const { edits, baseSplice: splice, baseDigest: digest, added, read } = offline
  writer.u8(
    (offline.relative ? RELATIVE : 0) |
      (splice ? HAS_SPLICE : 0) |
      (digest ? HAS_DIGEST : 0) |
      (added ? HAS_ADDED : 0) |
      (read ? HAS_READ : 0) |
      (offline.receiptsOnly ? RECEIPTS_ONLY : 0),
  )
  writer.u8(OFFLINE_STARTS.indexOf(offline.start))
  writer.varint(offline.date).varint(offline.since).varint(offline.ownAt).varint(offline.createdBy)
  writeList(writer, edits, (to, { writer: id, first, last }) =>
    to.rawLatin1(id).varint(first).varint(last),
  )
  writeList(writer, offline.tests, writePatchStep)
  if (splice)
    writer.bytes(splice.header).varint(splice.keepStart).bytes(splice.middle).varint(splice.keepEnd)
  if (digest) writer.raw(digest)
  if (added) writer.varint(added.prepended).varint(added.appended)
  if (read) writer.utf8(read.author).varint(read.expiry)
}

/** @throws MalformedBytes */
export function readOffline(reader: ByteReader): OfflineWrite {
  const flags = reader.u8()
  if ((flags & ~FLAGS_ALL) !== 0) throw new MalformedBytes(`invalid offline flags ${flags}`)
  return {
    relative: (flags & RELATIVE) !== 0,
    start: readMember(reader, OFFLINE_STARTS, 'start of offline edits'),
    date: reader.varint(),
    since: reader.varint(),
    ownAt: reader.varint(),
    createdBy: reader.varint(),
    edits: readList(reader, (from) => {
      return { writer: from.rawLatin1(WRITER_BYTES), first: from.varint(), last: from.varint() }
    }),
    tests: readList(reader, readPatchStep),
    ...((flags & HAS_SPLICE) !== 0 && { baseSplice: readSplice(reader) }),
    ...((flags & HAS_DIGEST) !== 0 && { baseDigest: reader.raw(DIGEST_BYTES) }),
    ...((flags & HAS_ADDED) !== 0 && {
      added: { prepended: reader.varint(), appended: reader.varint() },
    }),
    ...((flags & HAS_READ) !== 0 && { read: { author: reader.utf8(), expiry: reader.varint() } }),
    ...((flags & RECEIPTS_ONLY) !== 0 && { receiptsOnly: true }),
  }
}

function readSplice(reader: ByteReader): Splice {
  const [header, keepStart] = [reader.bytes(), reader.varint()]
  return { header, keepStart, middle: reader.bytes(), keepEnd: reader.varint() }
}

/** The bytes that count toward the transaction size limit. Receipts do not. */
export function offlineBytes({ baseSplice, tests }: OfflineWrite): number {
  return (baseSplice?.middle.length ?? 0) + patchBytes(tests)
}
