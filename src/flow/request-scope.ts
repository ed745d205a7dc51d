/**
 * Confines an exception to the request that caused it, so that a bug in one request does not stop
 * the node.
 *
 * The network layer starts each request in a scope. Code that continues the request later, from a
 * timer, a promise or a response, saves `currentScope()` and resumes with `runInScope`. The scope
 * is passed on explicitly, unlike with AsyncLocalStorage: a request also schedules shared work,
 * such as a Raft turn, and a failure there must still end the process.
 *
 * The gateway does not read the current scope. It gets the scope as an argument, and enters it
 * whenever it calls the router or waits in a queue.
 */
import type { Scheduler } from '../base/clock.ts'
import { FatalError } from '../base/errors.ts'
import type { OperationId } from '../base/ids.ts'
import type { RequestTiming } from '../base/request-timing.ts'
import type { Waiter } from './waiter.ts'

/** Charges the rows that a client request reads to its ticket. All sizes are in bytes. */
export interface ReadAccount {
  /** Whether nobody waits for the response, and nothing has been written. */
  readonly isAbandoned: boolean
  /** Returns false, and charges nothing, if the rows do not fit and `mayWait` is set. */
  takeRows(bytes: number, mayWait: boolean): boolean
  /** For rows that did not fit. They are charged when the waiter starts. */
  waitForRows(bytes: number, waiter: Waiter): void
  /** The request now has `bytes` of rows, and is charged at least `expected`. */
  keepRows(bytes: number, expected: number): void
}

export interface RequestScope {
  /** On a gateway: the bytes of the encoded request. */
  readonly size?: number | undefined
  /** Identifies the client's connection, if the request came from one. */
  readonly peer?: string
  readonly account?: ReadAccount | undefined
  /** For a forwarded request: whether its stream has room for the reply. If not, it waits. */
  admitsReply?(bytes: number, waiter: Waiter): boolean
  /** Where the router records the request's routes; set on its gateway. */
  readonly timing?: RequestTiming
  /**
   * On a gateway: the version of the cluster map by which the request's names were translated. The
   * router checks the request's reads against it, however late they start.
   */
  readonly mapVersion?: number | undefined
  /** A command of this request was handed to the router, so it may reach a log. */
  commandSent(id: OperationId | undefined): void
  /** Logs the exception, and responds with an error unless the request has its response. */
  failed(error: unknown): void
}

let current: RequestScope | undefined

/** The scope of the running code; undefined = it serves no request. */
export function currentScope(): RequestScope | undefined {
  return current
}

/**
 * Runs `run` and reports an exception to `scope`. Without a scope the exception is rethrown, as is
 * every `FatalError`.
 */
export function runInScope(scope: RequestScope | undefined, run: () => void): void {
  const outer = current
  current = scope
  try {
    run()
  } catch (error) {
    if (scope === undefined || error instanceof FatalError) throw error
    scope.failed(error)
  } finally {
    current = outer
  }
}

/** Like `runInScope`, but the caller gets the exception. */
export function callInScope(scope: RequestScope | undefined, run: () => void): void {
  const outer = current
  current = scope
  try {
    run()
  } finally {
    current = outer
  }
}

/** Returns a callback that runs `run` in the scope that is current now. */
export function bindToScope(run: () => void): () => void {
  const scope = current
  return () => runInScope(scope, run)
}

/** A scheduler whose one-shot timers continue the request that sets them. */
export function scopedScheduler(scheduler: Scheduler): Scheduler {
  return {
    after: (delayMs, run) => scheduler.after(delayMs, bindToScope(run)),
    every: (intervalMs, run) => scheduler.every(intervalMs, run),
    endOfTurn: (run) => scheduler.endOfTurn(run),
    afterTurn: (run) => scheduler.afterTurn(run),
  }
}
