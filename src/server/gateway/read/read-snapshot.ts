/**
 * Reads keys of any number of shards as one consistent snapshot, and determines its timestamp.
 *
 * A read without a timestamp gets the latest rows from each leader. A row is valid from its last
 * change up to its shard's read timestamp. Usually all these intervals overlap, and one round trip
 * is enough. Otherwise the shards that were read before the latest change are read again at the
 * timestamp of that change. This can only make their rows newer, so each key stays linearizable.
 */
import type { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { RESPONSE_BYTES_MAX, responseTooLarge } from '../../../net/wire/response-size.ts'
import type { PointRead } from '../codec/read-codec.ts'
import type { ReadRow, ValidInterval } from '../../../shard/messages/request.ts'
import { lastChangeOf } from '../../../versions/expiry.ts'
import { oversizedKey, rowsBytes } from '../../common/calls/row-bytes.ts'
import type { GatewayContext } from '../shared/context.ts'
import { readKeys } from './read-keys.ts'

/** The rows as of `readAt`, in the order of the requested keys, or an error. */
export type Snapshot =
  | {
      readonly rows: readonly ReadRow[]
      readonly readAt: Timestamp
      readonly valid?: ValidInterval | undefined
    }
  | { readonly error: RingKvError }

export function readSnapshot(
  context: GatewayContext,
  read: PointRead,
  deadlineMs: number,
  done: (snapshot: Snapshot) => void,
): void {
  readKeys(context, read, deadlineMs, (result) => {
    if ('error' in result || read.at !== 0) {
      done(result)
      return
    }
    const { rows, rowsReadAt } = result
    const changedAt = timestamp(rows.reduce((at, row) => Math.max(at, lastChangeOf(row)), 0))
    const validUpTo = rowsReadAt.reduce((at, readAt) => (readAt < at ? readAt : at), result.readAt)
    if (changedAt <= validUpTo) {
      done({ rows, readAt: validUpTo })
      return
    }
    const outdated = [...rows.keys()].filter((position) => rowsReadAt[position]! < changedAt)
    const keys = outdated.map((position) => read.keys[position]!)
    readKeys(context, { ...read, keys, at: changedAt }, deadlineMs, (reread) => {
      done('error' in reread ? reread : withRows(rows, outdated, reread.rows, changedAt))
    })
  })
}

/** Replaces the rows at `positions`. */
function withRows(
  first: readonly ReadRow[],
  positions: readonly number[],
  replacements: readonly ReadRow[],
  readAt: Timestamp,
): Snapshot {
  const rows = [...first]
  positions.forEach((position, i) => (rows[position] = replacements[i]!))
  const bytes = rowsBytes(rows)
  return bytes > RESPONSE_BYTES_MAX
    ? { error: responseTooLarge(bytes, oversizedKey(rows)) }
    : { rows, readAt }
}
