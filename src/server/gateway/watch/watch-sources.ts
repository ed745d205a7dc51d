/**
 * Chooses the event source for each watch of a gateway.
 *
 * A watch of one key or partition has one poller of its own. A range watch needs a poller for every
 * shard. While the gateway has few range watches, each gets its own pollers, so that leaders send
 * only the matching events. Beyond that, the range watches of a keyspace share a feed. A watch that
 * is behind the feed's log first catches up with its own pollers. Only a bounded number do so at a
 * time, and the others queue. While a new feed is still reading history, up-to-date watches use
 * their own pollers if the limit allows.
 *
 * A watch that starts now must not receive events that were acknowledged before it started, and the
 * feed may not have received those yet. It therefore starts at the result of a _probe_, which asks
 * every leader for its resolved timestamp. All watches that arrive during one probe share the next
 * one.
 */
import type { RingKvError } from '../../../base/errors.ts'
import { timestamp, TOKEN_END, type Key, type KeyspaceId } from '../../../base/ids.ts'
import type { Limit } from '../../../flow/limits.ts'
import type { ResolvedRange, Watch } from '../codec/watch-codec.ts'
import { FeedCursor, WatchFeed } from './watch-feed.ts'
import { NOTHING_WRITTEN, ShardPollerSet, type PollerPool } from './shard-poller-set.ts'
import type { ClientWatch } from './client-watch.ts'
import { isAtOrAfter, laterOf, rangeAt } from '../../../net/wire/watch-positions.ts'
import { waitingSource, type WatchSource } from './watch-source.ts'

export const SOURCE_LIMITS = {
  /** Range watches start to share feeds when they would have more pollers than this in total. */
  unsharedPollers: 512,
  /** Maximum total number of dedicated pollers of range watches. */
  dedicatedPollers: 4096,
  /** Maximum total number of pollers of all feeds. */
  feedPollers: 16_384,
  /** Maximum total size of the logs of all feeds, in bytes. */
  logBytes: 2 ** 24,
}

/** Queued watches fail when no pollers have become free for this long, in milliseconds. */
const STALLED_MS = 40_000
const RETRY_AFTER_MS = 1_000
/**
 * A feed that is created for a resumed watch starts this far in the past. When a gateway dies, its
 * watches arrive with tokens up to this old, and one search of history then serves all of them.
 */
const LOOKBACK_MICROS = 45_000_000
const NOW: readonly ResolvedRange[] = [{ start: 0, end: TOKEN_END, resolved: timestamp(0) }]
/** Bounds that contain no key. */
const NO_KEYS = { start: '\x00' as Key, end: '\x00' as Key }

/** The range watches of one keyspace. */
interface KeyspaceWatches {
  readonly keyspace: KeyspaceId
  readonly watches: Set<ClientWatch>
  feed: WatchFeed | undefined
  /**
   * The probe's result when the feed was created. The feed reads history until it reaches this
   * position.
   */
  liveFrom: readonly ResolvedRange[]
  /**
   * A feed has failed, possibly because its history was garbage collected, so the next one starts
   * at the current time.
   */
  hasFailed: boolean
  probe: ShardPollerSet | undefined
  /** Watches that wait for the next probe. */
  readonly unprobed: Set<ClientWatch>
}

export class WatchSources {
  private readonly pool: PollerPool
  private readonly limit: Limit
  private readonly groups = new Map<KeyspaceId, KeyspaceWatches>()
  /**
   * Range watches that have dedicated pollers, and those that are queued for them, oldest first.
   */
  private readonly dedicated = new Set<ClientWatch>()
  private readonly queue = new Set<ClientWatch>()
  /** Monotonic time at which a watch was last granted dedicated pollers, in milliseconds. */
  private grantedMs = 0
  private feeds = 0

  constructor(pool: PollerPool) {
    this.pool = pool
    this.limit = pool.context.options.meters.limits.catchUps
  }

  add(watch: ClientWatch): void {
    const { keyspace } = watch.keys
    const { position } = watch.source
    if (position.at(-1)!.end - position[0]!.start < TOKEN_END) {
      this.startPollers(watch)
      return
    }
    let group = this.groups.get(keyspace)
    if (group === undefined) {
      const empty = { watches: new Set<ClientWatch>(), unprobed: new Set<ClientWatch>() }
      group = {
        keyspace,
        ...empty,
        feed: undefined,
        liveFrom: NOW,
        probe: undefined,
        hasFailed: false,
      }
      this.groups.set(keyspace, group)
    }
    group.watches.add(watch)
    const isShared = group.feed !== undefined || group.probe !== undefined
    if (!isShared && this.hasCapacity(SOURCE_LIMITS.unsharedPollers)) this.grantPollers(watch)
    else this.share(group, watch)
  }

