/**
 * One client request from its arrival at the gateway to its response. It stands in for the sender,
 * and so sees the result; and it is the request's scope, in which the router records its routes.
 */
import type { Clock } from '../../base/clock.ts'
import type { OperationId } from '../../base/ids.ts'
import { currentScope, type RequestScope } from '../../flow/request-scope.ts'
import type { RequestTiming } from '../../base/request-timing.ts'
import type { Meters } from '../../metrics/meters.ts'
import type { KindMeters } from '../../metrics/request-meters.ts'
import type { Identity } from '../../net/grpc/caller.ts'
import type { Requester } from '../../net/session/request-handler.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { traceOf, type FinishedRequest } from './request-trace.ts'
import { REQUESTS } from './access/request-table.ts'

export interface RequestObserver {
  readonly self: number
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly meters: Meters
  /** The duration from which a request is slow, in milliseconds. */
  readonly slowMs: number
  readonly onSlow: (finished: FinishedRequest, request: wire.Request, from: Requester) => void
}

export class MeteredRequest implements Requester, RequestScope {
  readonly client: string
  readonly actor: string
  readonly timing: RequestTiming
  mapVersion: number | undefined = undefined
  private readonly observer: RequestObserver
  private readonly from: Requester
  private readonly request: wire.Request
  private readonly meters: KindMeters
  private readonly startMs: number
  /** The scope of the network layer, which handles exceptions. */
  private readonly outer = currentScope()
  readonly account = this.outer?.account
  readonly size = this.outer?.size
  private isCounted = false

  constructor(observer: RequestObserver, from: Requester, request: wire.Request) {
    this.client = from.client
    this.actor = from.actor
    this.timing = { isTraced: request.trace, routes: [] }
    this.observer = observer
    this.from = from
    this.request = request
    const metric = request.body ? REQUESTS[request.body].metric : 'unknown'
    this.meters = observer.meters.requests.kinds[metric]
    this.startMs = observer.clock.monotonicMs()
  }

  get peer(): string {
    return this.from.peer
  }

  get identity(): Identity | undefined {
    return this.from.identity
  }

  get connected(): boolean {
    return this.from.connected
  }

  respond(id: number, response: wire.Response.$Properties): void {
    const code = response.error?.name ?? 'OK'
    const endMs = this.count(code)
    // A caller without credentials learns nothing about the cluster.
    if (this.timing.isTraced && code !== 'UNAUTHENTICATED')
      response.trace = traceOf(this.finished(code, endMs))
    this.from.respond(id, response)
    // The SDK sends `begin` as a latency probe, which waits on purpose under load.
    if (endMs - this.startMs >= this.observer.slowMs && this.meters.kind !== 'begin')
      this.observer.onSlow(this.finished(code, endMs), this.request, this.from)
  }

  commandSent(id: OperationId | undefined): void {
    // Later reads look for the command's effects, whatever its keyspace is called by then.
    this.mapVersion = undefined
    this.outer?.commandSent(id)
  }

  onFailure(cleanUp: () => void): void {
    this.outer?.onFailure?.(cleanUp)
  }

  failed(error: unknown): void {
    this.count('INTERNAL')
    if (this.outer === undefined) throw error
    this.outer.failed(error)
  }

  /** Counts the request unless it has a result already, and returns the time. */
  private count(code: string): number {
    const { observer, meters } = this
    const endMs = observer.clock.monotonicMs()
    if (this.isCounted) return endMs
    this.isCounted = true
    if (code === 'OK') meters.succeeded++
    else observer.meters.requests.countError(meters.kind, code)
    meters.latency.observe(endMs - this.startMs)
    return endMs
  }

  private finished(code: string, endMs: number): FinishedRequest {
    const { startMs, timing, meters, observer } = this
    return {
      gateway: observer.self,
      kind: meters.kind,
      code,
      startMs,
      endMs,
      routes: timing.routes,
    }
  }
}
