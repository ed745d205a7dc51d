/**
 * Decides when a live query runs again. Events are never applied to a result, because those of one
 * transaction arrive separately. They only mark it as stale, and the query runs when the consumer
 * asks for the next result, so there is no backlog.
 */
import { hasCode } from '../../../base/errors.ts'
import { keyOfBytes, type Key } from '../../../base/ids.ts'
import { inTime } from '../../../base/sleep.ts'
import { withinBoundType } from '../../../versions/indexes/bound-types.ts'
import { QueryFilter } from '../../../versions/indexes/index-query.ts'
import type { Value } from '../../../versions/value.ts'
import { onAbort, reasonOf } from '../abort.ts'
import type { ClientCore } from '../client-core.ts'
import { querySnapshot, type QueryRequest, type QuerySnapshot } from '../reads/query.ts'
import {
  backOff,
  CollectionFeed,
  isTransient,
  type FeedListener,
  type FeedTarget,
} from './collection-feed.ts'
import type { Interest } from './interests.ts'
import { storedDocument, storedQuery } from './stored-form.ts'

/** The least time between two runs, in milliseconds. It coalesces a stream of changes. */
const RUN_INTERVAL_MS = 50
/** The longest timer for an expiry, in milliseconds. A timer does not count a suspend. */
const EXPIRY_TIMER_MS_MAX = 5_000
/** With more changes than this during a run, its result counts as stale. */
const PENDING_MAX = 4096

interface Change {
  readonly key: Key
  readonly timestamp: number
  /** In the index; undefined if the new version does not match. */
  readonly position: Key | undefined
}

export class LiveQuery implements FeedListener {
  private readonly indexName: string
  private readonly core: ClientCore
  private readonly prefix: Key
  private readonly request: QueryRequest
  private readonly feed: CollectionFeed
  private readonly stop = new AbortController()
  /** Undefined while the definition is unknown. Every change then counts. */
  private index: { readonly id: number; readonly filter: QueryFilter } | undefined
  private keys = new Set<Key>()
  private readAt = 0
  /** The position at which a full result ends. */
  private end: Key | undefined
  /** The earliest expiry of a row. */
  private expiry = Infinity
  private isStale = true
  /** The changes during a run, which only its result can judge. */
  private pending: Change[] | undefined
  private nextRunMs = -Infinity
  private wake: (() => void) | undefined

  /** It listens to the collection until `signal` is aborted. */
  constructor(core: ClientCore, target: FeedTarget, request: QueryRequest, signal: AbortSignal) {
    this.core = core
    this.prefix = target.prefix
    this.request = request
    this.indexName = request.index!
    this.feed = CollectionFeed.join(core, target, this)
    onAbort(signal, () => this.fail(reasonOf(signal)))
  }

  /** Waits until the result may have changed, and reads it. */
  async next(): Promise<QuerySnapshot> {
    const { core } = this
    const { dispatcher } = core
    const { signal } = this.stop
    while (!this.isStale && !signal.aborted) {
      const leftMs = (this.expiry - dispatcher.clusterClock.now()) / 1000
      if (leftMs <= 0) break
      await inTime(
        dispatcher.scheduler,
        Math.min(Math.ceil(leftMs), EXPIRY_TIMER_MS_MAX),
        this.woken(),
      )
    }
    const pauseMs = this.nextRunMs - dispatcher.nowMs()
    if (pauseMs > 0) await core.pause(pauseMs, signal)
    for (let failures = 1; ; failures++) {
      signal.throwIfAborted()
      try {
        return await this.run()
      } catch (error) {
        // The next run reads every change until then.
        this.isStale = true
        if (!isTransient(error) && !(await this.isOfLaggingNode(error))) throw error
      }
      await backOff(core, failures, signal)
    }
  }

  changed(key: Key, timestamp: number, document: Value | undefined): void {
    if (this.isStale) return
    const change = { key, timestamp, position: this.index?.filter.positionOf(key, document) }
    const { pending } = this
    if (pending ? pending.push(change) > PENDING_MAX : this.isAffectedBy(change)) this.invalidate()
  }

  invalidate(): void {
    this.isStale = true
    this.wake?.()
  }

  checkIndex(): void {
    const index = this.feed.indexNamed(this.indexName)
    if (index === undefined || index.id !== this.index?.id) this.invalidate()
  }

  fail(error: Error): void {
    this.stop.abort(error)
    this.feed.leave(this)
    this.wake?.()
  }

  private woken(): Promise<void> {
    return new Promise((resolve) => (this.wake = resolve))
  }

  /** The lookup is shared, so it goes on if this query ends. */
  private async lookUp(): Promise<void> {
    const done = this.feed.lookUp().then(() => true)
    do this.stop.signal.throwIfAborted()
    while ((await Promise.race([done, this.woken()])) !== true)
  }

  /** A gateway that has missed a definition reports its index as unknown. */
  private async isOfLaggingNode(error: unknown): Promise<boolean> {
    if (!hasCode(error, 'NOT_FOUND')) return false
    await this.lookUp()
    this.feed.checkPrefix()
    return this.feed.indexNamed(this.indexName) !== undefined
  }

  private async run(): Promise<QuerySnapshot> {
    const { core, feed, request } = this
    if (!feed.indexNamed(this.indexName)) await this.lookUp()
    feed.checkPrefix()
    const index = feed.indexNamed(this.indexName)
    this.index = index && {
      id: index.id,
      filter: new QueryFilter(
        withinBoundType(storedQuery(this.prefix, index, request.filter!)),
        false,
      ),
    }
    this.nextRunMs = core.dispatcher.nowMs() + RUN_INTERVAL_MS
    this.isStale = false
    const pending: Change[] = (this.pending = [])
    this.listenTo('all')
    // The gateway's clock may be behind. The floor also covers the changes that did not affect the
    // last result, because a refill may need them.
    const expired = this.expiry <= core.dispatcher.clusterClock.now() ? this.expiry : 0
    const floor = Math.max(feed.floor, this.readAt, expired)
    const snapshot = await querySnapshot(core, request, floor, this.stop.signal)
    this.remember(snapshot)
    this.listenTo(this.interest())
    this.pending = undefined
    if (pending.some((change) => this.isAffectedBy(change))) this.invalidate()
    return snapshot
  }

  /** A query that has ended must not return to the feed. */
  private listenTo(interest: Interest | 'all'): void {
    this.stop.signal.throwIfAborted()
    this.feed.interests.set(this, interest)
  }

  private interest(): Interest | 'all' {
    if (this.index === undefined) return 'all'
    const { id, filter } = this.index
    const range = this.request.reverse
      ? { start: this.end ?? filter.start, end: filter.end }
      : { start: filter.start, end: this.end ?? filter.end }
    return { keys: this.keys, indexId: id, layout: filter.layout, range }
  }

  private remember({ rows, readAt }: QuerySnapshot): void {
    this.readAt = readAt
    this.keys = new Set(rows.map(({ keyBytes }) => keyOfBytes(keyBytes)))
    this.expiry = rows.reduce((first, { expiry }) => Math.min(first, expiry || Infinity), Infinity)
    this.end = undefined
    if (rows.length < this.request.limit!) return
    const { keyBytes, value } = rows.at(-1)!
    this.end = this.index?.filter.positionOf(keyOfBytes(keyBytes), storedDocument(value))
  }

  private isAffectedBy({ key, timestamp, position }: Change): boolean {
    if (timestamp <= this.readAt) return false
    if (this.index === undefined || this.keys.has(key)) return true
    if (position === undefined) return false
    const { end } = this
    return end === undefined || (this.request.reverse ? position > end : position < end)
  }
}
