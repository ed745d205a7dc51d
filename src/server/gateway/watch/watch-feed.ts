/**
 * A feed is a single watch on a whole keyspace that is multiplexed to many watches of one gateway.
 * Without it, each prefix watch needs a poller for every shard. With it, a watch is only a cursor
 * into the feed's log of recent events, and each leader sees one watcher per gateway.
 *
 * The log is bounded. For each range, `evictedUpTo` is the timestamp above which every event
 * received so far is still in the log. A watch can subscribe from any position at or after it. A
 * subscriber whose next event is evicted must catch up with its own pollers.
 */
import type { RingKvError } from '../../../base/errors.ts'
import type { Key, KeyspaceId, Timestamp } from '../../../base/ids.ts'
import { RangeIndex } from '../../../base/range-index.ts'
import { tokenOf, type PartitionRule } from '../../../model/token.ts'
import type { ResolvedRange, Watch } from '../codec/watch-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { insideRange } from '../../../txn/locks.ts'
import { rowBytes } from '../../common/calls/row-bytes.ts'
import type { Pool } from '../../flow/memory/pool.ts'
import { ShardPollerSet, type PollerPool } from './shard-poller-set.ts'
import { isAtOrAfter, laterOf, rangeAt } from '../../../net/wire/watch-positions.ts'
import type { SourceListener, WatchSource } from './watch-source.ts'

/** Bytes of events that each poller of a feed requests at a time. */
const POLL_BYTES = 2 ** 18
/** Estimated memory overhead of a log entry in bytes, in addition to its encoded row. */
const ENTRY_BYTES = 640
const ALL_KEYS = { start: '' as Key, end: '' as Key }

interface FeedEntry {
  readonly row: ReadRow
  readonly token: number
  readonly bytes: number
}

export interface FeedOptions {
  readonly keyspace: KeyspaceId
  readonly partition: PartitionRule
  /** The start position of the feed; none of its timestamps is 0. */
  readonly from: readonly ResolvedRange[]
  /** The current size limit of the log, in bytes. */
  readonly logBytesMax: () => number
  /** Called with an error that is not retryable. */
  readonly failed: (error: RingKvError) => void
}

export class WatchFeed implements SourceListener {
  /**
   * Every event at or below this position has been added to the log. It is replaced only in `tick`,
   * so that subscribers share few copies.
   */
  position: readonly ResolvedRange[]
  uncovered: readonly ResolvedRange[] = []
  /** Sequence number of the oldest entry in the log, and of the next one to be added. */
  first = 0
  next = 0
  private readonly options: FeedOptions
  private readonly pollers: ShardPollerSet
  private readonly log = new Map<number, FeedEntry>()
  private readonly evictedUpTo: { start: number; end: number; resolved: Timestamp }[]
  private readonly subscribers = new RangeIndex<FeedCursor>()
  /** Results of `firstAfter`. Thousands of watches may start at the same position. */
  private readonly starts = new WeakMap<readonly ResolvedRange[], number>()
  /** The number of subscribers that ask for each progress interval. */
  private readonly intervals = new Map<number, number>()
  /** What the pollers request. Its progress interval is the shortest of any subscriber. */
  private readonly watch: Omit<Watch, 'progressMs'> & { progressMs?: number | undefined }
  private readonly memory: Pool
  private logBytes = 0

  constructor(pool: PollerPool, options: FeedOptions) {
    const { keyspace, from } = options
    this.options = options
    this.memory = pool.context.options.pools.feeds
    this.position = from
    this.evictedUpTo = from.map((range) => ({ ...range }))
    this.watch = { keyspace, ...ALL_KEYS, from }
    this.pollers = new ShardPollerSet(pool, this.watch, this, POLL_BYTES)
  }

  /** The position at which the feed started. */
  get origin(): readonly ResolvedRange[] {
    return this.options.from
  }

  start(): void {
    this.pollers.start()
  }

  /** Returns undefined if events after `watch.from` may be missing from the log. */
  subscribe(watch: Watch, listener: SourceListener): FeedCursor | undefined {
    if (!isAtOrAfter(watch.from, this.evictedUpTo)) return undefined
    const cursor = new FeedCursor(this, watch, listener)
    this.subscribers.add(cursor, cursor)
    this.countInterval(cursor, 1)
    for (let sequence = this.firstAfter(watch.from); sequence < this.next; sequence++) {
      cursor.offer(sequence, this.entryAt(sequence))
    }
    return cursor
  }

  unsubscribe(cursor: FeedCursor): void {
    this.subscribers.delete(cursor, cursor)
    this.countInterval(cursor, -1)
  }

  entryAt(sequence: number): FeedEntry {
    return this.log.get(sequence)!
  }

  tick(nowMs: number): void {
    if (this.pollers.hasProgress) this.changed()
    const { position } = this.pollers
    if (!isAtOrAfter(this.position, position)) this.position = position
    this.uncovered = this.pollers.uncovered(nowMs)
    this.evict()
  }

