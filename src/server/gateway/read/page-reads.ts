/**
 * The reads for one page of a scan or query, or for a count. They stop once the request has its
 * response or its caller is gone.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Timestamp } from '../../../base/ids.ts'
import { currentScope } from '../../../flow/request-scope.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { Turn } from '../../flow/scheduling/turns.ts'
import { PageMemory } from './page-memory.ts'
import { GIVEN_TIMESTAMP, type PageTimestamp } from './page-timestamp.ts'
import { scanError } from './scan-cursors.ts'

/** Under overload a response is slow, so reads end this much early, or a tenth of their time. */
const OVERLOAD_MARGIN_MS = 2_000
const NO_INDEX =
  'a node is still building its key index, so a scan in key order reads all keys: ' +
  '"kvctl status" shows the progress'

export class PageReads {
  readonly context: GatewayContext
  /** Its timestamp is final only once `whenRoomFor` has started it. */
  page: ScanPage
  readonly timestamp: PageTimestamp
  /** Ends with the request. */
  readonly turn: Turn | undefined
  startMs: number
  deadlineMs: number
  isFinished = false
  /** Why the page may be slow, for the error at its deadline. */
  timeoutAdvice: string | undefined
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly run: (reads: PageReads) => void
  private readonly memory = new PageMemory(this)
  private readonly routeOptions = { isAbandoned: () => this.isFinished }
  private walk: Turn | undefined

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
    shared?: Partial<Pick<PageReads, 'timestamp' | 'turn' | 'startMs' | 'deadlineMs'>>,
  ) {
    this.context = context
    this.page = page
    this.from = from
    this.request = request
    this.run = run
    this.timestamp = shared?.timestamp ?? GIVEN_TIMESTAMP
    this.turn = shared?.turn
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

  /** Gives a request without a timeout the node's once more, if its caller is still waiting. */
  renewDeadline(): boolean {
    if (this.request.timeoutMs > 0 || !this.from.connected) return false
    this.startMs = this.context.options.monotonic.monotonicMs()
    this.deadlineMs = this.context.deadlineOf(this.request)
    return true
  }

  /** Calls `start` once there is room for this many full replies. */
  whenRoomFor(replies: number, start: () => void): void {
    this.memory.reserve(replies, this.page.limit, (refusal) => {
      if (refusal) this.fail(refusal)
      else {
        this.page = { ...this.page, at: this.timestamp.choose(this.page) }
        start()
      }
    })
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
    this.memory.dropEstimate()
    currentScope()?.onFailure?.(() => this.finish())
    this.walk.wait(this.peer, call, (refusal) => {
      if (refusal) this.fail(refusal)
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
    if (!this.isFinished) this.memory.hold(rows)
  }

  respond(response: wire.Response.$Properties): void {
    if (this.isFinished) return
    this.finish()
    this.timestamp.succeeded()
    this.turn?.end()
    const retentionMicros = this.context.cluster.rules(this.page.keyspace)?.retentionMicros ?? 0
    if (response.scan) response.scan.retentionMs = Math.floor(retentionMicros / 1000)
    this.from.respond(this.request.id, response)
  }

  /** Discards what has been read, and reads this page instead. */
  private restartAs(page: ScanPage, pauseMs = 0): void {
    if (this.isFinished) return
    this.finish()
    const { context, from, request, run } = this
    const again = (): void => run(new PageReads(context, from, request, page, run, this))
    if (pauseMs === 0) again()
    else context.router.options.scheduler.after(pauseMs, again)
  }

  /**
   * Keeps the timestamp that the page's only shard has chosen. Returns false if that is below the
   * floor, at which the page then starts again.
   */
  adoptTimestamp(readAt: Timestamp): boolean {
    const { page } = this
    if (page.at !== 0) return true
    const { floor = readAt } = page
    if (readAt < floor) this.restartAs({ ...page, at: floor })
    else this.page = { ...page, at: readAt }
    return !this.isFinished
  }

  /** Starts the page again at a later timestamp, if it may have one. */
  abandonTimestamp(): void {
    const pauseMs = this.isFinished ? undefined : this.timestamp.abandon(this.isLate)
    if (pauseMs !== undefined) this.restartAs(this.page, pauseMs)
  }

  fail(error: RingKvError): void {
    const { timeoutAdvice, page } = this
    if (error.code === 'SNAPSHOT_TOO_OLD') this.abandonTimestamp()
    if (this.isFinished) return
    this.finish()
    this.turn?.end()
    const isSlow = timeoutAdvice && (error.code === 'DEADLINE' || error.code === 'NO_QUORUM')
    const advised = isSlow
      ? new RingKvError(error.code, `${error.message}; ${timeoutAdvice}`)
      : scanError(page, error)
    this.context.respondError(this.from, this.request.id, advised)
  }

  private finish(): void {
    this.isFinished = true
    this.memory.release()
    this.endWalk()
  }
}
