/**
 * Assertions check this program's invariants: a failure is a bug, never bad input or a bad disk.
 * They stay enabled in production, because a store that continues from an impossible state loses
 * data silently.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError'
}

/**
 * Throws if `condition` is false. Include the relevant values in `message`. On a hot path, pass a
 * function so that the text is built only on failure.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) {
    throw new AssertionError(typeof message === 'string' ? message : message())
  }
}

/**
 * The `default` of an exhaustive `switch`: a missing case is a compile error, and an unknown value
 * throws at run time.
 */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`)
}
