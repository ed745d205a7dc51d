/** Polling, so that tests wait for conditions instead of fixed delays. */

const POLL_MS = 25

/**
 * Calls `poll` until its result is neither `undefined` nor `false`, and returns that result. An
 * exception counts as "not yet". After `timeoutMs`, fails with `what` and the last exception.
 */
export async function eventually<Result>(
  what: string,
  poll: () => Promise<Result | undefined | false> | Result | undefined | false,
  timeoutMs = 30_000,
  pollMs = POLL_MS,
): Promise<Result> {
  const deadline = performance.now() + timeoutMs
  let last = ''
  for (;;) {
    try {
      const result = await poll()
      if (result !== undefined && result !== false) return result
      last = ''
    } catch (error) {
      last = `; last: ${error instanceof Error ? error.message : String(error)}`
    }
    if (performance.now() > deadline) {
      throw new Error(`timed out after ${timeoutMs / 1000} s waiting until ${what}${last}`)
    }
    await new Promise((wake) => setTimeout(wake, pollMs))
  }
}
