/** Describes a slow request for the slow-request log: where its time went, and its subject. */
import { STAGES, type Route } from '../../base/request-timing.ts'
import type { SlowRequest } from '../../metrics/slow-requests.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { DEFAULT_KEYSPACE_NAME } from '../../net/wire/request-context.ts'
import { collectionNamed } from '../../placement/state/collections.ts'
import type { ClusterState } from '../common/cluster/cluster-state.ts'
import { attemptEndMs, timesOf, type FinishedRequest } from './shared/request-trace.ts'
import { specOf } from './access/request-table.ts'

/** Shorter stages are left out, in milliseconds. */
const STAGE_MS_MIN = 0.05

type Part = readonly [name: string, ms: number]

/** Divides the request's duration into stages, along the route that took longest. */
export function slowestPath(
  request: FinishedRequest,
): Pick<SlowRequest, 'stages' | 'shard' | 'leader'> {
  const { routes, startMs, endMs } = request
  const durationOf = (route: Route): number => (route.endMs ?? endMs) - route.startMs
  const [slowest] = [...routes].sort((a, b) => durationOf(b) - durationOf(a))
  if (slowest === undefined)
    return { stages: [{ name: 'gateway', ms: endMs - startMs }], shard: 0, leader: 0 }
  const restMs = endMs - startMs - durationOf(slowest)
  const gatewayMs = routes.length === 1 ? restMs : routes[0]!.startMs - startMs
  const parts: Part[] = [
    ['gateway', gatewayMs],
    ...routeParts(request, slowest, durationOf(slowest)),
    ['other_steps', restMs - gatewayMs],
  ]
  const last = slowest.attempts.at(-1)
  return {
    stages: parts.filter(([, ms]) => ms >= STAGE_MS_MIN).map(([name, ms]) => ({ name, ms })),
    shard: last?.shard ?? 0,
    leader: last?.node ?? 0,
  }
}

/** Everything but the last attempt counts as `routing`: the search for the leader, and retries. */
function routeParts(request: FinishedRequest, route: Route, routeMs: number): Part[] {
  const last = route.attempts.at(-1)
  if (last === undefined) return [['routing', routeMs]]
  const endMs = attemptEndMs(request, route, route.attempts.length - 1)
  const attemptMs = endMs - last.startMs
  const { totalMs, stageMs } = timesOf(last, endMs) ?? { totalMs: 0, stageMs: [] }
  const stages = STAGES.map((name, position): Part => [name, stageMs[position] ?? 0])
  return [
    ['routing', routeMs - attemptMs],
    ['forward', attemptMs - totalMs],
    ['replica', stages.reduce((rest, [, ms]) => rest - ms, totalMs)],
    ...stages,
  ]
}

/** The request's first key, or what it queries. A rejected request may have any text in these. */
export function subjectOf(
  request: wire.Request,
  cluster: ClusterState,
): Pick<SlowRequest, 'keyspace' | 'key' | 'query'> {
  const ref = request.body && specOf(request.body).firstKey(request[request.body])
  const keyspace = ref?.keyspace || DEFAULT_KEYSPACE_NAME
  const known = cluster.keyspace(keyspace)
  if (!ref || known === undefined) return { keyspace: '', key: undefined }
  const query = request.query ?? request.count ?? request.queryPartition ?? request.countPartition
  const collection = query && collectionNamed(known, query.collection ?? '')
  if (collection) {
    const index = collection.indexes.find(({ name }) => name === query.index)?.name ?? ''
    return { keyspace, key: undefined, query: { keyspace, collection: collection.name, index } }
  }
  const { key } = ref
  const isValid = key && key.length > 0 && key.length <= cluster.limits.keyBytes
  // Copied, because a view would keep the whole frame in memory.
  return { keyspace, key: isValid ? new Uint8Array(key) : undefined }
}
