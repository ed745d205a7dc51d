/** Records each request that a client sends, with the trace that the node returns for it. */
import type { wire } from '../../net/wire/protobuf.ts'
import type { Attempt } from './call.ts'
import type { WireRequest, WireResponse } from './session.ts'

/** One send of a request. Times are monotonic milliseconds of the client. */
export interface Exchange {
  readonly address: string
  readonly sentMs: number
  /** Undefined without a response. */
  respondedMs?: number
  /** The error code of the response; empty if it succeeded. */
  error?: string
  /** Undefined if the node has rejected the request on arrival. */
  trace?: wire.Span.$Properties | undefined
}

export class Tracer {
  readonly exchanges: Exchange[] = []
  private readonly open = new Map<Attempt, Exchange>()

  /** Call before the request is encoded. */
  sending(request: WireRequest, attempt: Attempt, address: string, nowMs: number): void {
    const exchange = { address, sentMs: nowMs }
    request.trace = true
    this.exchanges.push(exchange)
    this.open.set(attempt, exchange)
  }

  responded(attempt: Attempt, { error, trace }: WireResponse, nowMs: number): void {
    const exchange = this.open.get(attempt)
    if (exchange === undefined) return
    this.open.delete(attempt)
    exchange.respondedMs = nowMs
    exchange.error = error?.name ?? ''
    exchange.trace = trace ?? undefined
  }
}
