/** The client side of a transaction: its deadline and the channel for its single response. */
import { encodeTransactOutcome, type TransactOutcome } from '../../net/wire/transaction-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { GatewayContext, WriteIdentity } from './context.ts'

export class TransactionCaller {
  readonly deadlineMs: number
  /** Called before the response is sent, with the error if there is one. */
  onResponse: ((error: unknown) => void) | undefined = undefined
  private readonly context: GatewayContext
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly writeIdentity: WriteIdentity | undefined

  /**
   * @param writeIdentity undefined for a read-only request, which is idempotent and needs no
   *   operation id
   */
  constructor(
    context: GatewayContext,
    from: Requester,
    request: wire.Request,
    writeIdentity?: WriteIdentity,
  ) {
    this.context = context
    this.from = from
    this.request = request
    this.writeIdentity = writeIdentity
    this.deadlineMs = context.deadlineOf(request)
  }

  succeed(outcome: TransactOutcome): void {
    this.onResponse?.(undefined)
    const { request, writeIdentity } = this
    const transact = encodeTransactOutcome(outcome, writeIdentity?.minted, request.transact)
    this.from.respond(request.id, { transact })
  }

  fail(error: unknown): void {
    this.onResponse?.(error)
    this.context.respondError(this.from, this.request.id, error, this.writeIdentity?.id)
  }
}
