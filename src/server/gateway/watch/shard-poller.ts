/**
 * Long-polls one shard's leader for the events of a watch. It pauses while it holds events that
 * have not been taken, which applies backpressure. The protocol is in calls/watch-protocol.ts.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type Timestamp } from '../../../base/ids.ts'
import type { ResolvedRange, Watch } from '../codec/watch-codec.ts'
import type { Read, ReadReply, ReadRow } from '../../../shard/messages/request.ts'
import { rowBytes } from '../../common/calls/row-bytes.ts'
import { CANCEL_BYTES, LONG_POLL_MS } from '../../common/calls/watch-protocol.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { ResultOf } from '../../common/routing/replies.ts'

/** Timeout of a request, in milliseconds. */
const POLL_TIMEOUT_MS = LONG_POLL_MS + 5_000
/**
 * Timeout of the request that determines the start timestamp, in milliseconds. The client's first
 * response waits for it.
 */
const START_TIMEOUT_MS = 300
const CANCEL_TIMEOUT_MS = 2_000
/** A live leader responds within this many milliseconds, even if nothing changes. */
const LEADER_UNRESPONSIVE_MS = LONG_POLL_MS + 1_000
/** Delay before retrying a failed request, in milliseconds. */
const RETRY_DELAY_MS = 200
const NO_ROWS: readonly ReadRow[] = []

type Changes = Extract<ReadReply, { kind: 'changes' }>

/** The set that a poller belongs to. */
export interface PollerOwner {
  readonly context: GatewayContext
  readonly watch: Watch
  /** Bytes of events to request at a time. */
  readonly pollBytes: number
  /** A timestamp below every one that any leader will assign from now on. */
  readonly fallbackStart: Timestamp
  /** A watcher name that no gateway has used. */
  newName(): string
  /** Reports that the shard now ends at `end`, before the end of the poller's range. */
  split(poller: ShardPoller, end: number): void
  /** Reports that the poller has started or has received events. */
  changed(poller: ShardPoller): void
  failed(error: RingKvError): void
}

export class ShardPoller {
  readonly start: number
  end: number
  /** Every event at or below this timestamp has been received. */
  at: Timestamp
  /**
   * Every event at or below this timestamp has been taken; 0 = the start timestamp is not known
   * yet.
   */
  takenUpTo: Timestamp
  /** The greatest timestamp of any event received. It can be above `at`. */
  maxEventTimestamp = 0
  /** Events that have not been taken, and their estimated bytes. */
  rows = NO_ROWS
  bytes = 0
  private readonly owner: PollerOwner
  private name: string
  /** Number of the last response; 0 = none yet. */
  private lastResponseNumber = 0
  private hasResponded = false
  /** When the request in flight was sent, in monotonic milliseconds; undefined = there is none. */
  private sentMs: number | undefined
  private isDropped = false
  private isClosed = false

  constructor(owner: PollerOwner, { start, end, resolved }: ResolvedRange) {
    this.owner = owner
    this.start = start
    this.end = end
    this.at = this.takenUpTo = resolved
    this.name = owner.newName()
  }

  /** Whether the shard currently has no leader that is known to respond. */
  isUncovered(nowMs: number): boolean {
    const { sentMs } = this
    return !this.hasResponded || (sentMs !== undefined && nowMs - sentMs >= LEADER_UNRESPONSIVE_MS)
  }

  poll(): void {
    if (this.isClosed) return
    const { context, pollBytes } = this.owner
    this.sentMs = context.nowMs
    const read = this.changesRead(this.at, pollBytes)
    const deadlineMs = this.sentMs + (this.takenUpTo === 0 ? START_TIMEOUT_MS : POLL_TIMEOUT_MS)
    context.router.read(this.start, read, deadlineMs, (reply) => this.done(reply), {
      // The router gives up when this returns false, which ends the leader search of a closed
      // watch.
      span: { isSingleShard: () => !this.isClosed, onSplit: () => (this.sentMs = undefined) },
    })
  }

  /**
   * Removes and returns the buffered events. If there were any, the caller must call `poll`
   * afterwards.
   */
  take(): readonly ReadRow[] {
    const { rows } = this
    this.takenUpTo = this.at
    this.rows = NO_ROWS
    this.bytes = 0
    return rows
  }

  /** Frees the events that have not been taken; `refill` fetches them again. */
  drop(): void {
    this.at = this.takenUpTo
    this.take()
    this.cancelWatcher()
    this.name = this.owner.newName()
    this.lastResponseNumber = 0
    this.isDropped = true
  }

  refill(): void {
    if (!this.isDropped) return
    this.isDropped = false
    this.poll()
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.cancelWatcher()
  }

  private done(reply: ResultOf<'changes'>): void {
    this.sentMs = undefined
    if (!(reply instanceof RingKvError)) this.receive(reply)
    else if (this.isClosed) return
    else if (isTransient(reply)) this.retry(reply.details?.retryAfterMs ?? 0)
    else this.owner.failed(reply)
  }

  private retry(retryAfterMs: number): void {
    const { context, fallbackStart } = this.owner
    const isStarting = this.takenUpTo === 0
    this.hasResponded = false
    if (isStarting) this.at = this.takenUpTo = fallbackStart
    context.router.options.scheduler.after(Math.max(RETRY_DELAY_MS, retryAfterMs), () =>
      this.poll(),
    )
    if (isStarting) this.owner.changed(this)
  }

  private receive({ rows, readAt, sent, end }: Changes): void {
    this.lastResponseNumber = sent
    if (this.isClosed) {
      this.cancelWatcher()
      return
    }
    this.hasResponded = true
    if (end < this.end) this.owner.split(this, end)
    const isStarting = this.takenUpTo === 0
    if (isStarting) this.takenUpTo = readAt
    this.at = readAt
    this.rows = rows
    for (const row of rows) {
      this.bytes += rowBytes(row)
      this.maxEventTimestamp = Math.max(this.maxEventTimestamp, row.timestamp)
    }
    if (isStarting || rows.length > 0) this.owner.changed(this)
    if (rows.length === 0) this.poll()
  }

  /** Best effort: a leader also expires a watcher that stops polling. */
  private cancelWatcher(): void {
    if (this.lastResponseNumber === 0) return
    const { router, options } = this.owner.context
    const read = this.changesRead(timestamp(0), CANCEL_BYTES)
    const deadlineMs = options.monotonic.monotonicMs() + CANCEL_TIMEOUT_MS
    router.read(this.start, read, deadlineMs, () => undefined)
  }

  private changesRead(since: Timestamp, maxBytes: number): Extract<Read, { kind: 'changes' }> {
    const { keyspace, start, end, progressMs } = this.owner.watch
    const range = { start: this.start, end: this.end }
    const { name: watcher, lastResponseNumber } = this
    return {
      kind: 'changes',
      keyspace,
      range,
      start,
      end,
      at: since,
      watcher,
      received: lastResponseNumber,
      maxBytes,
      progressMs,
    }
  }
}

/**
 * `OVERLOADED` means that the leader's watcher limit is reached. That may persist, so it is
 * reported to the client.
 */
function isTransient({ retry, code }: RingKvError): boolean {
  return retry !== 'no' && code !== 'OVERLOADED'
}
