/**
 * Reads one page of a scan, over as many shards as it takes, all at one time
 * (docs/design/06-placement.md "Ring"). Several shards are read at once, because a shard without
 * traffic first has to promise the time through its log, which takes a round of consensus. Their
 * rows are put together in ring order.
 *
 * Few shards are read at first, and one more at a time with each that brought less than the page
 * wants. Where the page before ended within a shard, that shard is read alone at first: it mostly
 * fills the page. Rows behind the end of the page are dropped, and the next page reads them again.
 *
 * A full page tells how much of the ring makes one. So the client gets the rest in parts of that
 * size, and can read them at the same time.
 *
 * A shard may split while it is read. Ranges only shrink, so a reply covers at least the range that
 * the map gives *now* to the shard at the part's first token. Rows behind that are dropped, and the
 * rest of the part is read for itself.
 */
import { RingKvError } from '../../base/errors.ts'
import { timestamp, type Key, type Timestamp, type Token } from '../../base/ids.ts'
import { tokenOf } from '../../base/token.ts'
import { encodePartition } from '../../net/wire/partition-codec.ts'
import { wire } from '../../net/wire/protobuf.ts'
import {
  encodeCursor,
  encodeRow,
  type ScanPage,
  type ScanPosition,
} from '../../net/wire/read-codec.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { ReadReply, ReadRow } from '../../shard/messages/request.ts'
import type { GatewayContext } from './context.ts'
import { expectReply } from './replies.ts'
import { rowBytes } from '../calls/row-bytes.ts'
import type { RoutedResult } from '../routing/routed-request.ts'

/** Bytes of a page, give or take the last row. The same holds for what one shard brings. */
const PAGE_BYTES = 1 << 20
/**
 * How many shards are read at once: at first, and at most. In the worst case each brings the bytes
 * of a page.
 */
const WINDOW_FIRST = 4
const WINDOW_MAX = 16
const RING_END = 2 ** 32
/**
 * Parts that a page names. The last one has the whole rest, and the client cannot read beyond it
 * before it has come: so there are more than a client reads at once.
 */
const PARTS = 16
/** Of the ring that made the last page: a part should not need a second page for a few rows. */
const PART_SHARE = 0.9
/** Older nodes know no cursors of parts. */
const PARTS_SINCE = 2

type Page = Extract<ReadReply, { kind: 'page' }>

/** The part of a page that one shard is asked for. */
interface Part {
  /** Tokens from here on, as far as the shard goes. */
  readonly token: number
  readonly after: ScanPosition | undefined
  /** Where the next part begins. */
  readonly end: number
  result: RoutedResult | undefined
}

export class ScanRun {
  private readonly context: GatewayContext
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly page: ScanPage
  private readonly deadlineMs: number
  private readonly until: number
  private readonly rows: ReadRow[] = []
  private bytes = 0
  private at: Timestamp
  /** Parts that are on their way or have come, in ring order. */
  private parts: Part[] = []
  private window: number
  /** First token that no part covers. */
  private nextToken: number
  private taking = false
  private finished = false

  constructor(context: GatewayContext, from: Requester, request: wire.Request, page: ScanPage) {
    this.context = context
    this.from = from
    this.request = request
    this.page = page
    this.deadlineMs = context.deadlineOf(request)
    this.until = page.until ?? RING_END
    // A scan that goes on within a shard mostly finds a whole page there, and so does a part.
    const isBegun = page.after !== undefined && (page.after.key !== '' || page.until !== undefined)
    this.window = isBegun ? 1 : WINDOW_FIRST
    this.nextToken = page.after?.token ?? page.token ?? 0
    // One partition lies in one shard, whose leader may choose the time; several shards need one
    // time for all.
    this.at = page.at === 0 && page.token === undefined ? context.options.clock.now() : page.at
  }

  start(): void {
    const { after, token } = this.page
    if (token === undefined) this.readAhead(after)
    else {
      this.nextToken = RING_END
      this.parts.push({ token, after, end: RING_END, result: undefined })
      this.ask(this.parts[0]!)
    }
  }

  /**
   * Asks further shards, as many as may be read at once.
   * @param after where to begin in the first of them
   */
  private readAhead(after?: ScanPosition): void {
    let position = after
    while (this.parts.length < this.window && this.nextToken < this.until && !this.finished) {
      const token = this.nextToken
      this.nextToken = this.endOfShard(token)
      const part: Part = { token, after: position, end: this.nextToken, result: undefined }
      position = undefined
      // First in line, then asked: a leader on this node may answer at once.
      this.parts.push(part)
      this.ask(part)
    }
  }

  private ask(part: Part): void {
    const { keyspace, token, start, end, keysOnly, limit, anyReplica } = this.page
    const read = {
      kind: 'scan' as const,
      keyspace,
      token,
      start,
      end,
      after: part.after,
      until: this.until,
      at: this.at,
      limit: limit - this.rows.length,
      maxBytes: PAGE_BYTES,
      keysOnly,
      anyReplica,
    }
    this.context.router.send({
      token: part.token,
      command: undefined,
      read,
      deadlineMs: this.deadlineMs,
      resent: false,
      step: false,
      done: (result) => {
        part.result = result
        this.takeInOrder()
      },
    })
  }

