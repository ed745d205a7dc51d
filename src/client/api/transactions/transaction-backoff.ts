/**
 * Backoff for a transaction that lost to a concurrent one. It can only win after the other has
 * finished, which takes about as long as the lost attempt did: both are one consensus round under
 * the same load. An earlier retry would lose again and cost a whole transaction; under high
 * contention such retries would be most of the cluster's work.
 */
import { backoffMs } from '../../../base/backoff.ts'
import type { Random } from '../../../base/random.ts'

const BASE_MIN_MS = 2
/**
 * Cap on the base delay, in milliseconds. A longer attempt was waiting for something else, such as
 * an election or a lost response.
 */
const BASE_MAX_MS = 100
const PAUSE_MAX_MS = 500

/** Milliseconds to wait after attempt `attempt` (from 1), which took `tookMs`. */
export function pauseAfterLossMs(attempt: number, tookMs: number, random: Random): number {
  const baseMs = Math.min(Math.max(tookMs, BASE_MIN_MS), BASE_MAX_MS)
  return backoffMs(attempt, baseMs, PAUSE_MAX_MS, random)
}
