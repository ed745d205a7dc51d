/**
 * The clock and scheduler of code that runs in an application's process. Its tests may replace the
 * global timers with fakes, which drop their pending callbacks when they are removed. Nodes keep
 * real time, so the SDK must too: it uses the functions that it found when it was loaded. That also
 * makes the clock cheaper to read, so nodes use it for requests.
 */
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import { scheduler } from 'node:timers/promises'
import { schedulerOf, systemClock, type Clock, type Scheduler, type Timers } from './clock.ts'
import { isFake } from './is-fake-timer.ts'

const { setTimeout, clearTimeout, setImmediate } = timers
const { nextTick } = process as { nextTick: (run: () => void) => void }

const NODE_TIMERS: Timers = {
  monotonicMs: performance.now.bind(performance),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  defer: (run) => void setImmediate(run),
}

/** For an SDK that is loaded under fakes. These are slower, but no library replaces them. */
const PROMISE_TIMERS: Timers = {
  monotonicMs: () => process.uptime() * 1000,
  after(delayMs, run) {
    const canceled = new AbortController()
    const { signal } = canceled
    const original = Object.getPrototypeOf(scheduler) as typeof scheduler
    const runUnlessCanceled = (): void => (signal.aborted ? undefined : run())
    original.wait.call(scheduler, delayMs, { signal }).then(runUnlessCanceled, () => undefined)
    return { cancel: () => canceled.abort() }
  },
  defer: (run) => void scheduler.yield().then(run),
}

const real = [setTimeout, setImmediate].some(isFake) ? PROMISE_TIMERS : NODE_TIMERS
const afterQueue = isFake(nextTick) ? real.defer : nextTick

export const realClock: Clock = { ...systemClock, monotonicMs: real.monotonicMs }
export const realScheduler: Scheduler = schedulerOf(real)

/** Runs once the pending promise continuations, and those that they cause, have run. */
export function afterMicrotasks(run: () => void): void {
  // A tick precedes the microtasks, unless one of them has scheduled it.
  void Promise.resolve().then(() => afterQueue(run))
}

/** The system's wall-clock time in milliseconds since the Unix epoch. */
export function wallMs(): number {
  return systemClock.wallMicros() / 1000
}
