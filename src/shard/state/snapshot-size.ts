/** Estimates the size of a shard's snapshot from the counts that apply maintains. */
import { storedBytes, type Counts } from './usage.ts'

/** What the counts omit for each key, in bytes: row prefix, version metadata and key index row. */
const KEY_OVERHEAD_BYTES = 48

export function snapshotBytes(usage: Iterable<Counts>): number {
  let sum = 0
  for (const use of usage) {
    // After a split the counts are estimates, and may be negative.
    sum += Math.max(0, storedBytes(use) + use.keys * KEY_OVERHEAD_BYTES)
  }
  return Math.ceil(sum)
}
