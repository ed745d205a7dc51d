/**
 * Reads one page of a scan from as many shards as needed, all at one timestamp, and merges the rows
 * in ring order. Several shards are read in parallel, because an idle shard must first raise its
 * read-timestamp bound, which costs a Raft round.
 *
 * The read-ahead window starts small and grows by one for each shard that does not fill the page.
 * If the previous page ended inside a shard, that shard is first read alone, since it usually fills
 * the page. Rows beyond the end of the page are discarded and read again for the next page.
 *
 * A full page shows how much of the ring yields one page. The response divides the remainder into
 * segments of that size (`parts` on the wire), which the client can read in parallel.
 *
 * A shard bounds its own work for a page. To bound the sum over many shards without matching rows,
 * the page also ends at a shard boundary once half of the request's time has passed.
 *
 * A shard may split while it is being read. Ranges only shrink, so a reply covers at least the
 * range that the _current_ map assigns to the shard at the sub-scan's first token. Rows beyond that
 * range are discarded, and a new sub-scan reads the remainder.
 *
 * References to rows are dropped as soon as possible, and no promise holds a reply. A request that
 * has queued is in V8's old generation, and would keep its rows alive until a full collection.
 */
import { partitionPoint } from '../../../base/binary-search.ts'
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Key, type Timestamp, type Token } from '../../../base/ids.ts'
import { tokenOf } from '../../../model/token.ts'
import { encodeKeyCursor } from '../../../net/wire/key-cursor.ts'
import { encodePartition } from '../../../net/wire/partition-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  encodeCursor,
  encodeRow,
  SCAN_ROWS_DEFAULT,
  type ScanPage,
  type ScanPosition,
} from '../codec/read-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { Response } from '../shared/call.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import { rowBytes } from '../../common/calls/row-bytes.ts'
import type { PageReads } from './page-reads.ts'
import { PAGE_BYTES, positionToShow } from './scan-cursors.ts'

/**
 * Initial and maximum number of shards read in parallel. In the worst case each returns a full
 * page.
 */
const WINDOW_INITIAL = 4
const WINDOW_MAX = 16
const RING_END = 2 ** 32
/**
 * Maximum number of segments in a response. The last one covers the whole remainder, and the client
 * cannot read past it until it arrives, so this exceeds the client's parallelism.
 */
const SEGMENTS_MAX = 16
/**
 * Size of a segment relative to the token span of the last page. It is below 1 so that a segment
 * rarely needs a second page for a few rows.
 */
const SEGMENT_SHARE = 0.9

/** The read of one shard for a page. */
interface SubScan {
  /** The first token; the sub-scan extends to the end of the shard that owns it. */
  readonly token: number
  /** The first token of the next sub-scan. */
  readonly end: number
  result: ResultOf<'scan'> | undefined
  /** Resolves once there is a result. */
  readonly arrival: Promise<void>
}

export class ScanCoordinator {
  private readonly context: GatewayContext
  private readonly reads: PageReads
  private readonly page: ScanPage
  private readonly until: number
  private readonly rows: ReadRow[] = []
  private bytes = 0
  private at: Timestamp
  /** Sub-scans that are in flight or not yet merged, in ring order. */
  private readonly subScans: SubScan[] = []
  private window: number
  /** The first token that no sub-scan covers. */
  private nextToken: number
  /** Another partition has the same token, and its rows use up a shard's row limit. */
  private sharesToken = false

  constructor(reads: PageReads) {
    const { context, page } = reads
    this.reads = reads
    this.context = context
    this.page = page
    this.until = page.until ?? RING_END
    // A scan that resumes inside a shard usually finds a full page there, and so does a segment.
    const { after } = page
    const { shards } = context.cluster.view
    const isAtShardStart =
      after?.key === '' && shards.byToken(after.token as Token)?.range.start === after.token
    const isResumed = after !== undefined && (!isAtShardStart || page.until !== undefined)
    this.window = isResumed ? 1 : WINDOW_INITIAL
    this.nextToken = page.after?.token ?? page.token ?? 0
    this.at = page.at
  }

