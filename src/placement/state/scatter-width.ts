/** Whether the setting `scatterWidth` constrains a cluster. */
import { FEATURES } from '../../base/features.ts'
import type { ClusterView } from '../map/cluster-view.ts'

/**
 * The scatter width that placement aims for. It is 0 if there is no bound, or if every layout of
 * this many nodes satisfies it.
 */
export function scatterBound(
  { settings, clusterVersion }: Pick<ClusterView, 'settings' | 'clusterVersion'>,
  nodes: number,
  replicas: number,
): number {
  const { scatterWidth } = settings
  const applies = clusterVersion.number >= FEATURES.copysets.since && replicas > 1
  return applies && nodes - 1 > scatterWidth ? scatterWidth : 0
}
