/**
 * The leader's state for one watcher of a shard: its resolved timestamp and its buffer of unsent
 * changes.
 *
 * A _live_ watcher buffers every new version of its keys. A watcher that is _catching up_ searches
 * MVCC history in key order, and buffers only versions of keys that the search has passed, since
 * the search will find the others. While a page is being read, all versions are buffered until it
 * is known where the page ended.
 *
 * The buffer is bounded. On overflow it is dropped, and nothing is buffered until a new search
 * starts from the resolved timestamp: a later version must not overtake a dropped one. A running
 * search first goes on to its end, and resolves what had been applied when it started. So a watcher
 * advances even if its buffer overflows during every search.
 */
import { type HeadPosition } from '../../../../shard/rows/keys.ts'
import type { Pool } from '../../../flow/memory/pool.ts'
import { timestamp, type Key, type Timestamp } from '../../../../base/ids.ts'
import {
  bytesOfChange,
  isBefore,
  isWatched,
  type Change,
  type ChangesFilter,
  type ChangesPosition,
} from '../../../../shard/reads/changes.ts'
import { ownVersion } from '../../../../versions/packed-version.ts'
import type { Version } from '../../../../versions/version.ts'
import type { ReadCall } from '../../../common/calls/calls.ts'
import type { ChangesPage } from '../read/changes-page.ts'

export class ShardWatcher {
  readonly id: string
  readonly filter: ChangesFilter
  /** Every change at or below this timestamp has been sent. */
  resolved: Timestamp
  /** Number of the last response; 0 = none yet. See calls/watch-protocol.ts. */
  lastResponseNumber = 0
  /** The long poll that is waiting for a response. */
  call: ReadCall | undefined
  /** Monotonic time of the last request, in milliseconds. */
  requestedMs = 0
  /** Monotonic time at which the watcher is removed if no request is waiting, in milliseconds. */
  expiresMs = 0
  /** The progress interval of the last request, in milliseconds; undefined = the default. */
  progressMs: number | undefined
  /** A page of the catch-up search is being read. */
  reading = false
  live: boolean
  /** The search has passed all keys before this position; undefined = none. */
  position: ChangesPosition | undefined
  private readonly bytesMax: number
  private readonly budget: Pool
  private buffer: Change[] = []
  private bytes = 0
  /** Changes have been dropped since the last search started. */
  private hasOverflowed = false
  /** The shard's resolved timestamp when the last search started. */
  private searchResolves = timestamp(0)

  constructor(
    id: string,
    filter: ChangesFilter,
    resolved: Timestamp,
    live: boolean,
    bytesMax: number,
    budget: Pool,
  ) {
    this.id = id
    this.filter = filter
    this.resolved = resolved
    this.live = live
    this.bytesMax = bytesMax
    this.budget = budget
  }

  get hasChanges(): boolean {
    return this.buffer.length > 0
  }

  /** Handles a new version. Returns false if this watcher ignores it. */
  changed({ keyspace, token, key }: HeadPosition, version: Version): boolean {
    if (keyspace !== this.filter.keyspace || !isWatched(this.filter, token, key)) return false
    // This happens only if the client started the watch at a timestamp ahead of shard time.
    if (version.timestamp <= this.resolved) return false
    if (this.hasOverflowed) return false
    if (!this.live && !this.reading && !this.hasPassed(token, key)) return false
    const change = { token, key, version: ownVersion(version) }
    const bytes = bytesOfChange(change)
    if (this.bytes + bytes > this.bytesMax || !this.budget.take(bytes)) this.overflow()
    else {
      this.buffer.push(change)
      this.bytes += bytes
    }
    return true
  }

  /** Call in the event-loop turn that takes the snapshot for a page of the search. */
  startPage(shardResolved: Timestamp): void {
    this.keepPassed()
    if (this.position !== undefined) return
    this.hasOverflowed = false
    this.searchResolves = shardResolved
  }

  /** Moves the search past a page, and returns those of its changes that must be sent. */
  endPage({ changes, next }: ChangesPage): readonly Change[] {
    this.position = next
    if (next !== undefined) this.keepPassed()
    else if (!this.hasOverflowed) this.live = true
    else if (this.searchResolves > this.resolved) this.resolved = this.searchResolves
    if (!this.hasOverflowed) return changes
    // The next search finds the newer ones again.
    return changes.filter(({ version }) => version.timestamp <= this.searchResolves)
  }

  /**
   * Removes up to `bytes` of changes from the buffer. With `atLeastOne`, the first is taken
   * regardless of its size.
   */
  take(bytes: number, atLeastOne: boolean): readonly Change[] {
    let count = 0
    let taken = 0
    for (const change of this.buffer) {
      const size = bytesOfChange(change)
      if (taken + size > bytes && !(atLeastOne && count === 0)) break
      taken += size
      count++
    }
    this.bytes -= taken
    this.budget.release(taken)
    return this.buffer.splice(0, count)
  }

  /**
   * The timestamp up to which this watcher has been sent everything. It stays below the buffered
   * versions, even if the shard's resolved timestamp is higher.
   */
  resolvable(resolved: Timestamp): Timestamp {
    let limit: number = resolved
    for (const { version } of this.buffer) limit = Math.min(limit, version.timestamp - 1)
    return timestamp(Math.max(limit, this.resolved))
  }

  /** Empties the buffer and returns its memory to the budget. */
  clear(): void {
    this.budget.release(this.bytes)
    this.buffer = []
    this.bytes = 0
  }

  private overflow(): void {
    this.clear()
    this.live = false
    this.hasOverflowed = true
  }

  private hasPassed(token: number, key: Key): boolean {
    return this.position !== undefined && isBefore(token, key, this.position)
  }

  /** Drops the buffered changes that the search has yet to find. */
  private keepPassed(): void {
    const kept = this.buffer.filter(({ token, key }) => this.hasPassed(token, key))
    this.clear()
    for (const change of kept) this.bytes += bytesOfChange(change)
    this.buffer = kept
    this.budget.force(this.bytes)
  }
}
