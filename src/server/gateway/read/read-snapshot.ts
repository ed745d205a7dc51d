/**
 * Reads keys of any number of shards as one consistent snapshot, and determines its timestamp.
 *
 * A read without a timestamp gets the latest rows from each leader. A row is valid from its last
 * change up to its shard's read timestamp. Usually all these intervals overlap, and one round trip
 * is enough. Otherwise the shards that were read before the latest change are read again at the
 * timestamp of that change. This can only make their rows newer, so each key stays linearizable.
 */
import { timestamp } from '../../../base/ids.ts'
import { RESPONSE_BYTES_MAX, responseTooLarge } from '../../../net/wire/response-size.ts'
import type { PointRead } from '../codec/read-codec.ts'
import { lastChangeOf } from '../../../versions/expiry.ts'
import { oversizedKey, rowsBytes } from '../../common/calls/row-bytes.ts'
import { readKeys, type KeyRows } from './read-keys.ts'
import type { ShardCaller } from '../shared/shard-caller.ts'

/** The rows as of `readAt`. */
export type Snapshot = Omit<KeyRows, 'rowsReadAt'>

export async function readSnapshot(call: ShardCaller, read: PointRead): Promise<Snapshot> {
  const first = await readKeys(call, read)
  if (read.at !== 0) return first
  const { rowsReadAt } = first
  const changedAt = timestamp(first.rows.reduce((at, row) => Math.max(at, lastChangeOf(row)), 0))
  const validUpTo = rowsReadAt.reduce((at, readAt) => (readAt < at ? readAt : at), first.readAt)
  if (changedAt <= validUpTo) return { rows: first.rows, readAt: validUpTo }
  const outdated = [...rowsReadAt.keys()].filter((position) => rowsReadAt[position]! < changedAt)
  const keys = outdated.map((position) => read.keys[position]!)
  const second = await readKeys(call, { ...read, keys, at: changedAt })
  const rows = [...first.rows]
  outdated.forEach((position, i) => (rows[position] = second.rows[i]!))
  const bytes = rowsBytes(rows)
  if (bytes > RESPONSE_BYTES_MAX) throw responseTooLarge(bytes, oversizedKey(rows))
  return { rows, readAt: changedAt }
}
