/**
 * The pollers of one watch: one for each shard that the watch covers.
 *
 * For a watch that starts now, a poller whose leader responds in time starts at that leader's
 * resolved timestamp. Any other poller starts slightly before the request arrived, early enough
 * that no leader's clock can be behind that time, and catches up once its shard has a leader again.
 * The other pollers deliver events in the meantime.
 */
import type { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import type { ResolvedRange, Watch } from '../codec/watch-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { GatewayContext } from '../shared/context.ts'
import { ShardPoller, type PollerOwner } from './shard-poller.ts'
import type { SourceListener, WatchSource } from './watch-source.ts'
import { maxSkewMicros } from '../../../base/clock-skew.ts'

/**
 * Bytes of events that a watch requests at a time. They are divided among its pollers, within the
 * bounds below.
 */
const WATCH_BYTES = 2 ** 18
const POLL_BYTES_MIN = 2 ** 12
const POLL_BYTES_MAX = 2 ** 16
/** The resolved timestamp of a shard that has never been written to. */
export const NOTHING_WRITTEN = 1

/**
 * Resources shared by all pollers of a gateway: unique watcher names and the memory budget for
 * events.
 */
export class PollerPool {
  readonly context: GatewayContext
  /** Pollers with buffered events and their sizes in bytes, oldest first. */
  private readonly buffering = new Map<ShardPoller, number>()
  private readonly namePrefix: string
  private lastWatcherNumber = 0

  /** @param namePrefix distinguishes the watchers of several pools of one gateway */
  constructor(context: GatewayContext, namePrefix = '') {
    this.context = context
    this.namePrefix = namePrefix
  }

  newName(): string {
    return `${this.context.options.clientId}/${this.namePrefix}${++this.lastWatcherNumber}`
  }

  /**
   * Charges a poller's buffered events to the budget. Over the limit, the oldest buffers are
   * dropped.
   */
  charge(poller: ShardPoller): void {
    if (poller.bytes === 0 || this.buffering.has(poller)) return
    this.buffering.set(poller, poller.bytes)
    const { events } = this.context.options.pools
    events.force(poller.bytes)
    for (const oldest of this.buffering.keys()) {
      if (events.fits(0) || oldest === poller) return
      this.release(oldest)
      oldest.drop()
    }
  }

  release(poller: ShardPoller): void {
    this.context.options.pools.events.release(this.buffering.get(poller) ?? 0)
    this.buffering.delete(poller)
  }
}

export class ShardPollerSet implements WatchSource, PollerOwner {
  readonly watch: Watch
  readonly fallbackStart: Timestamp
  readonly pollBytes: number
  private readonly pool: PollerPool
  private readonly listener: SourceListener
  private readonly pollers: ShardPoller[]
  /** The poller at which the next `take` starts, so that busy pollers do not starve later ones. */
  private nextIndex = 0

  /**
   * @param pollBytes bytes of events that each poller requests at a time; by default derived from
   *   their number
   */
  constructor(pool: PollerPool, watch: Watch, listener: SourceListener, pollBytes?: number) {
    const { shards } = pool.context
    this.pool = pool
    this.watch = watch
    this.listener = listener
    this.fallbackStart = fallbackStartOf(pool.context)
    this.pollers = watch.from.flatMap(({ start, end, resolved }) =>
      shards.overlapping({ start, end }).map((slot) => {
        const { range } = shards.descriptorAt(slot)
        const overlap = { start: Math.max(start, range.start), end: Math.min(end, range.end) }
        return new ShardPoller(this, { ...overlap, resolved })
      }),
    )
    const share = Math.floor(WATCH_BYTES / Math.max(1, this.pollers.length))
    this.pollBytes = pollBytes ?? Math.min(POLL_BYTES_MAX, Math.max(POLL_BYTES_MIN, share))
  }

  get context(): GatewayContext {
    return this.pool.context
  }

  get hasStarted(): boolean {
    return this.pollers.every(({ takenUpTo }) => takenUpTo !== 0)
  }

  get pendingBytes(): number {
    return this.pollers.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  get hasProgress(): boolean {
    return this.pollers.some(({ at, takenUpTo }) => at > takenUpTo)
  }

  get position(): readonly ResolvedRange[] {
    return this.pollers.map(rangeOf)
  }

  /**
   * The position from which another source can take over without repeating an event; undefined if
   * there is no such position at the moment.
   */
  get handover(): readonly ResolvedRange[] | undefined {
    const isExact = this.pollers.every(
      ({ at, maxEventTimestamp, bytes }) => at > 0 && maxEventTimestamp <= at && bytes === 0,
    )
    if (!isExact) return undefined
    return this.pollers.map(({ start, end, at }) => ({ start, end, resolved: at }))
  }

  /** A local leader responds synchronously, so the listener may be called before this returns. */
  start(): void {
    for (const poller of [...this.pollers]) poller.poll()
  }

  uncovered(nowMs: number): readonly ResolvedRange[] {
    return this.pollers.filter((poller) => poller.isUncovered(nowMs)).map(rangeOf)
  }

  /** Takes either all or none of each poller's buffered events. */
  take(maxBytes: number): ReadRow[] {
    const { pollers, nextIndex } = this
    const rows: ReadRow[] = []
    const emptied: ShardPoller[] = []
    let bytes = 0
    for (let i = 0; i < pollers.length; i++) {
      const poller = pollers[(nextIndex + i) % pollers.length]!
      if (poller.bytes > 0) {
        if (bytes >= maxBytes) continue
        bytes += poller.bytes
        if (bytes >= maxBytes) this.nextIndex = (nextIndex + i + 1) % pollers.length
        emptied.push(poller)
        this.pool.release(poller)
      }
      for (const row of poller.take()) rows.push(row)
    }
    // Deferred: a local leader could respond before the caller has passed these events on.
    if (emptied.length > 0) {
      this.context.router.options.scheduler.endOfTurn(() => {
        for (const poller of emptied) poller.poll()
      })
    }
    return rows
  }

  refill(): void {
    for (const poller of this.pollers) poller.refill()
  }

  close(): void {
    for (const poller of this.pollers) {
      this.pool.release(poller)
      poller.close()
    }
  }

  // ---- PollerOwner

  newName(): string {
    return this.pool.newName()
  }

  split(poller: ShardPoller, end: number): void {
    const rightHand = new ShardPoller(this, {
      start: end,
      end: poller.end,
      resolved: poller.takenUpTo,
    })
    poller.end = end
    this.pollers.splice(this.pollers.indexOf(poller) + 1, 0, rightHand)
    rightHand.poll()
  }

  changed(poller: ShardPoller): void {
    this.pool.charge(poller)
    this.listener.changed()
  }

  failed(error: RingKvError): void {
    this.listener.failed(error)
  }
}

function rangeOf({ start, end, takenUpTo }: ShardPoller): ResolvedRange {
  return { start, end, resolved: takenUpTo }
}

/** No leader assigns a timestamp below its own time, which trails this node's by a bounded skew. */
function fallbackStartOf({ options, cluster }: GatewayContext): Timestamp {
  const maxSkew = maxSkewMicros(cluster.limits)
  return timestamp(Math.max(NOTHING_WRITTEN, options.monotonic.wallMicros() - maxSkew))
}
