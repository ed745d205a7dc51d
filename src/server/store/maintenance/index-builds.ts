/** How far this node has built the indexes of collections, for status and metrics. */
import { PLACEMENT_SHARD, type NodeId } from '../../../base/ids.ts'
import type { NodeMeasures } from '../../../metrics/measures.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { IndexDefinition } from '../indexes/field-index.ts'
import type { IndexWorker } from './index-worker.ts'

export interface DefinedIndex {
  readonly id: number
  /** `KEYSPACE/COLLECTION/INDEX`. */
  readonly name: string
  readonly definition: IndexDefinition
}

interface IndexBuild extends DefinedIndex {
  readonly progress: number
}

/** The indexes of the visible keyspaces. */
export function definedIndexes(view: ClusterView): DefinedIndex[] {
  return view.keyspaces().flatMap(({ id: keyspace, name: keyspaceName, collections = [] }) =>
    collections.flatMap(({ name: collection, prefix, indexes }) =>
      indexes.map(({ id, name, fields, types }) => ({
        id,
        name: `${keyspaceName}/${collection}/${name}`,
        definition: { keyspace, prefix, fields, types },
      })),
    ),
  )
}

/** One for each index in a visible keyspace, finished or not. */
export function indexBuilds(view: ClusterView, worker: IndexWorker): IndexBuild[] {
  return definedIndexes(view).map((it) => ({ ...it, progress: worker.progressOf(it.definition) }))
}

/** One notice, since a restore can start a thousand builds, and a problem if they are paused. */
export function buildNotices(node: NodeId, view: ClusterView, worker: IndexWorker): ReplicaAlarm[] {
  const unfinished = indexBuilds(view, worker).filter(({ progress }) => progress < 1)
  const [furthest, ...others] = unfinished.sort((a, b) => b.progress - a.progress)
  if (furthest === undefined) return []
  const progress = `${Math.floor(furthest.progress * 100)}% done`
  const paused = worker.isDiskShort() ? ', paused until its disk has more free space' : ''
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`
  const text = `node ${node} is building the index ${furthest.name}: ${progress}${paused}${more}`
  const notice = { kind: 'building-index', shard: PLACEMENT_SHARD, node, text } as const
  if (paused === '') return [notice]
  const problem = `node ${node} has too little disk space to build the index ${furthest.name}${more}`
  return [notice, { ...notice, kind: 'index-paused', text: problem }]
}

export function buildMeasures(
  builds: readonly IndexBuild[],
): Pick<NodeMeasures, 'indexesBuilding' | 'indexBuiltRatio'> {
  const unfinished = builds.filter(({ progress }) => progress < 1)
  const sum = unfinished.reduce((total, { progress }) => total + progress, 0)
  const indexBuiltRatio = unfinished.length === 0 ? 1 : sum / unfinished.length
  return { indexesBuilding: unfinished.length, indexBuiltRatio }
}
