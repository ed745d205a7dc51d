/**
 * The reads for one page of a scan or query, or for a count. They stop once the request has its
 * response or its caller is gone.
 *
 * A page from several shards holds their rows until the slowest has responded. It therefore waits
 * until its ticket has room for an estimate, and for at most half of its time.
 */
import type { Timer } from '../../../base/clock.ts'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import { currentScope } from '../../../base/request-scope.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import { rowsMemory } from '../../common/calls/read-replies.ts'
import { ROW_OBJECT_BYTES } from '../../common/calls/row-bytes.ts'
import { acquire, type Refusal } from '../../common/memory/acquire.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { Turn } from '../shared/turns.ts'
import type { QueryRun } from './query-run.ts'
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
  /** With a `queryRun`, its timestamp is final only once `whenRoomFor` has started it. */
  page: ScanPage
  /** Set if the page takes its own timestamp, and a later one if it starts again. */
  readonly queryRun: QueryRun | undefined
  readonly startMs: number
  readonly deadlineMs: number
  isFinished = false
  /** Why the page may be slow, for the error at its deadline. */
  timeoutAdvice: string | undefined
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly run: (reads: PageReads) => void
  private readonly account = currentScope()?.account
  private readonly routeOptions = { isAbandoned: () => this.isFinished }
  private timer: Timer | undefined
  private walk: Turn | undefined
  private estimate = 0
  private bytes = 0

  /**
   * @param run reads the page from its start
   * @param shared what all attempts of the request have in common
   */
  constructor(
    context: GatewayContext,
    from: Requester,
    request: wire.Request,
    page: ScanPage,
    run: (reads: PageReads) => void,
    shared?: Partial<Pick<PageReads, 'queryRun' | 'startMs' | 'deadlineMs'>>,
  ) {
    this.context = context
    this.page = page
    this.from = from
    this.request = request
    this.run = run
    this.queryRun = shared?.queryRun
    this.deadlineMs = shared?.deadlineMs ?? context.deadlineOf(request)
    this.startMs = shared?.startMs ?? context.options.monotonic.monotonicMs()
  }

  /** Identifies the connection. */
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
      if (this.queryRun) this.page = { ...this.page, at: this.queryRun.timestampFor(this.page) }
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
    const { deadlineMs } = this
    const call = this.walk === undefined ? this : { startMs: deadlineMs, deadlineMs }
    this.walk = this.context.walks.turnOf(this.page.keyspace)
    this.timeoutAdvice = NO_INDEX
    this.dropEstimate()
    currentScope()?.onFailure?.(() => this.finish())
    this.walk.wait(this.peer, call, (refusal) => {
      if (refusal) this.fail(rejectionError(refusal.code, NO_TURN, refusal.details))
      else start()
    })
  }

  endWalk(): void {
    this.walk?.end()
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
    this.queryRun?.succeeded()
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

  /** Starts a page that reads at an earlier timestamp again, at the current time. */
  abandonPrediction(): void {
    if (this.isFinished) return
    this.queryRun!.mispredicted()
    this.restartAs(this.page)
  }

  fail(error: RingKvError): void {
    const { queryRun, timeoutAdvice, page } = this
    if (error.code === 'SNAPSHOT_TOO_OLD' && queryRun?.currentAt) this.abandonPrediction()
    if (this.isFinished) return
    this.finish()
    if (error.code === 'SNAPSHOT_TOO_OLD' && queryRun !== undefined && !this.isLate) {
      const { context, from, request, run } = this
      const again = (): void => run(new PageReads(context, from, request, page, run, this))
      this.context.router.options.scheduler.after(TOO_OLD_PAUSE_MS, again)
      return
    }
    queryRun?.endTurn()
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
    this.endWalk()
  }
}
