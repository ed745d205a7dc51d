/**
 * The reads for one page of a scan or query, or for a count. They stop once the request has its
 * response or its caller is gone.
 *
 * A page from several shards holds their rows until the slowest has responded. It therefore waits
 * until its ticket has room for an estimate, and for at most half of its time.
 */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import type { Timestamp } from '../../../base/ids.ts'
import { bindToScope, currentScope } from '../../../base/request-scope.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import { rowsMemory } from '../../common/calls/read-replies.ts'
import { ROW_OBJECT_BYTES } from '../../common/calls/row-bytes.ts'
import { acquire, type Refusal } from '../../common/memory/acquire.ts'
import { ResponsePool } from '../../common/memory/response-pool.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { QueryTimestamps } from './query-timestamps.ts'
import { PAGE_BYTES, scanError } from './scan-cursors.ts'

/** The size of a row until it is known, in bytes. */
const ROW_BYTES_GUESS = 4096
/**
 * After this many milliseconds only the rows that have arrived are charged, so that pages which
 * wait for a lock or a leader do not keep out the others. Under overload all pages are slow, so
 * they keep the estimate for half their time, or the replies would be dropped and read again.
 */
const ESTIMATE_MS = 1_000
/** Under overload a response is slow, so reads end this much early, or a tenth of their time. */
const OVERLOAD_MARGIN_MS = 2_000
/** Time for this node's clock to pass a shard's oldest readable timestamp, in milliseconds. */
const TOO_OLD_PAUSE_MS = 25
const NO_INDEX =
  'a node is still building its key index, so a scan in key order reads all keys: ' +
  '"kvctl status" shows the progress'
const NO_TURN = `other scans are ahead of this one: retry with backoff; ${NO_INDEX}`

