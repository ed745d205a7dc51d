/** The wire encoding of the reservation requests that a gateway sends to a leader. */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import type { Timestamp } from '../../base/ids.ts'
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

export function writeReservationRead(writer: ByteWriter, read: ReservationRead): void {
  writeOperationId(writer, read.id)
  if (read.kind !== 'reserve') return
  writer.varint(read.age).bool(read.isOrdered).bool(read.isLast).varint(read.waitMs)
  writeList(writer, read.keys, (to, { keyspace, key, mode, withRow }) =>
    to.varint(keyspace).latin1(key).u8(MODES.indexOf(mode)).bool(withRow),
  )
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
  return {
    keyspace: readKeyspace(reader),
    key: readKey(reader),
    mode: readMember(reader, MODES, 'reservation mode'),
    withRow: reader.bool(),
  }
}
