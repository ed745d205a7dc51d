/** The wire encoding of the reservation requests that a gateway sends to a leader. */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { token, type Timestamp } from '../../base/ids.ts'
import type { ReservationMode } from '../../txn/reservations.ts'
import {
  readKey,
  readKeyspace,
  readList,
  readMember,
  readOperationId,
  readTimestamp,
  writeList,
  writeOperationId,
} from '../rows/field-codecs.ts'
import type { ReservationRead, ReservedKey } from './request.ts'

/** The index is the wire value, so only append to this list. */
const MODES = ['update', 'read', 'write'] as const satisfies readonly ReservationMode[]
/** What is wanted besides the key. Likewise only append. */
const EXTENTS = ['key', 'row', 'range', 'commit-turn'] as const

export function writeReservationRead(writer: ByteWriter, read: ReservationRead): void {
  writeOperationId(writer, read.id)
  if (read.kind !== 'reserve') return
  writer.varint(read.age).bool(read.isOrdered).bool(read.isLast).varint(read.waitMs)
  writeList(writer, read.keys, writeReservedKey)
}

function writeReservedKey(writer: ByteWriter, reserved: ReservedKey): void {
  const { keyspace, key, mode, withRow, range, isCommitTurn } = reserved
  writer.varint(keyspace).latin1(key).u8(MODES.indexOf(mode))
  const extent = range ? 'range' : withRow ? 'row' : 'key'
  writer.u8(EXTENTS.indexOf(isCommitTurn ? 'commit-turn' : extent))
  if (range) writer.u32be(range.token).latin1(range.start).latin1(range.end)
}

export function readReservationRead(
  reader: ByteReader,
  kind: ReservationRead['kind'],
  at: Timestamp,
): ReservationRead {
  const id = readOperationId(reader)
  if (kind !== 'reserve') return { kind, at, id }
  return {
    kind,
    at,
    id,
    age: readTimestamp(reader),
    isOrdered: reader.bool(),
    isLast: reader.bool(),
    waitMs: reader.varint(),
    keys: readList(reader, readReservedKey),
  }
}

function readReservedKey(reader: ByteReader): ReservedKey {
  const [keyspace, key] = [readKeyspace(reader), readKey(reader)]
  const mode = readMember(reader, MODES, 'reservation mode')
  const extent = readMember(reader, EXTENTS, 'reservation extent')
  const reserved = { keyspace, key, mode, withRow: extent === 'row' }
  if (extent === 'commit-turn') return { ...reserved, isCommitTurn: true }
  if (extent !== 'range') return reserved
  const bounds = { token: token(reader.u32be()), start: readKey(reader), end: readKey(reader) }
  return { ...reserved, range: { keyspace, ...bounds } }
}
