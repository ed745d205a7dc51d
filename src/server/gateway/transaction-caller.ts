/** The client side of a transaction: its deadline and the channel for its single response. */
import { encodeTransactOutcome, type TransactOutcome } from '../../net/wire/transaction-codec.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { GatewayContext, Identified } from './context.ts'

export class TransactionCaller {
  readonly deadlineMs: number
  private readonly context: GatewayContext
  private readonly from: Requester
  private readonly requestId: number
  private readonly identified: Identified | undefined

  /**
   * @param writeIdentity undefined for a read-only request, which is idempotent and needs no operation
   *   id
   */
  constructor(
    context: GatewayContext,
    from: Requester,
    request: wire.Request,
    identified?: Identified,
  ) {
    this.context = context
    this.from = from
    this.requestId = request.id
    this.identified = identified
    this.deadlineMs = context.deadlineOf(request)
  }

  succeed(outcome: TransactOutcome): void {
    const transact = encodeTransactOutcome(outcome, this.identified?.minted)
    this.from.respond(this.requestId, { transact })
  }

  fail(error: unknown): void {
    this.context.respondError(this.from, this.requestId, error, this.identified?.id)
  }
}
