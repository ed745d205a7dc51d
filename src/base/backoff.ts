/**
 * Exponential backoff with "equal jitter" (half of the delay is fixed, half is random), so that
 * clients that failed together do not retry together.
 */
import type { Random } from './random.ts'

/**
 * Milliseconds to wait before retry `attempt` (1 = the first retry). The delay doubles from
 * `baseMs` up to `maxMs`.
 */
export function backoffMs(attempt: number, baseMs: number, maxMs: number, random: Random): number {
  const full = Math.min(maxMs, baseMs * 2 ** Math.min(attempt - 1, 30))
  return full / 2 + random.float() * (full / 2)
}
