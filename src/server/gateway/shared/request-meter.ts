/** Counts and times one client request, and collects its routes for the trace and the slow log. */
import type { Clock } from '../../../base/clock.ts'
import type { RequestTiming, Route } from '../../../base/request-timing.ts'
import type { Meters } from '../../../metrics/meters.ts'
import type { KindMeters } from '../../../metrics/request-meters.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { REQUESTS } from '../access/request-table.ts'
import { traceOf, type FinishedRequest } from './request-trace.ts'

export interface RequestObserver {
  readonly self: number
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly meters: Meters
  /** The duration from which a request is slow, in milliseconds. */
  readonly slowMs: number
  readonly onSlow: (finished: FinishedRequest, request: wire.Request, from: Requester) => void
}

export class RequestMeter implements RequestTiming {
  readonly isTraced: boolean
  readonly routes: Route[] = []
  readonly startMs: number
  /** The duration of a watch or a list wait is not a latency. */
  readonly isLongPoll: boolean
  private readonly observer: RequestObserver
  private readonly meters: KindMeters
  private code = 'OK'
  private durationMs = 0

  constructor(observer: RequestObserver, { body, trace }: wire.Request) {
    this.isTraced = trace
    this.startMs = observer.clock.monotonicMs()
    this.isLongPoll = body === 'watch' || body === 'listWait'
    this.observer = observer
    this.meters = observer.meters.requests.kinds[body ? REQUESTS[body].metric : 'unknown']
  }

  /** Counts the result, and adds the trace to the response if the client has asked for it. */
  record(code: string, response: wire.Response.$Properties): void {
    const { observer, meters } = this
    if (code !== 'OK') observer.meters.requests.countError(meters.kind, code)
    // A watch counts once, when it starts.
    else if (meters.kind !== 'watch') meters.succeeded++
    if (this.isLongPoll) return
    this.code = code
    this.durationMs = observer.clock.monotonicMs() - this.startMs
    meters.latency.observe(this.durationMs)
    // A caller without credentials learns nothing about the cluster.
    if (this.isTraced && code !== 'UNAUTHENTICATED') response.trace = traceOf(this.finished())
  }

  logIfSlow(request: wire.Request, from: Requester): void {
    // The SDK sends `begin` as a latency probe, which waits on purpose under load.
    if (this.durationMs < this.observer.slowMs || this.meters.kind === 'begin') return
    if (!this.isLongPoll) this.observer.onSlow(this.finished(), request, from)
  }

  private finished(): FinishedRequest {
    const { code, startMs, routes, observer, meters } = this
    const endMs = startMs + this.durationMs
    return { gateway: observer.self, kind: meters.kind, code, startMs, endMs, routes }
  }
}
