/**
 * The reads for one page of a scan or query, or for a count. They stop once the page has ended or
 * its caller is gone. A page whose timestamp turns out to be unusable starts again.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { Timestamp } from '../../../base/ids.ts'
import { callInScope } from '../../../flow/request-scope.ts'
import type { ScanPage } from '../codec/read-codec.ts'
import type { Read, ReadRow } from '../../../shard/messages/request.ts'
import type { ReplyTo, ResultOf } from '../../common/routing/replies.ts'
import type { Call, Response } from '../shared/call.ts'
import type { GatewayContext } from '../shared/context.ts'
import { returnError } from '../shared/shard-caller.ts'
import { PageMemory } from './page-memory.ts'
import { GIVEN_TIMESTAMP, type PageTimestamp } from './page-timestamp.ts'
import { scanError } from './scan-cursors.ts'

/** Under overload a response is slow, so reads end this much early, or a tenth of their time. */
const OVERLOAD_MARGIN_MS = 2_000
const NO_INDEX =
  'a node is still building its key index, so a scan in key order reads all keys: ' +
  '"kvctl status" shows the progress'

/** Reads a page from its start. */
export type PageReader = (reads: PageReads) => Promise<Response>

/** Discards what has been read, and reads `PageReads.page` from its start. */
export class Restart extends Error {}

/** @param startMs the monotonic time from which the request's time counts */
export async function readPage(
  call: Call,
  page: ScanPage,
  reader: PageReader,
  timestamp: PageTimestamp = GIVEN_TIMESTAMP,
  startMs = call.context.nowMs,
): Promise<Response> {
  const reads = new PageReads(call, page, timestamp, startMs)
  try {
    const response = await reader(reads).finally(() => reads.finish())
    timestamp.succeeded()
    const retentionMicros = call.context.cluster.rules(page.keyspace)?.retentionMicros ?? 0
    if (response.scan) response.scan.retentionMs = Math.floor(retentionMicros / 1000)
    return response
  } catch (thrown) {
    if (!(thrown instanceof Restart)) {
      const error = returnError(thrown)
      const isTooOld = error.code === 'SNAPSHOT_TOO_OLD'
      const pauseMs = isTooOld ? timestamp.abandon(reads.isLate) : undefined
      if (pauseMs === undefined) throw withAdvice(reads, error)
      if (pauseMs > 0) await call.sleep(pauseMs)
    }
    return readPage(call, reads.page, reader, timestamp, reads.startMs)
  }
}

function withAdvice({ timeoutAdvice, page }: PageReads, error: RingKvError): RingKvError {
  return timeoutAdvice && (error.code === 'DEADLINE' || error.code === 'NO_QUORUM')
    ? new RingKvError(error.code, `${error.message}; ${timeoutAdvice}`)
    : scanError(page, error)
}

/** One attempt to read a page. */
export class PageReads {
  readonly call: Call
  readonly context: GatewayContext
  /** Its timestamp is final only once `withRoomFor` has started it. */
  page: ScanPage
  readonly timestamp: PageTimestamp
  startMs: number
  /** Why the page may be slow, for the error at its deadline. */
  timeoutAdvice: string | undefined
  private isFinished = false
  private readonly memory: PageMemory
  private readonly routeOptions = { isAbandoned: () => this.isFinished }
  private hasWalked = false

  constructor(call: Call, page: ScanPage, timestamp: PageTimestamp, startMs: number) {
    this.call = call
    this.context = call.context
    this.page = page
    this.timestamp = timestamp
    this.startMs = startMs
    this.memory = new PageMemory(this, call.account)
  }

  get deadlineMs(): number {
    return this.call.deadlineMs
  }

  /** Whether half of the request's time has passed, so that the page should end soon. */
  get isLate(): boolean {
    return this.context.nowMs >= (this.startMs + this.deadlineMs) / 2
  }

  /** Gives a request without a timeout the node's once more, if its caller is still waiting. */
  renewDeadline(): boolean {
    const { call, context } = this
    if (call.request.timeoutMs > 0 || !call.from.connected) return false
    this.startMs = context.nowMs
    call.deadlineMs = context.deadlineOf(call.request)
    return true
  }

  /** Calls `run` once there is room for this many full replies. */
  withRoomFor(replies: number, run: () => Promise<Response>): Promise<Response> {
    return this.call.whenAdmitted(
      (done) => this.memory.reserve(replies, this.page.limit, done),
      () => {
        this.page = { ...this.page, at: this.timestamp.choose(this.page) }
        return run()
      },
    )
  }

  /**
   * Calls `run` when no other round is reading all keys of the keyspace. If such rounds shared the
   * processor, none would finish in time. A later round may wait until the deadline.
   */
  inTurnToWalk(run: () => Promise<void>): Promise<void> {
    const { call, deadlineMs } = this
    const time = this.hasWalked ? { startMs: deadlineMs, deadlineMs } : this
    const turn = this.context.walks.turnOf(this.page.keyspace)
    this.hasWalked = true
    this.timeoutAdvice = NO_INDEX
    this.memory.dropEstimate()
    call.onFailed = () => {
      this.isFinished = true
      turn.end()
    }
    const running = call.whenAdmitted((done) => turn.wait(call.peer, time, done), run)
    return running.finally(() => turn.end())
  }

  read<Kind extends 'scan' | 'ordered'>(
    token: number,
    read: Read & { readonly kind: Kind },
  ): Promise<ReplyTo<Kind>> {
    return this.call.until((done) => this.send(token, read, done))
  }

  /** Like `read`, but no promise holds the reply. */
  send<Kind extends 'scan' | 'ordered'>(
    token: number,
    read: Read & { readonly kind: Kind },
    done: (result: ResultOf<Kind>) => void,
  ): void {
    let { deadlineMs } = this
    if (this.context.options.load.isOverloaded)
      deadlineMs -= Math.min(OVERLOAD_MARGIN_MS, (deadlineMs - this.startMs) / 10)
    const { router } = this.context
    callInScope(this.call, () =>
      router.read<Kind>(token, read, deadlineMs, done, this.routeOptions),
    )
  }

  /** Charges the ticket for only the rows that the page still holds. */
  hold(rows: readonly ReadRow[]): void {
    if (!this.isFinished) this.memory.hold(rows)
  }

  /**
   * Keeps the timestamp that the page's only shard has chosen.
   * @throws Restart if that is below the floor, at which the page then starts again
   */
  adoptTimestamp(readAt: Timestamp): void {
    const { page } = this
    if (page.at !== 0) return
    const { floor = readAt } = page
    const isTooEarly = readAt < floor
    this.page = { ...page, at: isTooEarly ? floor : readAt }
    if (isTooEarly) throw new Restart()
  }

  finish(): void {
    this.isFinished = true
    this.memory.release()
  }
}
