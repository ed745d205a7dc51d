/**
 * Observes async functions that nobody awaits. The SDK never gets their promises, but it can resume
 * such a function in a task of its own: whatever settles in that task is a consequence.
 */
import v8 from 'node:v8'
import type { Scheduler } from '../../../base/clock.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'

/** The promises whose unhandled rejection has an observer, and that observer's list. */
const observed = new WeakMap<Promise<unknown>, unknown[]>()
let observers = 0

/**
 * Runs `resume` in a later task, and reports the rejections that it causes and that nothing
 * handles. Only the runtime knows which those are, and tells it at the end of that task.
 */
export function findUnhandledRejections(
  scheduler: Scheduler,
  resume: () => void,
  done: (reasons: readonly unknown[]) => void,
): void {
  const reasons: unknown[] = []
  runAlone(scheduler, resume, (settled) => {
    for (const promise of settled) observed.set(promise, reasons)
    observers++
    process.off('unhandledRejection', onUnhandled).on('unhandledRejection', onUnhandled)
    scheduler.after(0, () => {
      if (--observers === 0) process.off('unhandledRejection', onUnhandled)
      done(reasons)
    })
  })
}

/**
 * Runs `resume` in a later task, and marks the rejections that it causes as handled. They would end
 * the process with an error that the transaction has reported or retried.
 */
export function withoutUnhandledRejections(scheduler: Scheduler, resume: () => void): void {
  runAlone(scheduler, resume, (settled) => settled.forEach(markHandled))
}

export function markHandled(promise: Promise<unknown>): void {
  void Promise.prototype.then.call(promise, undefined, () => undefined)
}

/** Keeps the stack of the error. */
export function rethrown(error: unknown): Promise<never> {
  return new Promise(() => {
    throw error
  })
}

function runAlone(
  scheduler: Scheduler,
  run: () => void,
  done: (settled: readonly Promise<unknown>[]) => void,
): void {
  scheduler.after(0, () => {
    const settled: Promise<unknown>[] = []
    let stop: (() => void) | undefined
    try {
      stop = v8.promiseHooks.onSettled((promise) => settled.push(promise)) as () => void
    } catch {
      // Bun and Deno lack the hooks.
    }
    run()
    afterMicrotasks(() => {
      stop?.()
      done(settled)
    })
  })
}

function onUnhandled(reason: unknown, promise: Promise<unknown>): void {
  const reasons = observed.get(promise)
  if (reasons !== undefined) reasons.push(reason)
  else if (process.listenerCount('unhandledRejection') === 1) {
    // A listener turns off the default handling, which the program's other rejections must get.
    afterMicrotasks(() => {
      process.off('unhandledRejection', onUnhandled)
      void rethrown(reason)
    })
  }
}
