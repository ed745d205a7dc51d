/** The wire encoding of the read requests that a gateway sends to a replica on another node. */
import { unreachable } from '../../base/assert.ts'
import { ByteReader, ByteWriter, MalformedBytes, UnknownKind } from '../../base/bytes.ts'
import {
  readKey,
  readKeyspace,
  readList,
  readOperationId,
  readRangeCheck,
  readReadCheck,
  readTimestamp,
  writeList,
  writeOperationId,
  writeRangeCheck,
  writeReadCheck,
} from '../rows/field-codecs.ts'
import { readExportRead, writeExportRead } from './export-codec.ts'
import { readOrderedRead, writeOrderedRead } from './ordered-codec.ts'
import { readReservationRead, writeReservationRead } from './reservation-codec.ts'
import { allowsFollowerRead, type Read } from './request.ts'

/** The index is the wire value, so only append to this list. */
const KINDS = [
  'get',
  'scan',
  'confirm',
  'conflicts',
  'changes',
  'export',
  'reserve',
  'renew',
  'release',
  'ordered',
  'get-with-interval',
  'get-sizes',
  'unused-ids',
  'get-pop-size',
  'get-with-creation',
] as const

const HAS_TOKEN = 1
const HAS_AFTER = 2
const KEYS_ONLY = 4
const REVERSE = 8
const FLAGS_ALL = 15
/** Flag in the kind byte: any replica may serve the read. */
const ANY_REPLICA = 0x80

const writer = new ByteWriter(1024)

export function encodeRead(read: Read): Buffer {
  const anyReplica = read.kind !== 'export' && allowsFollowerRead(read)
  writer
    .reset()
    .u8(KINDS.indexOf(wireKindOf(read)) | (anyReplica ? ANY_REPLICA : 0))
    .varint(read.at)
  switch (read.kind) {
    case 'get':
      writer.varint(read.keyspace)
      writeList(writer, read.keys, (to, key) => to.latin1(key))
      if (read.minValidUntil !== undefined) writer.varint(read.minValidUntil)
      else if (read.sizesOnly && read.pop) writer.bool(read.pop.back).varint(read.pop.count)
      break
    case 'scan': {
      const { token, after } = read
      writer
        .varint(read.keyspace)
        .u8(
          (token === undefined ? 0 : HAS_TOKEN) |
            (after === undefined ? 0 : HAS_AFTER) |
            (read.keysOnly ? KEYS_ONLY : 0) |
            (read.reverse === true ? REVERSE : 0),
        )
      if (token !== undefined) writer.u32be(token)
      if (after !== undefined) writer.u32be(after.token).latin1(after.key)
      writer.latin1(read.start).latin1(read.end).varint(read.limit).varint(read.maxBytes)
      break
    }
    case 'ordered':
      writeOrderedRead(writer, read)
      break
    case 'export':
      writeExportRead(writer, read)
      break
    case 'reserve':
    case 'renew':
    case 'release':
      writeReservationRead(writer, read)
      break
    case 'confirm':
      writeList(writer, read.reads, writeReadCheck)
      writeList(writer, read.ranges, writeRangeCheck)
      break
    case 'unused-ids':
      writeList(writer, read.ids, writeOperationId)
      break
    case 'conflicts':
      writer.varint(read.keyspace).latin1(read.key).varint(read.limit)
      break
    case 'changes':
      writer.varint(read.keyspace).varint(read.range.start).varint(read.range.end)
      writer.latin1(read.start).latin1(read.end)
      writer.utf8(read.watcher).varint(read.received).varint(read.maxBytes)
      if (read.progressMs !== undefined) writer.varint(read.progressMs)
      break
    default:
      unreachable(read)
  }
  return writer.finish()
}

function wireKindOf(read: Read): (typeof KINDS)[number] {
  if (read.kind !== 'get') return read.kind
  if (read.minValidUntil !== undefined) return 'get-with-interval'
  if (read.sizesOnly !== true) return read.withCreation ? 'get-with-creation' : 'get'
  return read.pop === undefined ? 'get-sizes' : 'get-pop-size'
}

/** @throws MalformedBytes if the bytes are not exactly one read request */
export function decodeRead(bytes: Uint8Array): Read {
  const reader = new ByteReader(bytes)
  const read = readRead(reader)
  reader.expectEnd()
  return read
}

function readRead(reader: ByteReader): Read {
  const [kind, anyReplica] = readKind(reader)
  const at = readTimestamp(reader)
  if (kind === 'export') return readExportRead(reader, at)
  if (kind === 'ordered') return readOrderedRead(reader, at, anyReplica)
  if (kind === 'reserve' || kind === 'renew' || kind === 'release') {
    return readReservationRead(reader, kind, at)
  }
  if (kind === 'unused-ids') return { kind, at, ids: readList(reader, readOperationId) }
  if (kind === 'confirm') {
    const reads = readList(reader, readReadCheck)
    return { kind, at, reads, ranges: readList(reader, readRangeCheck) }
  }
  const keyspace = readKeyspace(reader)
  if (
    kind === 'get' ||
    kind === 'get-with-interval' ||
    kind === 'get-with-creation' ||
    kind === 'get-sizes' ||
    kind === 'get-pop-size'
  ) {
    const get = { kind: 'get' as const, keyspace, at, keys: readList(reader, readKey), anyReplica }
    if (kind === 'get-with-creation') return { ...get, withCreation: true }
    if (kind === 'get-sizes') return { ...get, sizesOnly: true }
    if (kind === 'get-pop-size')
      return { ...get, sizesOnly: true, pop: { back: reader.bool(), count: reader.varint() } }
    return kind === 'get' ? get : { ...get, minValidUntil: readTimestamp(reader) }
  }
  if (kind === 'conflicts') {
    return { kind, keyspace, at, key: readKey(reader), limit: reader.varint() }
  }
  if (kind === 'changes') {
    const range = { start: reader.varint(), end: reader.varint() }
    const bounds = { start: readKey(reader), end: readKey(reader) }
    const watcher = reader.utf8()
    const received = reader.varint()
    const maxBytes = reader.varint()
    const progress = reader.done ? {} : { progressMs: reader.varint() }
    return { kind, keyspace, at, range, ...bounds, watcher, received, maxBytes, ...progress }
  }
  const flags = reader.u8()
  if (flags > FLAGS_ALL) throw new MalformedBytes(`invalid scan flags ${flags}`)
  return {
    kind,
    keyspace,
    at,
    token: (flags & HAS_TOKEN) === 0 ? undefined : reader.u32be(),
    after: (flags & HAS_AFTER) === 0 ? undefined : { token: reader.u32be(), key: readKey(reader) },
    start: readKey(reader),
    end: readKey(reader),
    limit: reader.varint(),
    maxBytes: reader.varint(),
    keysOnly: (flags & KEYS_ONLY) !== 0,
    reverse: (flags & REVERSE) !== 0,
    anyReplica,
  }
}

function readKind(reader: ByteReader): [kind: (typeof KINDS)[number], anyReplica: boolean] {
  const byte = reader.u8()
  const kind = KINDS[byte & ~ANY_REPLICA]
  const anyReplica = byte >= ANY_REPLICA
  if (
    kind === undefined ||
    (anyReplica && !kind.startsWith('get') && kind !== 'scan' && kind !== 'ordered')
  ) {
    throw new UnknownKind(`read kind ${byte}`)
  }
  return [kind, anyReplica]
}
