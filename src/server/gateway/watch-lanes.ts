/**
 * The pollers of one watch: one for each shard that the watch covers.
 *
 * For a watch that starts now, a poller whose leader responds in time starts at that leader's
 * resolved timestamp. Any other poller starts slightly before the request arrived, early enough
 * that no leader's clock can be behind that time, and catches up once its shard has a leader again.
 * The other pollers deliver events in the meantime.
 */
import type { RingKvError } from '../../base/errors.ts'
import { timestamp, type Timestamp } from '../../base/ids.ts'
import type { ResolvedRange, Watch } from '../../net/wire/watch-codec.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import type { GatewayContext } from './context.ts'
import { WatchLane, type LaneOwner } from './watch-lane.ts'
import type { SourceListener, WatchSource } from './watch-source.ts'

/**
 * Bytes of events that a watch requests at a time. They are divided among its pollers, within the
 * bounds below.
 */
const WATCH_BYTES = 2 ** 18
const LANE_BYTES_MIN = 2 ** 12
const LANE_BYTES_MAX = 2 ** 16
/** Bytes of events that all pollers of a gateway may buffer. */
const HELD_BYTES_MAX = 2 ** 25
/** The resolved timestamp of a shard that has never been written to. */
export const NOTHING_WRITTEN = 1

/**
 * Resources shared by all pollers of a gateway: unique watcher names and the memory budget for
 * events.
 */
export class LanePool {
  readonly context: GatewayContext
  /** Pollers with buffered events and their sizes in bytes, oldest first. */
  private readonly holders = new Map<WatchLane, number>()
  private heldBytes = 0
  private names = 0

  constructor(context: GatewayContext) {
    this.context = context
  }

  newName(): string {
    return `${this.context.options.clientId}/${++this.names}`
  }

  /**
   * Charges a poller's buffered events to the budget. Over the limit, the oldest buffers are
   * dropped.
   */
  hold(lane: WatchLane): void {
    if (lane.bytes === 0 || this.holders.has(lane)) return
    this.holders.set(lane, lane.bytes)
    this.heldBytes += lane.bytes
    for (const oldest of this.holders.keys()) {
      if (this.heldBytes <= HELD_BYTES_MAX || oldest === lane) return
      this.release(oldest)
      oldest.drop()
    }
  }

  release(lane: WatchLane): void {
    this.heldBytes -= this.holders.get(lane) ?? 0
    this.holders.delete(lane)
  }
}

export class WatchLanes implements WatchSource, LaneOwner {
  readonly watch: Watch
  readonly beginning: Timestamp
  readonly laneBytes: number
  private readonly pool: LanePool
  private readonly listener: SourceListener
  private readonly lanes: WatchLane[]
  /** The poller at which the next `take` starts, so that busy pollers do not starve later ones. */
  private turn = 0

  /**
   * @param pollBytes bytes of events that each poller requests at a time; by default derived from
   *   their number
   */
  constructor(pool: LanePool, watch: Watch, listener: SourceListener, laneBytes?: number) {
    const { shards } = pool.context
    this.pool = pool
    this.watch = watch
    this.listener = listener
    this.beginning = beginningOf(pool.context)
    this.lanes = watch.from.flatMap(({ start, end, resolved }) =>
      shards.overlapping({ start, end }).map((slot) => {
        const { range } = shards.descriptorAt(slot)
        const part = { start: Math.max(start, range.start), end: Math.min(end, range.end) }
        return new WatchLane(this, { ...part, resolved })
      }),
    )
    const share = Math.floor(WATCH_BYTES / Math.max(1, this.lanes.length))
    this.laneBytes = laneBytes ?? Math.min(LANE_BYTES_MAX, Math.max(LANE_BYTES_MIN, share))
  }

  get context(): GatewayContext {
    return this.pool.context
  }

  get hasBegun(): boolean {
    return this.lanes.every(({ told }) => told !== 0)
  }

  get pendingBytes(): number {
    return this.lanes.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  get hasProgress(): boolean {
    return this.lanes.some(({ at, told }) => at > told)
  }

  get position(): readonly ResolvedRange[] {
    return this.lanes.map(rangeOf)
  }

  /** The position from which another source can take over without repeating an event, if any. */
  get handover(): readonly ResolvedRange[] | undefined {
    const isExact = this.lanes.every(
      ({ at, newest, bytes }) => at > 0 && newest <= at && bytes === 0,
    )
    if (!isExact) return undefined
    return this.lanes.map(({ start, end, at }) => ({ start, end, resolved: at }))
  }

  /** A local leader responds synchronously, so the listener may be called before this returns. */
  start(): void {
    for (const lane of [...this.lanes]) lane.ask()
  }

  uncovered(nowMs: number): readonly ResolvedRange[] {
    return this.lanes.filter((lane) => lane.isUncovered(nowMs)).map(rangeOf)
  }

  /** Takes each poller's events as a whole. */
  take(maxBytes: number): ReadRow[] {
    const { lanes, turn } = this
    const rows: ReadRow[] = []
    const emptied: WatchLane[] = []
    let bytes = 0
    for (let i = 0; i < lanes.length; i++) {
      const lane = lanes[(turn + i) % lanes.length]!
      if (lane.bytes > 0) {
        if (bytes >= maxBytes) continue
        bytes += lane.bytes
        if (bytes >= maxBytes) this.turn = (turn + i + 1) % lanes.length
        emptied.push(lane)
        this.pool.release(lane)
      }
      for (const row of lane.take()) rows.push(row)
    }
    // Deferred: a local leader could respond before the caller has passed these events on.
    if (emptied.length > 0) {
      this.context.router.options.scheduler.endOfTurn(() => {
        for (const lane of emptied) lane.ask()
      })
    }
    return rows
  }

  refill(): void {
    for (const lane of this.lanes) lane.refill()
  }

  close(): void {
    for (const lane of this.lanes) {
      this.pool.release(lane)
      lane.close()
    }
  }

  // ---- PollerOwner

  newName(): string {
    return this.pool.newName()
  }

  split(lane: WatchLane, end: number): void {
    const rest = new WatchLane(this, { start: end, end: lane.end, resolved: lane.told })
    lane.end = end
    this.lanes.splice(this.lanes.indexOf(lane) + 1, 0, rest)
    rest.ask()
  }

  changed(lane: WatchLane): void {
    this.pool.hold(lane)
    this.listener.changed()
  }

  failed(error: RingKvError): void {
    this.listener.failed(error)
  }
}

function rangeOf({ start, end, told }: WatchLane): ResolvedRange {
  return { start, end, resolved: told }
}

/**
 * Every node's wall clock is within `clockMaxAheadMs` of cluster time, in either direction, and a
 * leader never assigns a timestamp below its wall clock.
 */
function beginningOf({ options, cluster }: GatewayContext): Timestamp {
  const apart = 2 * cluster.limits.clockMaxAheadMicros
  return timestamp(Math.max(NOTHING_WRITTEN, options.monotonic.wallMicros() - apart))
}
