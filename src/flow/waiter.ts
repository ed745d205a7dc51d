/** A request in a `WaitQueue`. */
import type { Refusal } from './limits.ts'

/** In monotonic time. */
export interface TimedCall {
  /** Default: when it begins to wait. */
  readonly startMs?: number
  readonly deadlineMs: number
}

export interface Waiter {
  /** It is refused after the limit's `waitShare` of this time. Absent = it has no deadline. */
  readonly call?: TimedCall
  /** Runs in the scope that added the waiter. Unless it is refused, it must take its room now. */
  done(refusal?: Refusal): void
}
