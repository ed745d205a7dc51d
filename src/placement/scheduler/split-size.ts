/**
 * When a shard is large enough to split. Commands for one shard share log entries, so a node with
 * few shards serves the same load with less CPU time. The split size therefore grows with the
 * replicas per node, like the phases of YugabyteDB's automatic splitting: a small cluster spreads
 * its data early, and a large one has few, large shards.
 */
import { hasFeature } from '../../base/features.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { IMPLIED_SETTINGS } from '../../migrations/placement-settings.ts'
import type { Settings } from '../state/settings.ts'

export type SplitSettings = Pick<Settings, 'splitMinBytes' | 'splitMaxBytes' | 'loadSplitReplicas'>

/** The replicas per node from which the doublings are counted. */
const BASE_REPLICAS = 12
/** The split size doubles each time a node has gained this many more replicas. */
const REPLICAS_PER_DOUBLING = 4

/** The rule of the releases that cannot handle large shards. */
const FIXED_SIZE: SplitSettings = {
  splitMinBytes: IMPLIED_SETTINGS.splitMinBytes,
  splitMaxBytes: IMPLIED_SETTINGS.splitMinBytes,
  loadSplitReplicas: Infinity,
}

export function splitSettings(
  view: Pick<ClusterView, 'settings' | 'clusterVersion'>,
): SplitSettings {
  return hasFeature(view, 'largeShards') ? view.settings : FIXED_SIZE
}

/** The size in bytes above which a shard splits if its nodes have this many replicas. */
export function splitBytes(settings: SplitSettings, replicas: number): number {
  const doublings = Math.max(0, Math.floor((replicas - BASE_REPLICAS) / REPLICAS_PER_DOUBLING))
  return Math.min(settings.splitMinBytes * 2 ** doublings, settings.splitMaxBytes)
}
