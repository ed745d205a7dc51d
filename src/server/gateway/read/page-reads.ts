/**
 * The reads for one page of a scan or query, or for a count. They stop once the request has its
 * response or its caller is gone.
 *
 * A page from several shards holds their rows until the slowest has responded. It therefore waits
 * for room in the `scans` pool, and is charged an estimate, or its rows if they exceed that. If
 * those do not fit, it drops them, and waits to start again with a higher estimate. It waits for at
 * most half of its time, because a page that starts later would only miss its deadline.
 */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import type { Timestamp } from '../../../base/ids.ts'
import { bindToScope, currentScope } from '../../../base/request-scope.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import { ROW_OBJECT_BYTES, rowBytes } from '../../calls/row-bytes.ts'
import type { ResultOf } from '../../routing/replies.ts'
import type { GatewayContext } from '../shared/context.ts'
import { PAGE_BYTES, scanError } from './scan-cursors.ts'

/** The size of a row until it is known, in bytes. */
const ROW_BYTES_GUESS = 4096
/**
 * After this many milliseconds only the rows that have arrived are charged, so that pages which
 * wait for a lock or a leader do not keep out the others.
 */
const ESTIMATE_MS = 1_000
const RETRY_AFTER_MS = 250
/** Time for this node's clock to pass a shard's oldest readable timestamp, in milliseconds. */
const TOO_OLD_PAUSE_MS = 25

export class PageReads {
  readonly context: GatewayContext
  readonly page: ScanPage
  isFinished = false
  /** Why the page may be slow, for the error at its deadline. */
  timeoutAdvice: string | undefined
  /** Set if the page may start again at a later timestamp, which this returns. */
  newTimestamp: (() => Timestamp) | undefined
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly run: (reads: PageReads) => void
  /** What the page had outgrown its estimate to before it started again; 0 = the first attempt. */
  private readonly earlierBytes: number
  private readonly deadlineMs: number
  private readonly lateMs: number
  private readonly routeOptions = { isAbandoned: () => this.isFinished || !this.from.connected }
  private timer: Timer | undefined
  private estimate = 0
  private bytes = 0

  /** @param run reads the page from its start */
  constructor(
    context: GatewayContext,
    from: Requester,
    request: wire.Request,
    page: ScanPage,
    run: (reads: PageReads) => void,
    earlier?: PageReads,
  ) {
    this.context = context
    this.page = page
    this.from = from
    this.request = request
    this.run = run
    this.newTimestamp = earlier?.newTimestamp
    this.earlierBytes = earlier?.bytes ?? 0
    this.deadlineMs = earlier?.deadlineMs ?? context.deadlineOf(request)
    this.lateMs = earlier?.lateMs ?? (this.nowMs + this.deadlineMs) / 2
  }

  /** Whether half of the request's time has passed, so that the page should end soon. */
  get isLate(): boolean {
    return this.nowMs >= this.lateMs
  }

  private get nowMs(): number {
    return this.context.options.monotonic.monotonicMs()
  }

  /** Calls `start` once there is room for this many full replies. */
  whenRoomFor(replies: number, start: () => void): void {
    const { scans } = this.context.options.pools
    const { scheduler } = this.context.router.options
    const { limit } = this.page
    const begin = (): void => {
      this.timer?.cancel()
      this.timer = scheduler.after(ESTIMATE_MS, () => {
        this.estimate = 0
        scans.hold(this, this.bytes)
      })
      const guess = this.earlierBytes > 0 ? PAGE_BYTES : limit * ROW_BYTES_GUESS
      const replyBytes = Math.min(PAGE_BYTES, guess) + limit * ROW_OBJECT_BYTES
      this.estimate = Math.max(replies * replyBytes, this.earlierBytes)
      scans.hold(this, this.estimate)
      start()
    }
    currentScope()?.onFailure?.(() => this.finish())
    if (scans.admits(this, bindToScope(begin))) begin()
    else this.timer = scheduler.after(this.lateMs - this.nowMs, () => this.fail(noRoom()))
  }

  read<Kind extends 'scan' | 'ordered'>(
    token: number,
    read: Read & { readonly kind: Kind },
    done: (result: ResultOf<Kind>) => void,
  ): void {
    this.context.router.read<Kind>(token, read, this.deadlineMs, done, this.routeOptions)
  }

  /** Charges the page for the rows that it holds now, and starts it again if they do not fit. */
  hold(rows: readonly ReadRow[]): void {
    const { scans } = this.context.options.pools
    if (this.isFinished) return
    const before = Math.max(this.estimate, this.bytes)
    this.bytes = rows.reduce((sum, row) => sum + rowBytes(row) + ROW_OBJECT_BYTES, 0)
    const growth = Math.max(this.estimate, this.bytes) - before
    // A lone page always fits.
    if (growth > 0 && scans.holders > 1 && !scans.fits(growth)) this.restart()
    else scans.hold(this, before + growth)
  }

  respond(response: wire.Response.$Properties): void {
    if (this.isFinished) return
    this.finish()
    const retentionMicros = this.context.cluster.rules(this.page.keyspace)?.retentionMicros ?? 0
    if (response.scan) response.scan.retentionMs = Math.floor(retentionMicros / 1000)
    this.from.respond(this.request.id, response)
  }

  fail(error: RingKvError): void {
    if (this.isFinished) return
    this.finish()
    const { newTimestamp, timeoutAdvice, page } = this
    if (error.code === 'SNAPSHOT_TOO_OLD' && newTimestamp !== undefined && !this.isLate) {
      const again = (): void => this.runAgain({ ...page, at: newTimestamp() })
      this.context.router.options.scheduler.after(TOO_OLD_PAUSE_MS, again)
      return
    }
    const isSlow = timeoutAdvice && (error.code === 'DEADLINE' || error.code === 'NO_QUORUM')
    const advised = isSlow
      ? new RingKvError(error.code, `${error.message}; ${timeoutAdvice}`)
      : scanError(page, error)
    this.context.respondError(this.from, this.request.id, advised)
  }

  private restart(): void {
    if (this.isLate) {
      this.fail(noRoom())
      return
    }
    this.finish()
    this.runAgain(this.page)
  }

  private runAgain(page: ScanPage): void {
    this.run(new PageReads(this.context, this.from, this.request, page, this.run, this))
  }

  private finish(): void {
    this.isFinished = true
    this.timer?.cancel()
    this.context.options.pools.scans.forget(this)
  }
}

function noRoom(): RingKvError {
  const message = 'this node has no memory for another scan: retry with backoff, or a lower limit'
  return rejectionError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
}
