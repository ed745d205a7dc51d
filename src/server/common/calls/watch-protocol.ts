/**
 * The long-poll protocol between gateways and shard leaders for `changes` reads.
 *
 * A request acknowledges the previous response by its number. The leader continues from its
 * in-memory state only if that is the last number it sent to the watcher. The router may deliver a
 * request twice, late or to two leaders, and each copy may restart the watcher with different
 * results. A number must therefore identify exactly one response: it combines the leader's term
 * with a counter shared by all watchers of the shard.
 */

const NUMBERS_PER_TERM = 2 ** 33
/** Keeps response numbers below 2^53. */
const TERMS = 2 ** 19

/** The base for response numbers in `term`; the leader counts up from it. */
export function firstResponseNumber(term: number): number {
  return (1 + (term % TERMS)) * NUMBERS_PER_TERM
}

/** A request with this `maxBytes` removes its watcher. */
export const CANCEL_BYTES = 0

/** Maximum time for which a long poll stays open, in milliseconds. */
export const LONG_POLL_MS = 10_000
const PROGRESS_MS_MIN = 1_000

/**
 * Minimum interval between two responses that only advance the resolved timestamp. It grows with
 * the number of watchers, so that idle ones cost a node about 1,000 responses per second at most.
 */
export function progressIntervalMs(watchers: number): number {
  return Math.min(LONG_POLL_MS, Math.max(PROGRESS_MS_MIN, watchers))
}

/** A response that is not acknowledged in this many milliseconds stops counting in its pool. */
export const ACKNOWLEDGE_MS = 1_000

/** The longest progress interval of a watch, and its default, in milliseconds. */
export const PROGRESS_INTERVAL_MS_MAX = 30_000
