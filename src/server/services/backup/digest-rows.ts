/**
 * Digests a keyspace with the scans that serve clients, on the shard leaders. It checks backups, so
 * it must use neither export reads nor followers.
 */
import { invalid } from '../../../base/errors.ts'
import { keyspaceId, timestamp, token, TOKEN_END, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import { ScanDigest } from '../../../versions/scan-digest.ts'
import { decodeExportCursor, encodeExportCursor } from './cursors.ts'
import { checkRequest, startOf } from './export-rows.ts'
import type { ShardCalls } from './shard-calls.ts'

const ALL_KEYS = { kind: 'scan', token: undefined, start: '' as Key, end: '' as Key } as const
/** Small pages, so that each delays client requests only briefly. */
const PAGE = { limit: 1000, maxBytes: 128 << 10, keysOnly: false }

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, SNAPSHOT_TOO_OLD and routing errors */
export async function digestRows(
  view: ClusterView,
  calls: ShardCalls,
  request: wire.ExportRowsRequest,
): Promise<wire.ExportRowsResponse.$Properties> {
  checkRequest(view, request)
  const { start, end, after, totalsOnly, cursor } = request
  if (start !== 0 || end !== TOKEN_END || after !== 0 || totalsOnly) {
    throw invalid('a digest covers the whole ring at one timestamp, and excludes totals_only')
  }
  const [keyspace, at] = [keyspaceId(request.keyspace), timestamp(request.at)]
  const query = `digest ${keyspace} ${at}`
  const digest = new ScanDigest()
  let from = cursor.length === 0 ? startOf(0) : decodeExportCursor(query, cursor)
  if (from.token >= end) throw invalid('the cursor is outside the range')
  const endOfShard = (): number => view.shards.byToken(token(from.token))!.range.end
  do {
    const shardEnd = endOfShard()
    const page = await calls.scan(from.token, { ...ALL_KEYS, ...PAGE, keyspace, at, after: from })
    // After a split it is unknown which range the page covers, so it is read again.
    if (endOfShard() !== shardEnd) continue
    for (const row of page.rows) digest.add(row.key, row)
    from = page.next === undefined ? startOf(shardEnd) : { ...page.next, since: undefined }
  } while (from.token < end && calls.hasTime)
  return {
    digest: digest.totals,
    ...(from.token < end && { cursor: encodeExportCursor(query, from) }),
  }
}
