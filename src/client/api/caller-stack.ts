/**
 * Gives the errors of calls the stack of their caller. A response arrives in a callback, whose
 * stack does not show the program, and capturing one at every call would slow down those that
 * succeed. V8 can instead list the async functions that wait for the promise that is being settled.
 */
import { RingKvError } from '../../base/errors.ts'

/** The SDK's own frames come first, and must not use up the limit. */
const SDK_FRAMES = 10

/** Replaces the stack of an SDK error with the functions that await the current async function. */
export function withCallerStack<Thrown>(error: Thrown): Thrown {
  const { stackTraceLimit } = Error
  if (!(error instanceof RingKvError && stackTraceLimit > 0)) return error
  Error.stackTraceLimit = stackTraceLimit + SDK_FRAMES
  Error.captureStackTrace(error, withCallerStack)
  Error.stackTraceLimit = stackTraceLimit
  return error
}

/** Resolve a promise with the result, to reject it with an error that names those who await it. */
export async function failedCall(error: unknown): Promise<never> {
  // The other promise subscribes to this one in a microtask, which must run first.
  await Promise.resolve().then()
  throw withCallerStack(error)
}