  /** Takes the parts that have come, up to the first gap. */
  private takeInOrder(): void {
    if (this.finished || this.taking) return
    this.taking = true
    for (let part = this.parts[0]; part?.result !== undefined; part = this.parts[0]) {
      this.parts.shift()
      this.take(part, part.result)
      if (this.isOver()) return
      if (this.window < WINDOW_MAX) this.window++
    }
    this.taking = false
    this.readAhead()
  }

  private take(part: Part, result: RoutedResult): void {
    const reply = expectReply(result, 'page')
    if (reply instanceof RingKvError) this.fail(reply)
    else this.takePage(part, reply)
  }

  private takePage(part: Part, { rows, next, readAt }: Page): void {
    this.at = readAt
    const read = this.page.token === undefined ? this.endOfShard(part.token) : part.end
    const covered = Math.min(read, this.until)
    const isCut = covered < part.end
    for (const row of isCut ? rows.slice(0, this.countBefore(covered, rows)) : rows) {
      if (!this.page.isOfPartition(row.key)) continue
      if (this.isFull) {
        this.endAt(this.positionOf(this.rows[this.rows.length - 1]!))
        return
      }
      this.rows.push(row)
      this.bytes += rowBytes(row)
    }
    if (next !== undefined && next.token < covered) {
      this.endAt(next)
      return
    }
    if (isCut && covered < this.until) {
      const rest: Part = { token: covered, after: undefined, end: part.end, result: undefined }
      this.parts.unshift(rest)
      if (!this.isFull) this.ask(rest)
    }
    const rest = covered < this.until ? (this.parts[0]?.token ?? this.nextToken) : this.until
    if (rest >= this.until) this.endAt(undefined)
    else if (this.isFull) this.endAt({ token: rest, key: '' as Key })
  }

  /** This is a method because the compiler does not see that other calls change the field. */
  private isOver(): boolean {
    return this.finished
  }

  private get isFull(): boolean {
    return this.rows.length >= this.page.limit || this.bytes >= PAGE_BYTES
  }

  /** First token behind the shard that owns `token`, as the map is now. */
  private endOfShard(token: number): number {
    return this.context.cluster.view.shards.byToken(token as Token)?.range.end ?? RING_END
  }

  /** How many of the rows lie before the token. They are in ring order. */
  private countBefore(token: number, rows: readonly ReadRow[]): number {
    let [low, high] = [0, rows.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.tokenOf(rows[middle]!) < token) low = middle + 1
      else high = middle
    }
    return low
  }

  private positionOf(row: ReadRow): ScanPosition {
    return { token: this.tokenOf(row), key: row.key }
  }

  /** Uses the rule that the page came with, as the keyspace may have been dropped since. */
  private tokenOf({ key }: ReadRow): number {
    const { token, keyspace, rule } = this.page
    return token ?? tokenOf(keyspace, key, rule)
  }

  private fail(error: unknown): void {
    this.finished = true
    this.context.respondError(this.from, this.request.id, error)
  }

  /** The page is complete; the next one, if there is any, goes on behind `position`. */
  private endAt(position: ScanPosition | undefined): void {
    this.finished = true
    const { keyspace, token, rule, until } = this.page
    this.from.respond(this.request.id, {
      scan: {
        rows: this.rows.map(encodeRow),
        cursor: position === undefined ? null : encodeCursor(keyspace, position, this.at, until),
        parts: position === undefined ? [] : this.partsFrom(position),
        readAt: timestamp(this.at),
        keyspaceId: keyspace,
        partition: token === undefined ? null : encodePartition(rule),
      },
    })
  }

  /** Cursors that divide the rest of the scan, if it has so much that this is of use. */
  private partsFrom(position: ScanPosition): wire.ScanPart.$Properties[] {
    const { keyspace, token, after } = this.page
    const knowsParts = this.context.cluster.view.clusterVersion.number >= PARTS_SINCE
    const pageTokens = position.token - (after?.token ?? 0)
    const partTokens = Math.floor(pageTokens * PART_SHARE)
    const divides = token === undefined && this.until === RING_END && partTokens > 0
    if (!knowsParts || !divides || !this.isFull) return []
    const parts: wire.ScanPart.$Properties[] = []
    const add = (begin: ScanPosition, end: number): void => {
      const cursor = encodeCursor(keyspace, begin, this.at, end)
      parts.push({ cursor, token: begin.token })
    }
    let begin = position
    for (let end = position.token + partTokens; parts.length < PARTS - 1; end += partTokens) {
      if (end >= RING_END) break
      add(begin, end)
      begin = { token: end, key: '' as Key }
    }
    add(begin, RING_END)
    return parts
  }
}
