/** The client side of a transaction: its deadline and the channel for its single response. */
import {
  encodeTransactOutcome,
  returnedResults,
  type TransactOutcome,
} from '../../../net/wire/transaction-codec.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { RESPONSE_BYTES_MAX } from '../../../net/wire/response-size.ts'
import { resultsBytes } from '../../calls/row-bytes.ts'
import type { GatewayContext, WriteIdentity } from '../shared/context.ts'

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

  /** Whether the results are within the response size limit. Lists are cut only if that matters. */
  fits(outcome: TransactOutcome): boolean {
    return (
      resultsBytes(outcome.results) <= RESPONSE_BYTES_MAX ||
      resultsBytes(returnedResults(outcome, this.request.transact)) <= RESPONSE_BYTES_MAX
    )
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
