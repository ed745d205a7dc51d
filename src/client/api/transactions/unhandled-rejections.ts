/**
 * Keeps an error that a transaction has reported or retried from also ending the process, by way of
 * an async function that awaited the failed call and that nobody awaits. Only promises that are
 * rejected with that very error are touched. Any other rejection is the program's.
 */
import { inspect } from 'node:util'
import v8 from 'node:v8'
import type { Scheduler } from '../../../base/clock.ts'
import { afterMicrotasks } from '../../../base/real-time.ts'

/** Runs `reject` in a later task, and marks the promises that `errors` reach in it as handled. */
export function withoutUnhandledRejections(
  scheduler: Scheduler,
  errors: readonly unknown[],
  reject: () => void,
): void {
  scheduler.after(0, () => {
    const settled: Promise<unknown>[] = []
    let stop: (() => void) | undefined
    try {
      stop = v8.promiseHooks.onSettled((promise) => settled.push(promise)) as () => void
    } catch {
      // Bun and Deno lack the hooks.
    }
    reject()
    afterMicrotasks(() => {
      stop?.()
      settledWith(errors, settled).forEach(markHandled)
    })
  })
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

/** A handler would mark a promise as handled. Only `inspect` sees its result without one. */
function settledWith(
  errors: readonly unknown[],
  promises: readonly Promise<unknown>[],
): Promise<unknown>[] {
  let visits = 0
  const probe = { configurable: true, value: () => String(visits++) }
  const probed = errors.filter(
    (error): error is object =>
      error === Object(error) &&
      !Object.hasOwn(error as object, inspect.custom) &&
      Reflect.defineProperty(error as object, inspect.custom, probe),
  )
  const found = promises.filter((promise) => {
    const before = visits
    try {
      inspect(promise, { depth: 0, customInspect: true, showProxy: false })
    } catch {
      // Another result has an inspector that throws.
    }
    return visits > before
  })
  for (const error of probed) Reflect.deleteProperty(error, inspect.custom)
  return found
}
