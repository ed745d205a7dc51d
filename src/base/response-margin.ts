/**
 * Deadline propagation margin. A caller stops listening at its deadline, so a node responds
 * slightly earlier: what it knows by then (an error code, the operation id to resolve) must arrive
 * before the caller's own "deadline exceeded". Every node on the request path subtracts a margin
 * from the time that it was given, so the last node's response still reaches the first in time.
 */
const SHARE = 0.05
const MIN_MS = 20
const MAX_MS = 250

/**
 * How long before a deadline that is `leftMs` away the response is sent: 5% of the remaining time,
 * clamped to 20 to 250 ms. The margin never exceeds half of the remaining time, which leaves the
 * other half for the work.
 */
export function responseMarginMs(leftMs: number): number {
  const margin = Math.min(MAX_MS, Math.max(MIN_MS, leftMs * SHARE))
  return Math.min(margin, Math.max(0, leftMs) / 2)
}
