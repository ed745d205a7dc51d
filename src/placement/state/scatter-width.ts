/** Whether the setting `scatterWidth` constrains a cluster. */
import type { ClusterView } from '../map/cluster-view.ts'

/**
 * The scatter width that placement aims for. It is 0 if there is no bound, or if every layout of
 * this many nodes satisfies it.
 */
export function scatterBound(
  { settings }: Pick<ClusterView, 'settings'>,
  nodes: number,
  replicas: number,
): number {
  const { scatterWidth } = settings
  return replicas > 1 && nodes - 1 > scatterWidth ? scatterWidth : 0
}
