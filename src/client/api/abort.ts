/**
 * Shares one listener per AbortSignal among all calls that use the signal. Node.js warns of a leak
 * beyond ten listeners, and adding a listener takes time proportional to their number.
 */
import { tagOf } from '../wire/documents.ts'

interface Subscription {
  readonly callbacks: Set<() => void>
  readonly listener: () => void
}

const subscriptions = new WeakMap<AbortSignal, Subscription>()

/**
 * Runs `callback` when `signal` is aborted, unless it is aborted already. Returns a function that
 * unsubscribes. The listener is removed with the last callback.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const { callbacks, listener } = subscriptions.get(signal) ?? subscribe(signal)
  callbacks.add(callback)
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return
    subscriptions.delete(signal)
    signal.removeEventListener('abort', listener)
  }
}

/** The reason of an aborted signal, as an error. */
export function reasonOf(signal: AbortSignal): Error {
  const reason: unknown = signal.reason
  // In a test runner's sandbox, Node.js creates the default reasons with another `Error`.
  const isError =
    reason instanceof Error || Error.isError(reason) || tagOf(reason) === 'DOMException'
  return isError ? (reason as Error) : new Error(String(reason))
}

function subscribe(signal: AbortSignal): Subscription {
  const callbacks = new Set<() => void>()
  const listener = (): void => {
    for (const callback of callbacks) callback()
  }
  const subscription = { callbacks, listener }
  subscriptions.set(signal, subscription)
  signal.addEventListener('abort', listener, { once: true })
  return subscription
}
