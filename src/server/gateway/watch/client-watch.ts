/**
 * The client-facing side of one watch on its gateway.
 *
 * The client long-polls. Each response has the events that the watch's source has received since
 * the previous response, and a resume token for the position that is resolved once the client has
 * that response. A watch that starts now receives its start position in the first response, which
 * is sent immediately.
 *
 * This state is not durable: the client can resume on any node with its token.
 */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { token } from '../../../base/ids.ts'
import { encodeResumeToken } from '../../../net/wire/watch-token.ts'
import type { Watch } from '../codec/watch-codec.ts'
import type { TokenMark } from '../../../net/wire/watch-token-mark.ts'
import { encodeRow } from '../codec/read-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { WaitingPool } from '../../flow/memory/pool.ts'
import { ACKNOWLEDGE_MS, LONG_POLL_MS } from '../../common/calls/watch-protocol.ts'
import { LARGE_BYTES } from '../../../flow/work-class.ts'
import { BYTE_COST } from '../../flow/scheduling/work-costs.ts'
import type { Call, Response } from '../shared/call.ts'
import type { GatewayContext } from '../shared/context.ts'
import { NOTHING_WRITTEN } from './shard-poller-set.ts'
import { waitingSource, type SourceListener, type WatchSource } from './watch-source.ts'

/**
 * A deadline further away than this many milliseconds exceeds the range of timers and is ignored.
 */
const NO_DEADLINE_MS = 2 ** 30
/** No more events are added to a response once it has reached this many bytes. */
const RESPONSE_BYTES = 1 << 20
/** Responses up to this size bypass the send window. */
const SMALL_BYTES = 1024
/** Maximum number of leaderless ranges listed in one response. */
const LEADERLESS_RANGES_MAX = 100
const NO_TOKEN = new Uint8Array(0)

/** State shared by all watches of a gateway. */
export interface WatchHost {
  readonly context: GatewayContext
  readonly window: WaitingPool
  /** Minimum interval between responses without events, in milliseconds. */
  readonly progressMs: number
  /** Returns the cluster fingerprint and a new nonce, for a resume token. */
  newMark(): TokenMark
}

/** A long poll that is waiting for its response. */
interface ParkedRequest {
  readonly call: Call
  readonly done: (response: Response) => void
  readonly sinceMs: number
}

export class ClientWatch implements SourceListener {
  /** The resume token of the last response. */
  token: Uint8Array = NO_TOKEN
  /** Monotonic time of the client's last request or response, in milliseconds. */
  activeMs: number
  /** The watch has failed, and the client has been sent the error. */
  hasReportedFailure = false
  /** Monotonic time of the last response, in milliseconds; 0 = none yet. */
  respondedMs = 0
  /** Replaced by `WatchSources`, always by one that continues from its position. */
  source: WatchSource
  readonly keys: Omit<Watch, 'from'>
  private readonly host: WatchHost
  /**
   * The fingerprint and nonce in the resume token, renewed with each response that has events. Such
   * a response need not advance any timestamp, and its token must still differ from the previous
   * one: the token acknowledges the response.
   */
  private mark: TokenMark
  private parked: ParkedRequest | undefined
  /** Set while the parked request has a deadline. */
  private deadlineTimer: Timer | undefined
  /** Monotonic time at which the client last had every event that the source had received. */
  private upToDateMs: number
  private tokenIssued: boolean
  /** The number of leaderless ranges in the last response. */
  private reportedUncovered = 0
  private error: RingKvError | undefined

  /** @param resumed whether the client already has a resume token for this watch */
  constructor(host: WatchHost, { from, ...keys }: Watch, resumed: boolean) {
    this.host = host
    this.keys = keys
    this.source = waitingSource(from)
    this.tokenIssued = resumed
    this.mark = host.newMark()
    this.activeMs = this.upToDateMs = this.host.context.nowMs
  }

  /** For how long the client has not polled, or has polled too slowly to receive all events. */
  lagMs(nowMs: number): number {
    return this.parked !== undefined && this.source.pendingBytes === 0 ? 0 : nowMs - this.upToDateMs
  }

  /** Whether the client has a resume token for this watch. */
  get hasToken(): boolean {
    return this.tokenIssued
  }

  /** Whether a client request is waiting for a response. */
  get hasParkedRequest(): boolean {
    return this.parked !== undefined
  }

  /**
   * Handles a long poll for the events since the last response. It responds by `deadlineMs` at the
   * latest.
   */
  request(call: Call, done: ParkedRequest['done'], deadlineMs: number): void {
    const nowMs = this.host.context.nowMs
    this.activeMs = nowMs
    if (this.parked !== undefined) {
      this.reject(rejectionError('INVALID_ARGUMENT', 'the watch already has an open request'))
    }
    this.host.window.release(this)
    const parked: ParkedRequest = { call, done, sinceMs: nowMs }
    this.parked = parked
    const remainingMs = deadlineMs - nowMs
    // Most requests need no timer, because `tick` responds long before their deadline.
    const needsTimer = remainingMs < (this.source.hasStarted ? 1.5 * LONG_POLL_MS : NO_DEADLINE_MS)
    if (needsTimer) this.setDeadline(parked, deadlineMs)
    this.source.refill()
    this.changed()
  }