  read(): Promise<Response> {
    const { after, token } = this.page
    if (token === undefined) return this.reads.withRoomFor(this.window, () => this.merge(after))
    this.nextToken = RING_END
    this.subScans.push(this.send(token, RING_END, after))
    return this.merge()
  }

  /** Merges the sub-scans in ring order, until the page ends. */
  private async merge(after?: ScanPosition): Promise<Response> {
    for (let position = after; ; position = undefined) {
      this.readAhead(position)
      const [first] = this.subScans
      // A cursor that no gateway has issued may end before it begins.
      if (first === undefined) return this.response(undefined)
      if (first.result === undefined) {
        this.holdRows()
        await first.arrival
      }
      const response = this.mergeFirst()
      if (response !== undefined) return response
      if (this.window < WINDOW_MAX) this.window++
    }
  }

  /**
   * Starts sub-scans until the window is full, or the first has a result that may fill the page.
   * @param after the start position within the first of them
   */
  private readAhead(after?: ScanPosition): void {
    const { subScans } = this
    while (subScans.length < this.window && this.nextToken < this.until && !subScans[0]?.result) {
      const token = this.nextToken
      this.nextToken = this.endOfShard(token)
      subScans.push(this.send(token, this.nextToken, subScans.length === 0 ? after : undefined))
    }
  }

  private send(first: number, nextToken: number, after?: ScanPosition): SubScan {
    const { keyspace, token, start, end, keysOnly, reverse, limit, anyReplica } = this.page
    const read = {
      kind: 'scan' as const,
      keyspace,
      token,
      start,
      end,
      after,
      until: this.until,
      at: this.at,
      limit: this.sharesToken ? SCAN_ROWS_DEFAULT : limit - this.rows.length,
      maxBytes: PAGE_BYTES,
      keysOnly,
      reverse,
      anyReplica,
    }
    const { promise: arrival, resolve } = Promise.withResolvers<undefined>()
    const subScan: SubScan = { token: first, end: nextToken, arrival, result: undefined }
    this.reads.send(first, read, (result) => {
      subScan.result = result
      this.holdRows()
      resolve(undefined)
    })
    return subScan
  }

  private holdRows(): void {
    if (this.page.token === undefined)
      this.reads.hold(this.rows.concat(...this.subScans.map(rowsOf)))
  }

  /** Returns the response if the page ends with this sub-scan. */
  private mergeFirst(): Response | undefined {
    const subScan = this.subScans.shift()!
    const result = subScan.result!
    subScan.result = undefined
    if (result instanceof RingKvError) throw result
    const { rows, next, readAt } = result
    this.at = readAt
    const shardEnd = this.page.token === undefined ? this.endOfShard(subScan.token) : subScan.end
    const coveredEnd = Math.min(shardEnd, this.until)
    const isTruncated = coveredEnd < subScan.end
    for (const row of isTruncated ? rows.slice(0, this.countBefore(coveredEnd, rows)) : rows) {
      if (!this.page.isOfPartition(row.key)) continue
      if (this.isFull) return this.response(this.positionOf(this.rows.at(-1)!))
      this.rows.push(row)
      this.bytes += rowBytes(row)
    }
    if (next !== undefined && next.token < coveredEnd) {
      if (!this.wasCutByOtherPartition(rows))
        return this.response(this.withoutForeignKey(next, subScan))
      this.sharesToken = true
      this.subScans.push(this.send(subScan.token, RING_END, next))
      return undefined
    }
    const nextToken = isTruncated ? coveredEnd : (this.subScans[0]?.token ?? this.nextToken)
    if (coveredEnd >= this.until || nextToken >= this.until) return this.response(undefined)
    if (this.isFull || this.reads.isLate) return this.response({ token: nextToken, key: '' as Key })
    if (isTruncated) this.subScans.unshift(this.send(coveredEnd, subScan.end))
    return undefined
  }

