/** Serves `ExportRows`: reads pages from consecutive shards until the response is full. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { keyspaceId, timestamp, TOKEN_END, type Key } from '../../../base/ids.ts'
import { companionOf, isCompanion, ownerOf } from '../../../model/receipts.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { ExportPosition } from '../../../shard/messages/request.ts'
import { ROW_FORMAT, RowTally } from '../../../versions/row-block.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { EXPORT_PAGE_BYTES_MAX as PAGE_BYTES_MAX } from '../../flow/memory/pools.ts'
import { decodeExportCursor, encodeExportCursor } from './cursors.ts'
import type { ShardCalls } from './shard-calls.ts'

export const PAGE_BYTES = 1 << 20
/** On a busy node a page has this many milliseconds of the export rate, to delay clients little. */
const PAGE_MS = 4
/** The least share of the export rate, so that a continuous backup keeps up with heavy writes. */
const SHARE_MIN = 1 / 2

const MISSED_RECEIPTS =
  'the backup would lack the receipts of offline edits: take it with RingKV 0.16.0 or later'

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, SNAPSHOT_TOO_OLD and routing errors */
export async function exportRows(
  view: ClusterView,
  { pools, pacer }: Pick<NodeContext, 'pools' | 'pacer'>,
  calls: ShardCalls,
  request: wire.ExportRowsRequest,
): Promise<wire.ExportRowsResponse.$Properties> {
  checkRequest(view, request)
  const { start, end, cursor, totalsOnly } = request
  const keyspace = keyspaceId(request.keyspace)
  const [at, after] = [timestamp(request.at), timestamp(request.after)]
  const query = `${keyspace} ${start} ${end} ${after} ${at}`
  const read = { kind: 'export', keyspace, at, after, liveAt: at, end } as const
  const mayMissReceipts = !request.knowsReceipts && !isCompanion(keyspace) && cursor.length === 0
  if (mayMissReceipts) {
    const receipts = { ...read, keyspace: companionOf(keyspace), maxBytes: 1 }
    for (let from = startOf(start); from.token < end;) {
      const { block, next } = await calls.read({ ...receipts, from })
      if (block.length > 0) throw invalid(MISSED_RECEIPTS)
      from = next
    }
  }
  const wanted = request.maxBytes || PAGE_BYTES
  const blocks: Uint8Array[] = []
  const tally = new RowTally()
  let from = cursor.length === 0 ? startOf(start) : decodeExportCursor(query, cursor)
  if (from.token < start || from.token >= end) throw invalid('the cursor is outside the range')
  let bytes = 0
  const first = from
  do {
    const refusal = await calls.hold(pools.exports, PAGE_BYTES_MAX)
    if (refusal && from === first) throw refusal
    if (refusal) break
    try {
      const maxBytes = pacer.stepOf('export', wanted - bytes, PAGE_MS, SHARE_MIN)
      const page = await calls.read({ ...read, from, maxBytes })
      await pacer.pace('export', page.block.length, SHARE_MIN)
      from = page.next
      if (totalsOnly) tally.addBlock(page.block)
      else {
        blocks.push(page.block)
        bytes += page.block.length
      }
    } finally {
      pools.exports.release(calls)
    }
    // A short remainder is not worth another engine scan.
  } while (from.token < end && bytes < wanted * 0.75 && calls.hasTime)
  return {
    block: blocks.length === 1 ? blocks[0]! : Buffer.concat(blocks),
    ...(from.token < end && { cursor: encodeExportCursor(query, from) }),
    ...(totalsOnly && { totals: tally.totals }),
  }
}

/** The position before all keys of a token. */
export function startOf(token: number): ExportPosition {
  return { token, key: '' as Key, since: undefined }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function checkRange({ start, end }: TokenRange): void {
  if (start >= end || end > TOKEN_END) {
    throw invalid(`${start} to ${end} is not a range of the ring, which ends at ${TOKEN_END}`)
  }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function checkFormat(format: number): void {
  if (format !== ROW_FORMAT) {
    throw invalid(`this node supports row format ${ROW_FORMAT}, not ${format}`)
  }
}

/** Retryable, because a caller takes `KEYSPACE_UNKNOWN` to mean that the rows are gone for good. */
export function notInMap(id: number): RingKvError {
  return new RingKvError(
    'NO_QUORUM',
    `keyspace ${id} does not exist in this node's map, which may be out of date`,
  )
}

/** @throws RingKvError INVALID_ARGUMENT, KEYSPACE_UNKNOWN, NO_QUORUM, SNAPSHOT_TOO_OLD */
export function checkRequest(view: ClusterView, request: wire.ExportRowsRequest): void {
  const { at, after, maxBytes } = request
  checkFormat(request.format)
  checkRange(request)
  if (at === 0 || after > at) throw invalid(`(${after}, ${at}] is not an interval of timestamps`)
  if (maxBytes > PAGE_BYTES_MAX) throw invalid(`a page has at most ${PAGE_BYTES_MAX} bytes`)
  const id = ownerOf(keyspaceId(request.keyspace))
  const keyspace = view.keyspace(id)
  const dropped = view.dropped(id)
  const isVisible = keyspace !== undefined && keyspace.hidden === undefined
  if (!isVisible && !view.isDropped(id)) throw notInMap(id)
  if (!isVisible && (dropped === undefined || dropped.wasHidden === true)) {
    throw new RingKvError('KEYSPACE_UNKNOWN', `there is no keyspace with id ${id}`)
  }
  if (keyspace?.restored === true && (after || at) < keyspace.createdAt) {
    throw new RingKvError(
      'SNAPSHOT_TOO_OLD',
      `keyspace "${keyspace.name}" was restored at ${keyspace.createdAt} and has no earlier history`,
    )
  }
}
