/**
 * Lists the MVCC versions of a key, newest first. A read just below a version's timestamp returns
 * the version that it superseded. Ordinary historical reads therefore find the versions one by one,
 * until there is no earlier version or it has been garbage collected.
 */
import { collectionOfKey } from '../../../model/collections.ts'
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import { encodeClock } from '../../../net/wire/conflict-codec.ts'
import { encodePolicy } from '../../../net/wire/policy-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodeGet, encodeRow } from '../codec/read-codec.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { peekContext } from '../../../versions/context.ts'
import { valueBytes } from '../../../versions/value-codec.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import { withContext } from '../shared/row-contexts.ts'

const VERSIONS_DEFAULT = 20
const VERSIONS_MAX = 100
/** A response ends with the version that brings its values and clocks to this many bytes. */
const RESPONSE_BYTES_MAX = 2 << 20

export function readHistory(
  context: GatewayContext,
  from: Requester,
  request: wire.Request,
  body: wire.HistoryRequest.$Properties,
): void {
  const read = decodeGet(context.cluster, body)
  context.checkReadTime(read.at)
  const requested = body.limit ?? 0
  const limit = Math.min(requested === 0 ? VERSIONS_DEFAULT : requested, VERSIONS_MAX)
  const token = context.tokenOf(read.keyspace, read.keys[0]!)
  const deadlineMs = context.deadlineOf(request)
  const rows: wire.Row.$Properties[] = []
  let bytes = 0
  const respond = (complete: boolean): void => {
    const rules = context.cluster.rules(read.keyspace)
    const policy = rules === undefined ? null : encodePolicy(rules.policy)
    const collections = context.cluster.view.keyspace(read.keyspace)?.collections ?? []
    const merge = [...(collectionOfKey(collections, read.keys[0]!)?.merge ?? [])]
    from.respond(request.id, { history: { rows, complete, policy, merge } })
  }
  const addRow = (row: ReadRow): void => {
    if (row.timestamp === 0) {
      respond(true)
      return
    }
    const encoded = encodeRow(withContext(read.keyspace, row, false))
    const clock = peekContext(row.context)?.clock
    rows.push({ ...encoded, clock: clock === undefined ? null : encodeClock(clock) })
    if (row.value !== undefined) bytes += valueBytes(row.value)
    // The clock is sent twice: in the context, and decoded.
    bytes += 2 * row.context.length
    if (rows.length >= limit || bytes >= RESPONSE_BYTES_MAX) respond(false)
    else readAt(timestamp(row.timestamp - 1))
  }
  const done = (reply: ResultOf<'get'>): void => {
    if (!(reply instanceof RingKvError)) addRow(reply.rows[0]!)
    // The oldest version may have been garbage collected while the newer ones were read.
    else if (reply.code === 'SNAPSHOT_TOO_OLD' && rows.length > 0) respond(true)
    else context.respondError(from, request.id, reply)
  }
  const readAt = (at: Timestamp): void => {
    context.router.read(token, { ...read, at }, deadlineMs, done)
  }
  readAt(read.at)
}
