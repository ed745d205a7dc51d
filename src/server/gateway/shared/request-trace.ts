/**
 * Builds the trace of a finished request from its routes: a tree of spans for the client, which
 * needs no collector. Clocks of different nodes are never compared. Another node reports only
 * durations, and its span is placed in the middle of the round trip.
 */
import {
  RECORDED_MAX,
  replicaTimes,
  STAGES,
  type Attempt,
  type ReplicaTimes,
  type Route,
} from '../../../base/request-timing.ts'
import type { wire } from '../../../net/wire/protobuf.ts'

type Span = wire.Span.$Properties

/** Times are monotonic milliseconds of the gateway. */
export interface FinishedRequest {
  readonly gateway: number
  readonly kind: string
  /** `OK`, or the error code. */
  readonly code: string
  readonly startMs: number
  readonly endMs: number
  readonly routes: readonly Route[]
}

export function traceOf(request: FinishedRequest): Span {
  const { gateway, code, startMs, endMs, routes } = request
  const notes = [
    ...(code === 'OK' ? [] : [code]),
    ...(routes.length < RECORDED_MAX ? [] : [`only the first ${RECORDED_MAX} steps are shown`]),
  ]
  return {
    name: 'gateway',
    node: gateway,
    startMs: 0,
    durationMs: endMs - startMs,
    note: notes.join('; '),
    children: routes.map((route) => routeSpan(request, route)),
  }
}

/** When the attempt ended or, without a response, when the router stopped waiting for it. */
export function attemptEndMs(request: FinishedRequest, route: Route, position: number): number {
  const { attempts } = route
  return (
    attempts[position]!.endMs ?? attempts[position + 1]?.startMs ?? route.endMs ?? request.endMs
  )
}

/** The attempt's time on the replica; undefined if another node has not reported it. */
export function timesOf(attempt: Attempt, endMs: number): ReplicaTimes | undefined {
  const { marks, remote, startMs } = attempt
  return marks === undefined ? remote : replicaTimes(marks, startMs, endMs)
}

function routeSpan(request: FinishedRequest, route: Route): Span {
  const { kind, startMs, endMs, attempts } = route
  const span = {
    name: kind,
    shard: attempts.at(-1)?.shard ?? 0,
    startMs: startMs - request.startMs,
  }
  // The client does not wait for the second phase of a commit.
  if (endMs === undefined && (kind === 'commit' || kind === 'abort'))
    return { ...span, durationMs: request.endMs - startMs, note: 'continues after the response' }
  return {
    ...span,
    durationMs: (endMs ?? request.endMs) - startMs,
    note: attempts.length === 0 ? 'no leader was reachable' : '',
    children: attempts.map((_, position) => attemptSpan(request, route, position)),
  }
}

function attemptSpan(request: FinishedRequest, route: Route, position: number): Span {
  const attempt = route.attempts[position]!
  const { node, marks } = attempt
  const endMs = attemptEndMs(request, route, position)
  const startMs = attempt.startMs - request.startMs
  const durationMs = endMs - attempt.startMs
  const times = timesOf(attempt, endMs)
  const note = noteOf(attempt)
  if (marks !== undefined) return { ...replicaSpan(node, startMs, times!), note }
  const forward = { name: 'forward', node, startMs, durationMs }
  if (times === undefined)
    return { ...forward, note: note || 'the node does not report its stages' }
  const oneWayMs = Math.max(0, durationMs - times.totalMs) / 2
  return { ...forward, note, children: [replicaSpan(node, startMs + oneWayMs, times)] }
}

function noteOf({ endMs, marks, remote, rejection }: Attempt): string {
  if (endMs === undefined) return 'no response'
  // The transport reports this code on behalf of a node that it cannot reach.
  const isOfTransport = rejection === 'NO_QUORUM' && marks === undefined && remote === undefined
  return isOfTransport ? 'the node was unreachable' : (rejection ?? '')
}

/** A stage that was entered several times appears once, with the sum. */
function replicaSpan(node: number, startMs: number, { totalMs, stageMs }: ReplicaTimes): Span {
  const children: Span[] = []
  const stagesMs = stageMs.reduce((sum, ms) => sum + ms, 0)
  let atMs = startMs + Math.max(0, totalMs - stagesMs)
  for (const [position, name] of STAGES.entries()) {
    const durationMs = stageMs[position] ?? 0
    if (durationMs > 0) children.push({ name, startMs: atMs, durationMs })
    atMs += durationMs
  }
  return { name: 'replica', node, startMs, durationMs: totalMs, children }
}
