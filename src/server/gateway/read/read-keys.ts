/**
 * Scatter-gather for point reads: groups keys by shard, reads the shards in parallel and
 * reassembles the rows.
 */
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import { RESPONSE_BYTES_MAX, responseTooLarge } from '../../../net/wire/response-size.ts'
import type { PointRead } from '../codec/read-codec.ts'
import type { ReadRow, ValidInterval } from '../../../shard/messages/request.ts'
import { oversizedKey, rowsBytes } from '../../common/calls/row-bytes.ts'
import type { ShardCaller } from '../shared/shard-caller.ts'

export interface KeyRows {
  /** In the order of the requested keys. */
  readonly rows: readonly ReadRow[]
  /** The greatest read timestamp of any shard. */
  readonly readAt: Timestamp
  /** For each row, the read timestamp of its shard. */
  readonly rowsReadAt: readonly Timestamp[]
  /** With `minValidUntil`: the intersection of the shards' intervals, which may be empty. */
  readonly valid?: ValidInterval | undefined
}

/**
 * The result is not a consistent snapshot across shards unless `read.at` is set.
 * @throws RingKvError KEYSPACE_UNKNOWN, ANSWER_TOO_LARGE, or the first error of a shard
 */
export async function readKeys(call: ShardCaller, read: PointRead): Promise<KeyRows> {
  const { context } = call
  const tokens = read.keys.map((key) => context.tokenOf(read.keyspace, key))
  const rows = new Array<ReadRow>(tokens.length)
  const rowsReadAt = new Array<Timestamp>(tokens.length)
  let readAt = tokens.length === 0 ? read.at : timestamp(0)
  let valid: ValidInterval | undefined
  let bytes = 0
  const readShard = async (positions: readonly number[]): Promise<void> => {
    const keys = positions.map((position) => read.keys[position]!)
    const span = positions.map((position) => tokens[position]!)
    const reply = await call.readSpan(span, { ...read, keys })
    if (reply === undefined) {
      await readShards(positions)
      return
    }
    bytes += rowsBytes(reply.rows)
    if (bytes > RESPONSE_BYTES_MAX) throw responseTooLarge(bytes, oversizedKey(reply.rows))
    positions.forEach((position, i) => {
      rows[position] = reply.rows[i]!
      rowsReadAt[position] = reply.readAt
    })
    if (reply.readAt > readAt) readAt = reply.readAt
    if (reply.valid !== undefined) valid = intersection(reply.valid, valid ?? reply.valid)
  }
  const readShards = (positions: readonly number[]): Promise<unknown> => {
    const byShard = new Map<number, number[]>()
    for (const position of positions)
      addTo(byShard, context.shards.slotOf(tokens[position]!), position)
    return byShard.size === 1
      ? readShard(positions)
      : Promise.all([...byShard.values()].map(readShard))
  }
  await readShards(tokens.map((_, position) => position))
  return { rows, readAt, rowsReadAt, valid }
}

function intersection(one: ValidInterval, other: ValidInterval): ValidInterval {
  const from = timestamp(Math.max(one.from, other.from))
  return { from, until: timestamp(Math.min(one.until, other.until)) }
}
