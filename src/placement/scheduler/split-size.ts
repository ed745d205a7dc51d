/**
 * When a shard is large enough to split. Commands for one shard share log entries, so a node with
 * few shards serves the same load with less CPU time. The split size therefore grows with the
 * replicas per node, like the phases of YugabyteDB's automatic splitting: a small cluster spreads
 * its data early, and a large one has few, large shards.
 */
import type { Settings } from '../state/settings.ts'

/** The replicas per node from which the doublings are counted. */
const BASE_REPLICAS = 12
/** The split size doubles each time a node has gained this many more replicas. */
const REPLICAS_PER_DOUBLING = 4

/** The size in bytes above which a shard splits if its nodes have this many replicas. */
export function splitBytes(settings: Settings, replicas: number): number {
  const doublings = Math.max(0, Math.floor((replicas - BASE_REPLICAS) / REPLICAS_PER_DOUBLING))
  return Math.min(settings.splitMinBytes * 2 ** doublings, settings.splitMaxBytes)
}