  remove(watch: ClientWatch): void {
    this.replace(watch, waitingSource(NOW))
    const group = this.groups.get(watch.keys.keyspace)
    if (group?.watches.delete(watch) !== true) return
    group.unprobed.delete(watch)
    if (group.watches.size > 0) return
    this.groups.delete(group.keyspace)
    group.probe?.close()
    this.closeFeed(group)
  }

  tick(nowMs: number): void {
    for (const group of this.groups.values()) {
      group.feed?.tick(nowMs)
      if (group.feed === undefined) continue
      for (const watch of group.watches) {
        const { source } = watch
        // Only if the client is waiting, because it must consume the events that the pollers fetch.
        if (source instanceof FeedCursor && source.isOverrun && watch.hasParkedRequest)
          this.enqueue(watch)
      }
    }
    for (const watch of this.dedicated) this.moveToFeed(watch)
    this.advanceQueue()
  }

  private hasCapacity(pollers: number): boolean {
    return (
      this.dedicated.size === 0 ||
      (this.dedicated.size + 1) * this.pool.context.shards.size <= pollers
    )
  }

  private replace(watch: ClientWatch, source: WatchSource): void {
    const before = watch.source
    watch.source = source
    this.dedicated.delete(watch)
    this.queue.delete(watch)
    before.close()
  }

  private startPollers(watch: ClientWatch): void {
    const pollers = new ShardPollerSet(this.pool, specOf(watch, watch.source.position), watch)
    this.replace(watch, pollers)
    pollers.start()
  }

  private grantPollers(watch: ClientWatch): void {
    this.startPollers(watch)
    this.dedicated.add(watch)
    this.grantedMs = this.pool.context.nowMs
  }

  private share(group: KeyspaceWatches, watch: ClientWatch): void {
    if (group.feed !== undefined && watch.source.hasStarted) {
      this.assignSource(group, watch, watch.source.position)
      return
    }
    group.unprobed.add(watch)
    if (group.probe === undefined) this.startProbe(group)
  }

  private assignSource(
    group: KeyspaceWatches,
    watch: ClientWatch,
    from: readonly ResolvedRange[],
  ): void {
    const avoidsFeed =
      isAtOrAfter(from, group.liveFrom) &&
      this.avoidsFeed(group) &&
      this.hasCapacity(SOURCE_LIMITS.dedicatedPollers)
    const cursor = avoidsFeed ? undefined : group.feed?.subscribe(specOf(watch, from), watch)
    this.replace(watch, cursor ?? waitingSource(from))
    if (cursor === undefined) this.enqueue(watch)
    watch.changed()
  }

  /** Moves a watch that has caught up from its dedicated pollers to the feed. */
  private moveToFeed(watch: ClientWatch): void {
    const group = this.groups.get(watch.keys.keyspace)
    if (group === undefined || this.avoidsFeed(group)) return
    const { feed } = group
    const { source } = watch
    if (feed === undefined || !(source instanceof ShardPollerSet) || !watch.hasToken) return
    const from = source.handover
    const cursor = from && feed.subscribe(specOf(watch, from), watch)
    if (cursor === undefined) return
    this.replace(watch, cursor)
    watch.changed()
  }

  /** Whether the feed would delay new events, and no watch is queued for pollers. */
  private avoidsFeed({ feed, liveFrom }: KeyspaceWatches): boolean {
    return feed !== undefined && this.queue.size === 0 && !isAtOrAfter(feed.position, liveFrom)
  }

  // ---- the queue for dedicated pollers

  private enqueue(watch: ClientWatch): void {
    this.replace(watch, waitingSource(watch.source.position))
    this.queue.add(watch)
    this.advanceQueue()
    if (this.queue.has(watch)) this.limit.waits++
  }

  private advanceQueue(): void {
    for (const watch of this.queue) {
      if (this.hasCapacity(SOURCE_LIMITS.dedicatedPollers)) this.grantPollers(watch)
      else if (this.pool.context.nowMs - this.grantedMs >= STALLED_MS) {
        this.queue.delete(watch)
        watch.failed(this.limit.refuse())
      } else return
    }
  }

