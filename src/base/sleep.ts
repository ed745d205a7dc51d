/** Promises for the callbacks of a scheduler. */
import type { Scheduler } from './clock.ts'

export function sleep(scheduler: Pick<Scheduler, 'after'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => void scheduler.after(delayMs, resolve))
}

/** Lets the event loop serve requests before the caller continues. */
export function nextTurn(scheduler: Pick<Scheduler, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => scheduler.endOfTurn(resolve))
}

/** Settles like `work`, or resolves to undefined after `delayMs`. The work then goes on. */
export function inTime<Result>(
  scheduler: Pick<Scheduler, 'after'>,
  delayMs: number,
  work: Promise<Result>,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const timer = scheduler.after(delayMs, () => resolve(undefined))
    work.finally(() => timer.cancel()).then(resolve, reject)
  })
}