  /** Call a few times a second. Returns whether a response is due even without events. */
  tick(nowMs: number): boolean {
    const { parked, source } = this
    if (parked === undefined) return false
    this.activeMs = nowMs
    source.refill()
    if (source.pendingBytes === 0) this.upToDateMs = nowMs
    if (!source.hasStarted) return false
    if (nowMs - parked.sinceMs >= LONG_POLL_MS) return true
    if (nowMs - this.respondedMs < this.host.progressMs) return false
    return source.hasProgress || source.uncovered(nowMs).length !== this.reportedUncovered
  }

  /** Responds to the parked request, if any, with the current resolved position. */
  reportProgress(): void {
    if (this.parked !== undefined) this.respondNow(this.parked)
  }

  changed(): void {
    const { parked, error, source } = this
    if (parked === undefined) return
    if (error !== undefined) {
      this.hasReportedFailure = true
      this.reject(error)
      return
    }
    // Until every poller has its start timestamp, a token would make the remaining ones start
    // later.
    if (!source.hasStarted) return
    // The first response carries only the start position, so that the client has a token before any
    // event.
    if (!this.tokenIssued) this.respond(parked, [])
    else if (source.pendingBytes > 0 && this.maySendEvents()) this.respondWithEvents(parked)
  }

  /** Fails the parked request, or the next one if none is parked. */
  failed(error: RingKvError): void {
    this.error ??= error
    this.changed()
  }

  close(): void {
    this.host.window.forget(this)
    // The client may be gone, but a request without a response would count as in flight forever.
    this.failed(
      rejectionError('SHUTTING_DOWN', 'the watch has ended on this node: resume it with its token'),
    )
  }

  /** At the deadline, responds to the parked request with whatever is available. */
  private setDeadline(parked: ParkedRequest, deadlineMs: number): void {
    const { scheduler } = this.host.context.router.options
    this.deadlineTimer = scheduler.after(Math.max(0, deadlineMs - this.host.context.nowMs), () => {
      if (this.parked !== parked) return
      if (this.source.hasStarted) this.respondNow(parked)
      else {
        const { position } = this.source
        const unknown = position.filter(({ resolved }) => resolved === 0).length
        const message = `the watch could not start in time: the leaders of ${unknown} of its ${position.length} ranges did not respond`
        this.reject(rejectionError('NO_QUORUM', message))
      }
    })
  }

  /**
   * Whether events may be sent now. If not, `changed` is called when the send window has capacity.
   */
  private maySendEvents(): boolean {
    if (this.source.pendingBytes <= SMALL_BYTES) return true
    return this.host.window.admits(this, () => this.changed())
  }

  private respondNow(parked: ParkedRequest): void {
    if (this.maySendEvents()) this.respondWithEvents(parked)
    else this.respond(parked, [])
  }

  private respondWithEvents(parked: ParkedRequest): void {
    const { source, host } = this
    const before = source.pendingBytes
    const rows = source.take(RESPONSE_BYTES)
    const bytes = before - source.pendingBytes
    if (rows.length > 0) this.mark = host.newMark()
    if (bytes > SMALL_BYTES) host.window.hold(this, bytes, this.host.context.nowMs + ACKNOWLEDGE_MS)
    this.respond(parked, rows, bytes)
  }

  private respond(parked: ParkedRequest, rows: readonly ReadRow[], bytes = 0): void {
    const nowMs = this.host.context.nowMs
    const { position } = this.source
    const uncovered = this.source.uncovered(nowMs)
    const { shards, options } = this.host.context
    const { isOfPartition, progressMs } = this.keys
    this.unpark()
    this.tokenIssued = true
    this.respondedMs = this.activeMs = nowMs
    if (this.source.pendingBytes === 0) this.upToDateMs = nowMs
    this.reportedUncovered = uncovered.length
    // Copied out of the Node.js buffer pool; a slice would keep a whole slab alive.
    this.token = new Uint8Array(encodeResumeToken(this.keys.keyspace, position, this.mark))
    let resolved = Infinity
    for (const range of position) resolved = Math.min(resolved, range.resolved)
    const response = {
      watch: {
        events: rows.filter(({ key }) => isOfPartition?.(key) ?? true).map(encodeRow),
        token: this.token,
        resolved: resolved === NOTHING_WRITTEN ? 0 : resolved,
        uncovered: uncovered.slice(0, LEADERLESS_RANGES_MAX).map((range) => ({
          shard: shards.byToken(token(range.start))?.shard ?? 0,
          ...range,
        })),
        uncoveredCount: uncovered.length,
        ...(progressMs === undefined ? {} : { progressIntervalMs: progressMs }),
      },
    }
    const send = (): void => parked.done(response)
    if (bytes <= LARGE_BYTES) send()
    else options.work.run('large', parked.call.peer, bytes * BYTE_COST, send)
  }

  private reject(error: RingKvError): void {
    const { call, done } = this.parked!
    this.unpark()
    // The end of a watch does not count as a failed request.
    done(call.errorResponse(error))
  }

  private unpark(): void {
    this.parked = undefined
    this.deadlineTimer?.cancel()
    this.deadlineTimer = undefined
  }
}
