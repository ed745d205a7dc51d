/** One HTTP request as the sender of requests to the gateway, with its ticket and its deadline. */
import type { Socket } from 'node:net'
import { rejectionError, RingKvError } from '../../../base/errors.ts'
import type { Sliced } from '../../../base/sliced.ts'
import { documentBytesMax } from '../../../base/size-limits.ts'
import type { Identity } from '../../../net/grpc/caller.ts'
import type { AdminFields, AdminMethod, AdminResponse } from '../../../net/wire/admin-calls.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { addElement } from '../../../net/wire/scalar-run.ts'
import { requestOf, TIMEOUT_MS_MIN, type RequestBody } from '../grpc/kv-service.ts'
import type { Ticket, TicketOwner } from '../intake/ticket.ts'
import { NotationReader } from '../../../versions/json/notation.ts'
import { SLICE_LENGTH } from '../../../versions/json/reader.ts'
import type { ApiOptions } from './options.ts'
import { errorOfResponse } from './replies.ts'
import { JSON_BYTE_COST } from '../../flow/scheduling/work-costs.ts'

type Response = wire.Response.$Properties
type Message<Body extends RequestBody> = NonNullable<wire.Request.$Properties[Body]>

/** The admission of a request has paid for a body of this size. */
const UNPACED_BYTES = 4096

export class Exchange implements TicketOwner {
  readonly client = ''
  readonly actor = ''
  readonly peer: string
  identity: Identity | undefined = undefined
  /** Whether the gateway has received a request, and so has counted it. */
  hasAsked = false
  readonly options: ApiOptions
  private readonly socket: Socket
  private ticket: Ticket | undefined = undefined
  /** Set while a request to the gateway has no response. */
  private settle: ((response: Response) => void) | undefined = undefined
  private deadlineMs = 0
  private isEnded = false

  constructor(options: ApiOptions, socket: Socket, peer: string) {
    this.options = options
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

  /** @throws RingKvError OVERLOADED */
  admit(size: number, timeoutMs: number): void {
    const { intake, clock } = this.options
    intake.bytes.received += size
    const ticket = intake.admit(this, size)
    if (ticket instanceof RingKvError) throw ticket
    this.ticket = ticket
    this.deadlineMs = clock.monotonicMs() + timeoutMs
    ticket.run()
  }

  /** Charges bytes to the ticket. Returns false if they do not fit. */
  reserve(bytes: number): boolean {
    return this.ticket!.charge(bytes)
  }

  /**
   * Waits for the memory of this many decoded elements, and charges it to the ticket.
   * @throws RingKvError OVERLOADED
   */
  async holdElements(elements: number): Promise<void> {
    const { decoding } = this.options.intake
    const ticket = this.ticket!
    if (decoding.hasRoom(elements)) {
      ticket.holdElements(elements)
      return
    }
    // Calls that wait must not keep others from starting.
    ticket.detach()
    await new Promise<void>((resolve, reject) => {
      decoding.wait({ size: 0, timeoutMs: this.leftMs }, (refusal) => {
        if (refusal !== undefined) {
          reject(refusal)
          return
        }
        ticket.holdElements(elements)
        resolve()
      })
    })
  }

  /** Replaces the estimate that was given to `holdElements`. */
  correctElements(elements: number): void {
    this.ticket!.holdElements(elements)
  }

  /** Converts the values of one body. */
  notationReader(): NotationReader {
    const { limits } = this.options.cluster
    return new NotationReader({ ...limits, valueBytes: documentBytesMax(limits) }, addElement)
  }

  detach(): void {
    this.ticket?.detach()
  }

  end(): void {
    this.isEnded = true
    this.ticket?.release()
  }

  /** Waits for a turn in which this many bytes may be processed at once. */
  async turnFor(bytes: number): Promise<void> {
    if (bytes <= UNPACED_BYTES) return
    const { work } = this.options.intake.options
    await new Promise<void>((start) => work.run('large', this.peer, bytes * JSON_BYTE_COST, start))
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
   * @param timeoutMs 0 = none, for a count or the poll of a watch
   */
  ask<Body extends RequestBody, Result>(
    body: Body,
    message: Message<Body>,
    use: (response: Response) => Result,
    timeoutMs = this.leftMs,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.settle = (response) => {
        if (response.error) reject(errorOfResponse(response.error))
        else resolve(use(response))
        this.settle = undefined
      }
      this.hasAsked = true
      this.ticket!.submit(this.options.gateway, requestOf(body, message, timeoutMs))
    })
  }

  /** Calls the Admin service, which checks the caller's permissions. Rejects with its error. */
  administer<Name extends AdminMethod>(
    name: Name,
    request: AdminFields<Name>,
    timeoutMs = this.leftMs,
  ): Promise<AdminResponse<Name>> {
    const { identity, peer, options } = this
    const deadline = options.clock.wallMicros() / 1000 + timeoutMs
    return options.admin(name, request, { identity, peer, deadline })
  }

  respond(_id: number, response: Response): void {
    const ticket = this.ticket!
    ticket.respondInTurn(JSON_BYTE_COST, () => this.settle?.(ticket.checked(response)))
  }

  requestFailed(_ticket: Ticket, error: wire.Error.$Properties): void {
    this.settle?.({ error })
  }
}
