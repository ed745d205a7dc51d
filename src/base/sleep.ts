/** Promises for the callbacks of a scheduler. */
import type { Scheduler } from './clock.ts'

export function sleep(scheduler: Pick<Scheduler, 'after'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => void scheduler.after(delayMs, resolve))
}

/** Lets the event loop serve requests before the caller continues. */
export function nextTurn(scheduler: Pick<Scheduler, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => scheduler.endOfTurn(resolve))
}
