/**
 * An admitted request. The ticket holds the memory of the request, and of the rows that it reads,
 * until `release`. It is also its scope, which turns an exception into a log entry and an error
 * response.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { OperationId } from '../../../base/ids.ts'
import type { Limits } from '../../../flow/limits.ts'
import { runInScope, type ReadAccount, type RequestScope } from '../../../flow/request-scope.ts'
import type { Waiter } from '../../../flow/waiter.ts'
import type { NetLog } from '../../../net/grpc/net-log.ts'
import type { Requester, RequestHandler } from '../../../net/session/request-handler.ts'
import { asRingKvError, encodeError } from '../../../net/wire/error-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { REQUEST_BYTES, type Pools } from '../../flow/memory/pools.ts'
import { SMALL_BYTES } from '../../flow/memory/response-pool.ts'
import type { Decoding } from './decoding.ts'
import { LARGE_BYTES } from '../../../flow/work-class.ts'
import type { WorkScheduler } from '../../flow/scheduling/work-scheduler.ts'

/** The session or call on which a request arrived. */
export interface TicketOwner extends Requester {
  /** Sends the error, unless the request already has a response. */
  requestFailed(ticket: Ticket, error: wire.Error.$Properties): void
}

interface Issuer {
  readonly pools: Pools
  readonly limits: Pick<Limits, 'responses'>
  readonly options: {
    readonly log: NetLog
    readonly work: Pick<WorkScheduler, 'run'>
  }
  readonly queue: { run(): () => void }
  readonly decoding: Decoding
  tickets: number
}

export class Ticket implements RequestScope, ReadAccount {
  /** Those of the request that was submitted last. */
  id = 0
  body: wire.Request['body'] = undefined
  /** Of the encoded request, in bytes. */
  readonly size: number
  private readonly intake: Issuer
  private readonly owner: TicketOwner
  /** 0 once released. */
  private bytes: number
  private finished: (() => void) | undefined = undefined
  /** The bytes of its rows, and what the pool holds for them and for those that are expected. */
  private rowBytes = 0
  private heldBytes = 0
  private hasElements = false
  private hasWaited = false
  private mayBeLogged = false
  private operation: OperationId | undefined = undefined

  constructor(intake: Issuer, owner: TicketOwner, size: number) {
    this.intake = intake
    this.owner = owner
    this.size = size
    this.bytes = REQUEST_BYTES + size
  }

  get peer(): string {
    return this.owner.peer
  }

  /** The reads of long polls are shared, and have pools of their own. */
  get account(): ReadAccount | undefined {
    return this.body === 'watch' || this.body === 'listWait' ? undefined : this
  }

  /** Whether encoding its response must wait for the scheduler. */
  get hasLargeResponse(): boolean {
    return this.rowBytes > 2 * LARGE_BYTES
  }

  get isAbandoned(): boolean {
    return (this.bytes === 0 || !this.owner.connected) && !this.mayBeLogged
  }

  /** Passes the request to the gateway. A stream submits one for each of its responses. */
  submit(handler: RequestHandler, request: wire.Request): void {
    this.id = request.id
    this.body = request.body
    runInScope(this, () => handler.request(this.owner, request, this))
  }

  /**
   * Calls `respond` in this scope. While a large response waits, the ticket holds its rows.
   * @param byteCost of encoding a byte of the rows
   */
  respondInTurn(byteCost: number, respond: () => void): void {
    const run = (): void => runInScope(this, respond)
    if (!this.hasLargeResponse) run()
    else this.intake.options.work.run('large', this.peer, this.rowBytes * byteCost, run)
  }

  /** Holds further bytes until `release`. Returns false if they do not fit. */
  charge(bytes: number): boolean {
    if (this.bytes === 0 || !this.intake.pools.requests.take(bytes)) return false
    this.bytes += bytes
    return true
  }

  /** Holds the memory of the request's decoded elements until `release`. */
  holdElements(elements: number): void {
    if (this.bytes === 0) return
    this.hasElements = true
    this.intake.decoding.hold(this, elements)
  }

  /** A write never waits, because it could not be refused any more. */
  takeRows(bytes: number, mayWait: boolean): boolean {
    const total = this.rowBytes + bytes
    if (total > SMALL_BYTES && total > this.heldBytes) {
      if (mayWait && !this.mayBeLogged && !this.intake.pools.responses.hasRoom(this)) return false
      this.keepRows(total, 0)
    }
    this.rowBytes = total
    return true
  }

  waitForRows(bytes: number, waiter: Waiter): void {
    this.hasWaited = true
    const done: Waiter['done'] = (refusal) => {
      if (refusal === undefined && !this.isAbandoned) this.takeRows(bytes, false)
      waiter.done(refusal)
    }
    this.intake.pools.responses.wait(this, { ...waiter, done })
  }

  keepRows(bytes: number, expected: number): void {
    this.rowBytes = bytes
    const held = this.bytes === 0 ? 0 : Math.max(bytes, expected)
    if (held !== this.heldBytes) this.intake.pools.responses.holdRows(this, (this.heldBytes = held))
  }

  /** Counts a call from the queue as running, until `detach` or `release`. */
  run(): void {
    this.finished = this.intake.queue.run()
  }

  detach(): void {
    this.finished?.()
    this.finished = undefined
  }

  release(): void {
    if (this.bytes === 0) return
    this.intake.pools.requests.finish(this.size, this.bytes)
    this.intake.tickets--
    this.bytes = 0
    if (this.hasElements) this.intake.decoding.release(this)
    if (this.heldBytes > 0) this.keepRows(0, 0)
    this.detach()
  }

  commandSent(id: OperationId | undefined): void {
    this.mayBeLogged = true
    // Each put of a batch has its own id, so none of them identifies the request.
    if (this.body !== 'batchPut') this.operation ??= id
  }

  failed(error: unknown): void {
    this.intake.options.log({ kind: 'handler-failed', where: `request ${this.body ?? ''}`, error })
    this.owner.requestFailed(this, this.errorFor(error))
  }

  /** The error to return to the client for an exception. */
  errorFor(error: unknown): wire.Error.$Properties {
    return this.mayBeLogged ? this.unknownOutcome() : encodeError(asRingKvError(error))
  }

  /**
   * The response to send. `INTERNAL` would hide that a write may have been applied, and `DEADLINE`
   * that a read has lost its time waiting for memory.
   */
  checked(response: wire.Response.$Properties): wire.Response.$Properties {
    const name = response.error?.name
    if (this.mayBeLogged) return name === 'INTERNAL' ? { error: this.unknownOutcome() } : response
    const isLate = this.hasWaited && name === 'DEADLINE' && this.owner.connected
    if (!isLate) return response
    const message = 'the read has waited too long for memory: retry with backoff'
    return { ...response, error: encodeError(this.intake.limits.responses.refuse(message)) }
  }

  private unknownOutcome(): wire.Error.$Properties {
    const message =
      "the server failed on this request, which may have been applied; see the node's log"
    return encodeError(new RingKvError('OUTCOME_UNKNOWN', message, { operation: this.operation }))
  }
}
