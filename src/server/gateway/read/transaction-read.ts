/**
 * The point reads of an interactive transaction. They return the rows as of a timestamp, which the
 * first reads choose, with the interval in which the rows are known to be valid. A shard logs an
 * entry only if that interval would otherwise be empty, or end before the client needs it to.
 */
import { timestamp } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { PointRead } from '../codec/read-codec.ts'
import { readKeys, type KeyRows } from './read-keys.ts'
import { currentTimestamp } from './read-timestamp.ts'
import type { ShardCaller } from '../shared/shard-caller.ts'

export async function readForTransaction(
  call: ShardCaller,
  { keyspace, keys, at: given }: PointRead,
  body: wire.BatchGetRequest.$Properties,
): Promise<KeyRows> {
  const floor = timestamp(body.floor ?? 0)
  const at = given === 0 ? currentTimestamp(call.context, floor, { isValidatedLater: true }) : given
  for (let wanted = body.minValidUntil ?? 0; ;) {
    const minValidUntil = timestamp(Math.min(wanted, at))
    const found = await readKeys(call, { kind: 'get', keyspace, keys, at, minValidUntil })
    if (found.valid === undefined || found.valid.from <= found.valid.until) return found
    wanted = found.valid.from
  }
}
