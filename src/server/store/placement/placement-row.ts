/**
 * The on-disk format of a placement replica's checkpoint: one engine row with its whole state as of
 * an applied index.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../../base/bytes.ts'
import { PLACEMENT_SHARD } from '../../../base/ids.ts'
import { readFormat1Snapshot } from '../../../migrations/formats.ts'
import { metaKey } from '../../../shard/rows/keys.ts'

export interface PlacementRow {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The output of `PlacementMachine.toSnapshot`, which includes the group's own membership. */
  readonly snapshot: Uint8Array
}

export const PLACEMENT_ROW_KEY = metaKey(PLACEMENT_SHARD)

const FORMAT = 2

export function encodePlacementRow(row: PlacementRow): Buffer {
  const writer = new ByteWriter(row.snapshot.length + 64)
  writer.u8(FORMAT).varint(row.appliedIndex).varint(row.appliedTerm)
  return writer.bytes(row.snapshot).finish()
}

/** @throws MalformedBytes */
export function decodePlacementRow(bytes: Uint8Array): PlacementRow {
  const reader = new ByteReader(bytes)
  const format = reader.u8()
  if (format !== FORMAT && format !== 1) {
    throw new MalformedBytes(`unknown placement row format ${format}`)
  }
  const appliedIndex = reader.varint()
  const appliedTerm = reader.varint()
  const snapshot = format === FORMAT ? reader.bytes() : readFormat1Snapshot(reader)
  reader.expectEnd()
  return { appliedIndex, appliedTerm, snapshot }
}
