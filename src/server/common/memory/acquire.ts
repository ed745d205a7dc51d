/**
 * How a read or an encoded request waits for memory: for at most half of its time. Otherwise a
 * standing queue would start each one just before its deadline, and none would finish.
 */
import type { Clock, Scheduler } from '../../../base/clock.ts'
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import { currentScope, runInScope, type MemoryQueue } from '../../../base/request-scope.ts'

const NO_ROOM = 'a node has no memory for another read: retry with backoff, or read less at once'
/** Timers overflow at 2^31 milliseconds. */
const WAIT_MS_MAX = 2 ** 30

export type Refusal = RingKvError<{ readonly retryAfterMs: number }>

/**
 * Waits in the queue of a full pool. Calls `done` once, in the caller's scope: when it is the
 * call's turn, or with `OVERLOADED`. Returns a function that ends the wait without calling it.
 * @param call in monotonic time; `startMs` defaults to now
 */
export function acquire(
  queue: MemoryQueue,
  time: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly scheduler: Scheduler },
  call: { readonly startMs?: number; readonly deadlineMs: number },
  done: (refusal?: Refusal) => void,
): () => void {
  const scope = currentScope()
  const nowMs = time.clock.monotonicMs()
  const waitMs = Math.min(((call.startMs ?? nowMs) + call.deadlineMs) / 2 - nowMs, WAIT_MS_MAX)
  let isWaiting = true
  const cancel = (): void => {
    isWaiting = false
    timer.cancel()
    leave()
  }
  const end = (refusal?: Refusal): void => {
    if (!isWaiting) return
    cancel()
    runInScope(scope, () => done(refusal))
  }
  const refuse = (): void => end(rejectionError('OVERLOADED', NO_ROOM, { retryAfterMs: 250 }))
  const timer = time.scheduler.after(Math.max(0, waitMs), refuse)
  const leave = queue(end)
  return cancel
}
