/**
 * Reads the `meta` rows of formats 3, 5 and 6 by converting them to format 7. Nothing is rewritten
 * on disk: the replica's next batch replaces the row.
 *
 * | format | what it lacks |
 * | --- | --- |
 * | 6 | the timestamp above which the garbage lists name created keys |
 * | 5 | also a rule for large values |
 * | 3 | also the descriptor's finalized flag, and the fields of a replacement shard |
 */
import { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { DroppedKeyspaces } from './dropped-keyspaces.ts'
import { KeyspaceUsage } from './usage.ts'

const CONVERTED = 7

/**
 * Returns a row of any other format as it is.
 * @throws MalformedBytes
 */
export function upgradeReplicaState(row: Uint8Array): Uint8Array {
  const format = row[0]
  if (format !== 3 && format !== 5 && format !== 6) return row
  const reader = new ByteReader(row, 1)
  const writer = new ByteWriter().u8(CONVERTED)
  let copied = reader.offset
  const copy = (): ByteWriter => writer.raw(row.subarray(copied, (copied = reader.offset)))
  const skip = (varints: number): void => {
    for (let i = 0; i < varints; i++) reader.varint()
  }
  // The segment, and the descriptor up to its next replica id.
  skip(6)
  reader.bytes()
  skip(1)
  if (format === 3) copy().bool(true)
  else reader.bool()
  // The replicas, the Raft membership, and the applied position.
  skip(3 * reader.varint())
  for (let list = 0; list < 4; list++) skip(reader.varint())
  skip(3)
  const newest = Math.max(reader.varint(), reader.varint())
  skip(3)
  if (format === 3) copy().varint(0).varint(0)
  else skip(2)
  const keyspaces = reader.varint()
  skip(2 * keyspaces + 1)
  for (let i = 0; i < keyspaces; i++) KeyspaceUsage.read(reader)
  DroppedKeyspaces.read(reader)
  skip(reader.varint())
  // The lists name no key that was created so far.
  return copy()
    .varint(newest)
    .bool(format === 6)
    .raw(row.subarray(copied))
    .finish()
}
