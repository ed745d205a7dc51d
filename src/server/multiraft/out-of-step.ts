/**
 * Replicas apply the same bytes, so they would flush and compact their engines at the same moment.
 * A majority hides one slow disk, but not three. So each node has an interval of its own.
 */

/** Multiples of the golden ratio leave no two neighbours close to each other. */
const GOLDEN = (Math.sqrt(5) - 1) / 2
const SPREAD = 0.4

/** Within a fifth of `interval`, and always the same for one node. */
export function outOfStep(interval: number, node: number): number {
  return Math.round(interval * (1 + SPREAD * (((node * GOLDEN) % 1) - 0.5)))
}
