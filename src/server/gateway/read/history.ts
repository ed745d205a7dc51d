/**
 * Lists the MVCC versions of a key, newest first. A read just below a version's timestamp returns
 * the version that it superseded. Ordinary historical reads therefore find the versions one by one,
 * until there is no earlier version or it has been garbage collected.
 */
import { collectionOfKey } from '../../../model/collections.ts'
import { hasCode } from '../../../base/errors.ts'
import { timestamp } from '../../../base/ids.ts'
import { encodeClock } from '../../../net/wire/conflict-codec.ts'
import { encodePolicy } from '../../../net/wire/policy-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { decodeGet, encodeRow } from '../codec/read-codec.ts'
import { peekContext } from '../../../versions/context.ts'
import { valueBytes } from '../../../versions/value-codec.ts'
import { withContext } from '../shared/row-contexts.ts'
import type { Call, Response } from '../shared/call.ts'

const VERSIONS_DEFAULT = 20
const VERSIONS_MAX = 100
/** A response ends with the version that brings its values and clocks to this many bytes. */
const RESPONSE_BYTES_MAX = 2 << 20

export async function readHistory(
  call: Call,
  body: wire.HistoryRequest.$Properties,
): Promise<Response> {
  const { context } = call
  const read = decodeGet(context.cluster, body)
  context.checkReadTime(read.at)
  const requested = body.limit ?? 0
  const limit = Math.min(requested === 0 ? VERSIONS_DEFAULT : requested, VERSIONS_MAX)
  const token = context.tokenOf(read.keyspace, read.keys[0]!)
  const rows: wire.Row.$Properties[] = []
  let complete = false
  for (let { at } = read, bytes = 0; rows.length < limit && bytes < RESPONSE_BYTES_MAX;) {
    const reply = await call.read(token, { ...read, at }).catch((error: unknown) => {
      // The oldest version may have been garbage collected while the newer ones were read.
      if (!hasCode(error, 'SNAPSHOT_TOO_OLD') || rows.length === 0) throw error
    })
    const row = reply?.rows[0]
    if (row === undefined || row.timestamp === 0) {
      complete = true
      break
    }
    const encoded = encodeRow(withContext(read.keyspace, row, false))
    const clock = peekContext(row.context)?.clock
    rows.push({ ...encoded, clock: clock === undefined ? null : encodeClock(clock) })
    if (row.value !== undefined) bytes += valueBytes(row.value)
    // The clock is sent twice: in the context, and decoded.
    bytes += 2 * row.context.length
    at = timestamp(row.timestamp - 1)
  }
  const rules = context.cluster.rules(read.keyspace)
  const policy = rules === undefined ? null : encodePolicy(rules.policy)
  const collections = context.cluster.view.keyspace(read.keyspace)?.collections ?? []
  const merge = [...(collectionOfKey(collections, read.keys[0]!)?.merge ?? [])]
  return { history: { rows, complete, policy, merge } }
}