  changed(): void {
    const { keyspace, partition } = this.options
    const notified = new Set<FeedCursor>()
    for (const row of this.pollers.take(Infinity)) {
      const sequence = this.next++
      const entry = { row, token: tokenOf(keyspace, row.key, partition), bytes: rowBytes(row) }
      this.log.set(sequence, entry)
      this.count(ENTRY_BYTES + entry.bytes)
      this.subscribers.visitCandidates(row.key, (cursor) => {
        if (cursor.offer(sequence, entry)) notified.add(cursor)
      })
    }
    for (const cursor of notified) cursor.listener.changed()
    this.evict()
  }

  failed(error: RingKvError): void {
    this.options.failed(error)
  }

  close(): void {
    this.pollers.close()
    this.count(-this.logBytes)
  }

  private count(bytes: number): void {
    this.logBytes += bytes
    this.memory.force(bytes)
  }

  private countInterval({ progressMs }: FeedCursor, change: 1 | -1): void {
    if (progressMs === undefined) return
    const { intervals } = this
    const count = (intervals.get(progressMs) ?? 0) + change
    if (count === 0) intervals.delete(progressMs)
    else intervals.set(progressMs, count)
    this.watch.progressMs = intervals.size === 0 ? undefined : Math.min(...intervals.keys())
  }

  /** Sequence number of the first entry after this position. */
  private firstAfter(position: readonly ResolvedRange[]): number {
    let sequence = Math.max(this.first, this.starts.get(position) ?? 0)
    while (sequence < this.next && !isAfter(this.entryAt(sequence), position)) sequence++
    this.starts.set(position, sequence)
    return sequence
  }

  private evict(): void {
    const bytesMax = this.options.logBytesMax()
    while (this.logBytes > bytesMax) {
      const { row, token, bytes } = this.entryAt(this.first)
      this.log.delete(this.first++)
      this.count(-ENTRY_BYTES - bytes)
      const evictedUpTo = rangeAt(this.evictedUpTo, token)
      if (row.timestamp > evictedUpTo.resolved) evictedUpTo.resolved = row.timestamp
    }
  }
}

/** One watch's position in a feed. It holds no events itself. */
export class FeedCursor implements WatchSource {
  readonly hasStarted = true
  readonly start: Key
  readonly end: Key
  readonly progressMs: number | undefined
  readonly listener: SourceListener
  position: readonly ResolvedRange[]
  private readonly feed: WatchFeed
  /** Sequence number of the first event that has not been taken; undefined = there is none. */
  private pending: number | undefined
  /** Bytes of the events from `pending` on. */
  private bytes = 0
  /** The feed's position when the last event was taken. */
  private reached: readonly ResolvedRange[] | undefined

  constructor(feed: WatchFeed, { start, end, from, progressMs }: Watch, listener: SourceListener) {
    this.feed = feed
    this.start = start
    this.end = end
    this.progressMs = progressMs
    this.position = from
    this.listener = listener
  }

  /**
   * Whether the log has evicted an event that was not taken. The watch must then catch up with its
   * own pollers.
   */
  get isOverrun(): boolean {
    return this.pending !== undefined && this.pending < this.feed.first
  }

  get pendingBytes(): number {
    return this.isOverrun ? 0 : this.bytes
  }

  get hasProgress(): boolean {
    return this.reached !== this.feed.position
  }

  /** Returns whether the entry is an event of this watch. */
  offer(sequence: number, entry: FeedEntry): boolean {
    if (!this.wants(entry)) return false
    this.pending ??= sequence
    this.bytes += entry.bytes
    return true
  }

  uncovered(): readonly ResolvedRange[] {
    return this.feed.uncovered
  }

  take(maxBytes: number): ReadRow[] {
    if (this.isOverrun) return []
    const { feed } = this
    const rows: ReadRow[] = []
    let sequence = this.pending ?? feed.next
    let taken = 0
    for (; sequence < feed.next && taken < this.bytes; sequence++) {
      const entry = feed.entryAt(sequence)
      if (!this.wants(entry)) continue
      if (taken >= maxBytes) {
        this.pending = sequence
        this.bytes -= taken
        return rows
      }
      rows.push(entry.row)
      taken += entry.bytes
    }
    this.pending = undefined
    this.bytes = 0
    this.reached = feed.position
    this.position = laterOf(this.position, feed.position)
    return rows
  }

  refill(): void {
    // A cursor never drops events.
  }

  close(): void {
    this.feed.unsubscribe(this)
  }

  private wants(entry: FeedEntry): boolean {
    return insideRange(this, entry.row.key) && isAfter(entry, this.position)
  }
}

function isAfter({ row, token }: FeedEntry, position: readonly ResolvedRange[]): boolean {
  return row.timestamp > rangeAt(position, token).resolved
}
