/**
 * Deterministic per-node jitter for the checkpoint size. Replicas apply the same bytes, so they
 * would all flush and compact their engines at the same moment. A quorum hides one slow disk but
 * not three, so each node uses a slightly different interval.
 */

/** Multiples of the golden ratio keep consecutive node ids far apart. */
const GOLDEN = (Math.sqrt(5) - 1) / 2
const SPREAD = 0.4

/** Returns a value within 20% of `interval`, always the same for a given node. */
export function jitterByNode(interval: number, node: number): number {
  return Math.round(interval * (1 + SPREAD * (((node * GOLDEN) % 1) - 0.5)))
}
