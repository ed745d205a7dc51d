/** Polling, so that tests wait for conditions instead of fixed delays. */

const POLL_MS = 25
/** Starting a program takes so much CPU time that a tight loop of them would fill a core. */
const PROGRAM_POLL_MS = 1000

let programStarts = 0

/** Makes a poll that is in progress pause for longer before it is repeated. */
export function countProgramStart(): void {
  programStarts++
}

/**
 * Calls `poll` until its result is neither `undefined` nor `false`, and returns that result. An
 * exception counts as "not yet". After `timeoutMs`, fails with `what` and the last exception.
 * @param pollMs the pause between calls; by default, it is longer if the call started a program
 */
export async function eventually<Result>(
  what: string,
  poll: () => Promise<Result | undefined | false> | Result | undefined | false,
  timeoutMs = 30_000,
  pollMs?: number,
): Promise<Result> {
  const deadline = performance.now() + timeoutMs
  let last = ''
  for (;;) {
    const startsBefore = programStarts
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
    const pauseMs = pollMs ?? (programStarts > startsBefore ? PROGRAM_POLL_MS : POLL_MS)
    await new Promise((wake) => setTimeout(wake, pauseMs))
  }
}
