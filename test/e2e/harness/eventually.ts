/** Polling, so that tests wait for conditions instead of fixed delays. */

const POLL_MS = 25

/**
 * Calls `poll` until its result is neither `undefined` nor `false`, and returns that result. An
 * exception counts as "not yet". After `timeoutMs`, fails with `what` and the last exception.
 */
export async function eventually<Answer>(
  what: string,
  ask: () => Promise<Answer | undefined | false> | Answer | undefined | false,
  timeoutMs = 30_000,
): Promise<Answer> {
  const giveUpAt = performance.now() + timeoutMs
  let last = ''
  for (;;) {
    try {
      const answer = await ask()
      if (answer !== undefined && answer !== false) return answer
      last = ''
    } catch (error) {
      last = `; last: ${error instanceof Error ? error.message : String(error)}`
    }
    if (performance.now() > giveUpAt) {
      throw new Error(`timed out after ${timeoutMs / 1000} s waiting until ${what}${last}`)
    }
    await new Promise((wake) => setTimeout(wake, POLL_MS))
  }
}