  /**
   * Whether the shard stopped at a small row limit, although the page is not full. The partition is
   * then read once more with the default limit.
   */
  private wasCutByOtherPartition(rows: readonly ReadRow[]): boolean {
    const { limit } = this.page
    return !this.isFull && !this.sharesToken && limit < SCAN_ROWS_DEFAULT && rows.length === limit
  }

  private withoutForeignKey(next: ScanPosition, subScan: SubScan): ScanPosition | undefined {
    const lastRow = this.rows.at(-1)
    const doneTo = Math.max(subScan.token, lastRow === undefined ? 0 : this.tokenOf(lastRow))
    const shown = positionToShow(this.page, next, doneTo, this.context.cluster.limits.keyBytes)
    return shown !== undefined && shown.token < this.until ? shown : undefined
  }

  private get isFull(): boolean {
    return this.rows.length >= this.page.limit || this.bytes >= PAGE_BYTES
  }

  /** The exclusive end token of the shard that owns `token` in the current map. */
  private endOfShard(token: number): number {
    return this.context.cluster.view.shards.byToken(token as Token)?.range.end ?? RING_END
  }

  /** The number of rows before `token`. The rows are in ring order. */
  private countBefore(token: number, rows: readonly ReadRow[]): number {
    return partitionPoint(rows.length, (at) => this.tokenOf(rows[at]!) < token)
  }

  private positionOf(row: ReadRow): ScanPosition {
    return { token: this.tokenOf(row), key: row.key }
  }

  /**
   * Uses the partition rule captured with the request, because the keyspace may have been dropped
   * since.
   */
  private tokenOf({ key }: ReadRow): number {
    const { token, keyspace, rule } = this.page
    return token ?? tokenOf(keyspace, key, rule)
  }

  /** The next page, if any, continues after `position`. */
  private response(position: ScanPosition | undefined): Response {
    const { keyspace, token, rule, reverse } = this.page
    const scan = {
      rows: this.rows.map(encodeRow),
      cursor: position === undefined ? null : this.cursorAt(position),
      parts: position === undefined ? [] : this.segmentsFrom(position),
      readAt: timestamp(this.at),
      keyspaceId: keyspace,
      partition: token === undefined ? null : encodePartition(rule),
      reverse,
    }
    this.rows.length = 0
    return { scan }
  }

  private cursorAt(position: ScanPosition): Buffer {
    const { page, at } = this
    return page.cursorScope === undefined
      ? encodeCursor(page, position, at, page.until)
      : encodeKeyCursor(page.cursorScope, { key: position.key, at })
  }

  /**
   * Cursors that divide the remainder of the scan into segments; empty if dividing would not help.
   */
  private segmentsFrom(position: ScanPosition): wire.ScanPart.$Properties[] {
    const { token, after } = this.page
    const pageTokens = position.token - (after?.token ?? 0)
    const segmentTokens = Math.floor(pageTokens * SEGMENT_SHARE)
    const isDivisible = token === undefined && this.until === RING_END && segmentTokens > 0
    if (!isDivisible || !this.isFull) return []
    const segments: wire.ScanPart.$Properties[] = []
    const add = (begin: ScanPosition, end: number): void => {
      const cursor = encodeCursor(this.page, begin, this.at, end)
      segments.push({ cursor, token: begin.token })
    }
    let begin = position
    for (
      let end = position.token + segmentTokens;
      segments.length < SEGMENTS_MAX - 1;
      end += segmentTokens
    ) {
      if (end >= RING_END) break
      add(begin, end)
      begin = { token: end, key: '' as Key }
    }
    add(begin, RING_END)
    return segments
  }
}

function rowsOf({ result }: SubScan): readonly ReadRow[] {
  return result === undefined || result instanceof RingKvError ? [] : result.rows
}
