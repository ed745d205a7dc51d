/** Length and range reads of lists. The gateway reads the key, and responds with only that part. */
import { RingKvError } from '../../../base/errors.ts'
import { keyText } from '../../../base/ids.ts'
import { describeValue } from '../../../base/describe-value.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { encodeListRange } from '../codec/list-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodeGet } from '../codec/read-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { notAList, type ListBounds } from '../../../versions/list-access.ts'
import type { GatewayContext } from '../shared/context.ts'
import { asNewest } from '../shared/row-contexts.ts'
import { chooseReadTimestamp, isStrict } from '../read/read-timestamp.ts'

export function readListRange(
  context: GatewayContext,
  from: Requester,
  request: wire.Request,
  body: wire.GetRequest.$Properties,
  bounds: ListBounds,
): void {
  const get = decodeGet(context.cluster, body)
  context.checkReadTime(get.at)
  const token = context.tokenOf(get.keyspace, get.keys[0]!)
  const read = isStrict(body)
    ? get
    : { ...get, at: chooseReadTimestamp(context, body, [token]), anyReplica: true }
  const deadlineMs = context.deadlineOf(request)
  context.router.read(token, read, deadlineMs, (reply) => {
    if (reply instanceof RingKvError) {
      context.respondError(from, request.id, reply)
      return
    }
    const found = reply.rows[0]!
    const row = get.at === 0 ? asNewest(get.keyspace, found, false) : found
    const range = encodeListRange(row, bounds)
    const keyspaceId = read.at === 0 ? 0 : read.keyspace
    if (range === undefined) context.respondError(from, request.id, typeMismatch('the read', row))
    else from.respond(request.id, { listRange: { ...range, readAt: reply.readAt, keyspaceId } })
  })
}

/** The error for a row whose value is not a list. */
export function typeMismatch(operation: string, { key, value }: ReadRow): RingKvError {
  const message = `key "${describeValue(keyText(key))}": ${notAList(operation, value!)}`
  return new RingKvError('TYPE_MISMATCH', message)
}