export class PageReads {
  readonly context: GatewayContext
  readonly page: ScanPage
  readonly startMs: number
  readonly deadlineMs: number
  isFinished = false
  /** Why the page may be slow, for the error at its deadline. */
  timeoutAdvice: string | undefined
  /** Set if the page may start again at a later timestamp, which this returns. */
  newTimestamp: (() => Timestamp) | undefined
  /** Set if the page reads at an earlier timestamp, expecting no change up to `currentAt`. */
  prediction: { readonly currentAt: Timestamp; readonly source: QueryTimestamps } | undefined
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly run: (reads: PageReads) => void
  private readonly account = currentScope()?.account
  private readonly routeOptions = { isAbandoned: () => this.isFinished }
  private timer: Timer | undefined
  private turns: ResponsePool | undefined
  private cancelWait: (() => void) | undefined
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
    this.prediction = earlier?.prediction
    this.deadlineMs = earlier?.deadlineMs ?? context.deadlineOf(request)
    this.startMs = earlier?.startMs ?? context.options.monotonic.monotonicMs()
  }

  /** Connections take turns to walk. */
  get peer(): string {
    return this.from.peer
  }

  /** Whether half of the request's time has passed, so that the page should end soon. */
  get isLate(): boolean {
    return this.context.options.monotonic.monotonicMs() >= (this.startMs + this.deadlineMs) / 2
  }

  /** Calls `start` once there is room for this many full replies. */
  whenRoomFor(replies: number, start: () => void): void {
    const { account } = this
    const { limit } = this.page
    const bytes =
      replies * (Math.min(PAGE_BYTES, limit * ROW_BYTES_GUESS) + limit * ROW_OBJECT_BYTES)
    const begin = (): void => {
      account?.keepRows(0, (this.estimate = bytes))
      this.timer = this.context.router.options.scheduler.every(ESTIMATE_MS, () => {
        if (this.isLate || !this.context.options.load.isOverloaded) this.dropEstimate()
      })
      start()
    }
    if (account === undefined || account.takeRows(bytes, true)) begin()
    else {
      const done = (refusal?: Refusal): void => (refusal ? this.fail(refusal) : begin())
      acquire(account.queueForRows(bytes), this.context.router.options, this, done)
    }
  }

  /**
   * Calls `start` when no other round is reading all keys of the keyspace. If such rounds shared
   * the processor, none would finish in time. A later round may wait until the deadline.
   */
  whenTurnToWalk(start: () => void): void {
    const { walks, router } = this.context
    const { deadlineMs } = this
    const call = this.turns === undefined ? this : { startMs: deadlineMs, deadlineMs }
    const turns = (this.turns = walks.get(this.page.keyspace) ?? new ResponsePool(PAGE_BYTES))
    walks.set(this.page.keyspace, turns)
    this.timeoutAdvice = NO_INDEX
    this.dropEstimate()
    currentScope()?.onFailure?.(() => this.finish())
    const done = (refusal?: Refusal): void => {
      if (refusal) this.fail(rejectionError(refusal.code, NO_TURN, refusal.details))
      else {
        turns.holdRows(this, PAGE_BYTES)
        // Not within the response of another request.
        router.options.scheduler.endOfTurn(bindToScope(start))
      }
    }
    if (turns.hasRoom(this)) done()
    else this.cancelWait = acquire((next) => turns.wait(this, next), router.options, call, done)
  }

  endTurn(): void {
    if (this.turns === undefined) return
    const { walks } = this.context
    this.cancelWait?.()
    this.turns.holdRows(this, 0)
    if (walks.get(this.page.keyspace)?.usedBytes === 0) walks.delete(this.page.keyspace)
  }

  read<Kind extends 'scan' | 'ordered'>(
    token: number,
    read: Read & { readonly kind: Kind },
    done: (result: ResultOf<Kind>) => void,
  ): void {
    let { deadlineMs } = this
    if (this.context.options.load.isOverloaded)
      deadlineMs -= Math.min(OVERLOAD_MARGIN_MS, (deadlineMs - this.startMs) / 10)
    this.context.router.read<Kind>(token, read, deadlineMs, done, this.routeOptions)
  }

  /** Charges the ticket for only the rows that the page still holds. */
  hold(rows: readonly ReadRow[]): void {
    if (!this.isFinished) this.account?.keepRows((this.bytes = rowsMemory(rows)), this.estimate)
  }

  respond(response: wire.Response.$Properties): void {
    if (this.isFinished) return
    this.finish()
    this.prediction?.source.predicted()
    const retentionMicros = this.context.cluster.rules(this.page.keyspace)?.retentionMicros ?? 0
    if (response.scan) response.scan.retentionMs = Math.floor(retentionMicros / 1000)
    this.from.respond(this.request.id, response)
  }

  /** Discards what has been read, and reads this page instead. */
  restartAs(page: ScanPage): void {
    if (this.isFinished) return
    this.finish()
    this.run(new PageReads(this.context, this.from, this.request, page, this.run, this))
  }

  /** Starts a page with a `prediction` again, at the current time. */
  abandonPrediction(): void {
    if (this.isFinished) return
    const at = this.newTimestamp!()
    this.prediction!.source.mispredicted(at)
    this.prediction = undefined
    this.restartAs({ ...this.page, at })
  }

  fail(error: RingKvError): void {
    if (error.code === 'SNAPSHOT_TOO_OLD' && this.prediction) this.abandonPrediction()
    if (this.isFinished) return
    this.finish()
    const { newTimestamp, timeoutAdvice, page } = this
    if (error.code === 'SNAPSHOT_TOO_OLD' && newTimestamp !== undefined && !this.isLate) {
      const { context, from, request, run } = this
      const again = (): void =>
        run(new PageReads(context, from, request, { ...page, at: newTimestamp() }, run, this))
      this.context.router.options.scheduler.after(TOO_OLD_PAUSE_MS, again)
      return
    }
    const isSlow = timeoutAdvice && (error.code === 'DEADLINE' || error.code === 'NO_QUORUM')
    const advised = isSlow
      ? new RingKvError(error.code, `${error.message}; ${timeoutAdvice}`)
      : scanError(page, error)
    this.context.respondError(this.from, this.request.id, advised)
  }

  private dropEstimate(): void {
    this.timer?.cancel()
    this.account?.keepRows(this.bytes, (this.estimate = 0))
  }

  private finish(): void {
    this.isFinished = true
    this.timer?.cancel()
    this.account?.keepRows(0, 0)
    this.endTurn()
  }
}
