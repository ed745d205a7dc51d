/**
 * Pairs recorded events into requests. A request starts with `invoke`, and completes with a known
 * outcome (`ok`, `fail`) or an unknown one (`info`).
 */
import { describeValue } from '../../src/base/describe-value.ts'
import { HistoryError, type Process } from './history.ts'

export const EVENT_TYPES = ['invoke', 'ok', 'fail', 'info'] as const
export type EventType = (typeof EVENT_TYPES)[number]

export interface HistoryEvent {
  /** `FILE:LINE`, for errors. */
  readonly at: string
  /** 1-based line number. */
  readonly line: number
  /** `undefined` in a sequential history, where each request completes before the next starts. */
  readonly process: Process | undefined
  readonly type: EventType
  readonly f: string
  readonly key?: unknown
  readonly value: unknown
  /** Other recorded fields: versions, conditions, reasons. */
  readonly extra: Readonly<Record<string, unknown>>
  readonly time: number
}

/** An invocation and its completion, if one was recorded. */
export interface Request {
  /** The line of the invocation, or the request's index if several requests share a line. */
  readonly id: number
  readonly process: Process
  readonly invoke: HistoryEvent
  readonly completion: HistoryEvent | undefined
}

/**
 * Matches each completion with the latest unfinished request of its process. With `isStrict`, a
 * process has one request in flight at a time and does nothing after an `info`; otherwise a request
 * that never completes has an unknown outcome.
 */
export function pairEvents(events: readonly HistoryEvent[], isStrict: boolean): readonly Request[] {
  const open = new Map<Process | undefined, number[]>()
  const requests: { invoke: HistoryEvent; completion: HistoryEvent | undefined }[] = []
  for (const event of events) {
    const inFlight = open.get(event.process) ?? []
    open.set(event.process, inFlight)
    if (event.type === 'invoke') {
      if (isStrict && inFlight.length > 0) {
        const before = requests[inFlight[0]!]!.invoke.at
        badEvent(
          event,
          `process ${event.process} starts a request while that of ${before} is in flight`,
        )
      }
      inFlight.push(requests.length)
      requests.push({ invoke: event, completion: undefined })
      continue
    }
    const number = inFlight.pop()
    if (number === undefined) badEvent(event, `process ${event.process} has no request in flight`)
    const request = requests[number]!
    if (event.f !== request.invoke.f) {
      badEvent(event, `a ${event.f} ends the ${request.invoke.f} of ${request.invoke.at}`)
    }
    if (event.time < request.invoke.time) {
      badEvent(
        event,
        `ends (at ${event.time}) before it starts (at ${request.invoke.time}, ${request.invoke.at})`,
      )
    }
    request.completion = event
  }
  // Line numbers make the most useful ids, provided that they are unique.
  const lines = new Set(requests.map(({ invoke }) => invoke.line))
  return requests.map((request, index) => {
    const id = lines.size === requests.length ? request.invoke.line : index + 1
    return { id, process: request.invoke.process ?? `of request ${id}`, ...request }
  })
}

export function badEvent(event: HistoryEvent, message: string): never {
  throw new HistoryError(`${event.at}: ${message}`)
}

/** The key of an event, as text. */
export function keyOf(event: HistoryEvent): string {
  const { key } = event
  if (typeof key === 'string' || typeof key === 'number') return String(key)
  return badEvent(
    event,
    `the key of a ${event.f} must be text or a number, not ${describeValue(key)}`,
  )
}
