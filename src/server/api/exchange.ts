/**
 * One HTTP request as the sender of requests to the gateway. It holds the request's share of the
 * node's memory, and its deadline.
 */
import type { Socket } from 'node:net'
import { rejectionError } from '../../base/errors.ts'
import { runInScope } from '../../base/request-scope.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { Identity } from '../../net/grpc/caller.ts'
import { ClientRequest, type RequestOwner } from '../../net/session/client-request.ts'
import { requestOf, type RequestBody } from '../../net/session/kv-service.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { SLICE_LENGTH } from '../../versions/json/reader.ts'
import type { ApiOptions } from './options.ts'
import type { Pacer } from './pacer.ts'
import { errorOfResponse } from './replies.ts'

type Response = wire.Response.$Properties
type Message<Body extends RequestBody> = NonNullable<wire.Request.$Properties[Body]>

/** 0 would select the default timeout. In milliseconds. */
const TIMEOUT_MS_MIN = 0.5
/**
 * Admission control starts few enough requests in a turn that bodies of this size need no pacing.
 */
const UNPACED_BYTES = 4096

/** A request to the gateway that has no response yet. */
interface Pending {
  readonly scope: ClientRequest
  readonly settle: (response: Response) => void
}

export class Exchange implements Requester, RequestOwner {
  readonly client = ''
  readonly actor = ''
  readonly peer: string
  identity: Identity | undefined = undefined
  /** Whether the gateway has received a request, and so has counted it. */
  hasAsked = false
  readonly options: ApiOptions
  private readonly pacer: Pacer
  private readonly socket: Socket
  private pending: Pending | undefined = undefined
  private deadlineMs = 0
  private reservedBytes = 0
  private isEnded = false

  constructor(options: ApiOptions, pacer: Pacer, socket: Socket, peer: string) {
    this.options = options
    this.pacer = pacer
    this.socket = socket
    this.peer = peer
  }

  get connected(): boolean {
    return !this.isEnded && !this.socket.destroyed
  }

  /** Milliseconds until the deadline. */
  get leftMs(): number {
    return Math.max(TIMEOUT_MS_MIN, this.deadlineMs - this.options.clock.monotonicMs())
  }

  setTimeout(timeoutMs: number): void {
    this.deadlineMs = this.options.clock.monotonicMs() + timeoutMs
  }

  /** Charges bytes to the node's budget until `end`. Returns false if they do not fit. */
  reserve(bytes: number): boolean {
    const fits = this.options.budget.take(bytes)
    if (fits) this.reservedBytes += bytes
    return fits
  }

  end(): void {
    this.isEnded = true
    this.options.budget.release(this.reservedBytes)
  }

  /** Waits for a turn in which this many bytes may be processed at once. */
  async turnFor(bytes: number): Promise<void> {
    if (bytes <= UNPACED_BYTES) return
    await this.pacer.turnFor(bytes)
    if (!this.connected) throw rejectionError('DEADLINE', 'the client has disconnected')
  }

  /** Runs each slice of the work in a turn that has room for it. */
  async sliced<Result>(work: Sliced<Result>): Promise<Result> {
    for (;;) {
      const step = work.next()
      if (step.done === true) return step.value
      await this.turnFor(2 * SLICE_LENGTH)
    }
  }

  /**
   * Sends a request to the gateway. Rejects with its error.
   * @param use converts the response. It runs in the scope of the request, so that a bug in it does
   *   not make an applied write look as if it had failed
   * @param timeoutMs 0 = none, for the poll of a watch
   */
  ask<Body extends RequestBody, Result>(
    body: Body,
    message: Message<Body>,
    use: (response: Response) => Result,
    timeoutMs = this.leftMs,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const request = requestOf(body, message, timeoutMs)
      const scope = new ClientRequest(this, this.options.log, request)
      const settle = (response: Response): void => {
        if (response.error) reject(errorOfResponse(response.error))
        else resolve(use(response))
        this.pending = undefined
      }
      this.pending = { scope, settle }
      this.hasAsked = true
      runInScope(scope, () => this.options.gateway.request(this, request))
    })
  }

  respond(_id: number, response: Response): void {
    const { pending } = this
    if (pending === undefined) return
    runInScope(pending.scope, () => pending.settle(pending.scope.checked(response)))
  }

  requestFailed(request: ClientRequest, error: wire.Error.$Properties): void {
    if (this.pending?.scope === request) this.pending.settle({ error })
  }
}
