/**
 * What gateways and leaders agree on about `changes` reads, beyond their encoding.
 *
 * A request acknowledges the previous response by its number, and the leader continues from its own
 * state only if that number is the last one it gave to the watcher. The router may deliver a
 * request twice, late or to two leaders, and each copy may restart the watcher with different
 * results. So a number must identify one response: it combines the leader's term with a counter
 * that all watchers of the shard share. Leaders of earlier releases count from 1 after every
 * restart of a watcher; see `WatchLane` for how a gateway deals with them.
 */

const NUMBERS_PER_TERM = 2 ** 33
/** Keeps response numbers below 2^53. */
const TERMS = 2 ** 19

/** The response numbers of a leader in this term follow this one. */
export function firstResponseNumber(term: number): number {
  return (1 + (term % TERMS)) * NUMBERS_PER_TERM
}

/** Whether the leader that gave this number never reuses one, and understands `CANCEL_BYTES`. */
export function isUniqueResponseNumber(number: number): boolean {
  return number >= NUMBERS_PER_TERM
}

/** A request with this `maxBytes` removes its watcher. */
export const CANCEL_BYTES = 0

/** A request is answered after this time at the latest, in milliseconds. */
export const LONG_POLL_MS = 10_000
const PROGRESS_MS_MIN = 1_000

/**
 * Minimum interval between two responses that only advance the resolved timestamp. It grows with
 * the number of watchers, so that idle ones cost a node about 1,000 responses per second at most.
 */
export function progressIntervalMs(watchers: number): number {
  return Math.min(LONG_POLL_MS, Math.max(PROGRESS_MS_MIN, watchers))
}
