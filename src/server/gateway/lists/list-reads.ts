/** Length and range reads of lists. The gateway reads the key, and responds with only that part. */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { describeValue } from '../../../base/describe-value.ts'
import { encodeListRange } from '../codec/list-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodeGet } from '../codec/read-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { notAList, type ListBounds } from '../../../versions/list-access.ts'
import { asNewest } from '../shared/row-contexts.ts'
import { withConsistency } from '../read/read-timestamp.ts'
import type { Call, Response } from '../shared/call.ts'

export async function readListRange(
  call: Call,
  body: wire.GetRequest.$Properties,
  bounds: ListBounds,
): Promise<Response> {
  const { context } = call
  const get = decodeGet(context.cluster, body)
  const read = withConsistency(context, get, body)
  const { rows, readAt } = await call.read(context.tokenOf(get.keyspace, get.keys[0]!), read)
  const row = get.at === 0 ? asNewest(get.keyspace, rows[0]!, false) : rows[0]!
  const range = encodeListRange(row, bounds)
  if (range === undefined) throw typeMismatch('the read', row)
  return { listRange: { ...range, readAt, keyspaceId: read.at === 0 ? 0 : read.keyspace } }
}

/** The error for a row whose value is not a list. */
export function typeMismatch(operation: string, { key, value }: ReadRow): RingKvError {
  const message = `key "${describeValue(keyText(key))}": ${notAList(operation, value!)}`
  return new RingKvError('TYPE_MISMATCH', message)
}
