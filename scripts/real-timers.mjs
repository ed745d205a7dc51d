// Replaces the global timers inside the SDK's bundle. grpc-js looks them up at each use, and would
// stall under the fake timers of an application's tests.
import timers from 'node:timers'
import { isFake } from '../src/base/is-fake-timer.ts'

/** A fake that was there at load time must not outlive its removal. */
const real = (name) => (isFake(timers[name]) ? (...args) => timers[name](...args) : timers[name])

export const setTimeout = real('setTimeout')
export const clearTimeout = real('clearTimeout')
export const setInterval = real('setInterval')
export const clearInterval = real('clearInterval')
export const setImmediate = real('setImmediate')
export const clearImmediate = real('clearImmediate')
export const queueMicrotask = (run) => void Promise.resolve().then(run)

function nextTick(run, ...args) {
  const { nextTick: current } = process
  if (isFake(current)) queueMicrotask(() => run(...args))
  else current(run, ...args)
}
export { nextTick as 'process.nextTick' }
