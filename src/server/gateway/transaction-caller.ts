/** The client side of a transaction: its deadline and the channel for its single response. */
import { encodeTransactOutcome, type TransactOutcome } from '../../net/wire/transaction-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { GatewayContext, WriteIdentity } from './context.ts'

export class TransactionCaller {
  readonly deadlineMs: number
  private readonly context: GatewayContext
  private readonly from: Requester
  private readonly requestId: number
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
    this.requestId = request.id
    this.writeIdentity = writeIdentity
    this.deadlineMs = context.deadlineOf(request)
  }

  succeed(outcome: TransactOutcome): void {
    const transact = encodeTransactOutcome(outcome, this.writeIdentity?.minted)
    this.from.respond(this.requestId, { transact })
  }

  fail(error: unknown): void {
    this.context.respondError(this.from, this.requestId, error, this.writeIdentity?.id)
  }
}