  // ---- probes and feeds

  private startProbe(group: KeyspaceWatches): void {
    let watches: readonly ClientWatch[] = []
    const finish = (error?: RingKvError): void => {
      if (error === undefined && !probe.hasStarted) return
      probe.close()
      const waiting = watches.filter((watch) => group.watches.has(watch))
      if (error === undefined) this.onProbed(group, waiting, probe.position)
      else for (const watch of waiting) watch.failed(error)
      group.probe = undefined
      if (group.unprobed.size > 0) this.startProbe(group)
    }
    const spec = { keyspace: group.keyspace, ...NO_KEYS, from: NOW }
    const probe = new ShardPollerSet(this.pool, spec, { changed: () => finish(), failed: finish })
    group.probe = probe
    // At the end of the turn, so that watches that arrive together do not each get a probe.
    this.pool.context.router.options.scheduler.endOfTurn(() => {
      watches = [...group.unprobed]
      group.unprobed.clear()
      probe.start()
    })
  }

  private onProbed(
    group: KeyspaceWatches,
    watches: readonly ClientWatch[],
    now: readonly ResolvedRange[],
  ): void {
    if (group.feed === undefined && group.watches.size > 0) {
      const resumed = watches.filter(({ source }) => source.hasStarted)
      const startsInPast = !group.hasFailed && resumed.length > 0
      group.liveFrom = now
      this.startFeed(group, startsInPast ? this.lookbackPosition(now, resumed) : now)
    }
    // A feed that started while a shard had no leader may have its origin after that shard's
    // resolved timestamp.
    const start = laterOf(now, group.feed?.origin ?? now)
    for (const watch of watches) {
      if (!group.watches.has(watch)) continue
      this.assignSource(group, watch, watch.source.hasStarted ? watch.source.position : start)
    }
  }

  /**
   * The start position of a feed for resumed watches. It goes further back in ranges where all of
   * them are older, since an idle shard's resolved timestamp can be very old.
   */
  private lookbackPosition(
    now: readonly ResolvedRange[],
    resumed: readonly ClientWatch[],
  ): readonly ResolvedRange[] {
    const past = this.pool.context.options.monotonic.wallMicros() - LOOKBACK_MICROS
    const latest = resumed.map(({ source }) => source.position).reduce((a, b) => laterOf(a, b))
    return now.map((range) => {
      const earliest = Math.min(range.resolved, past, rangeAt(latest, range.start).resolved)
      return { ...range, resolved: timestamp(Math.max(NOTHING_WRITTEN, earliest)) }
    })
  }

  /** If no feed can be started, the group's watches queue for dedicated pollers. */
  private startFeed(group: KeyspaceWatches, from: readonly ResolvedRange[]): void {
    const { keyspace } = group
    const { cluster, router } = this.pool.context
    const partition = cluster.rules(keyspace)?.partition
    if (partition === undefined || this.feeds * from.length >= SOURCE_LIMITS.feedPollers) return
    const feed = new WatchFeed(this.pool, {
      keyspace,
      partition,
      from,
      logBytesMax: () =>
        Math.min(SOURCE_LIMITS.logBytes, this.pool.context.options.pools.feeds.limit) / this.feeds,
      // Deferred, because a local leader may reject the feed while it is starting.
      failed: () => router.options.scheduler.endOfTurn(() => this.feedFailed(group, feed)),
    })
    group.feed = feed
    this.feeds++
    feed.start()
  }

  /**
   * The error may not affect every subscriber, so each one continues from its own position. Those
   * that are affected get the error from their own pollers.
   */
  private feedFailed(group: KeyspaceWatches, feed: WatchFeed): void {
    if (group.feed !== feed) return
    this.closeFeed(group)
    group.hasFailed = true
    for (const watch of group.watches) {
      if (!(watch.source instanceof FeedCursor)) continue
      this.replace(watch, waitingSource(watch.source.position))
      group.unprobed.add(watch)
    }
    this.pool.context.router.options.scheduler.after(RETRY_AFTER_MS, () => {
      if (group.probe === undefined && group.watches.size > 0) this.startProbe(group)
    })
  }

  private closeFeed(group: KeyspaceWatches): void {
    if (group.feed === undefined) return
    group.feed.close()
    group.feed = undefined
    this.feeds--
  }
}

function specOf({ keys }: ClientWatch, from: readonly ResolvedRange[]): Watch {
  return { ...keys, from }
}
