/** The Admin RPCs that describe the workload: slow requests, hot keys, conflicts and shard load. */
import { invalid, RingKvError } from '../../../../base/errors.ts'
import { shardId } from '../../../../base/ids.ts'
import type { wire } from '../../../../net/wire/protobuf.ts'
import { combined, HOT_ORDERS, hottest } from '../../../node/diagnostics/hot-spots.ts'
import type { Node } from '../../../node/node.ts'
import { checkedLimit, type Inspector } from './inspector.ts'

const CONFLICTED_KEYS_MAX = 100

function newest<Item extends { at?: number | null }>(items: Item[], limit: number): Item[] {
  return items.sort((a, b) => (b.at ?? 0) - (a.at ?? 0)).slice(0, limit)
}

export async function listSlowRequests(
  _node: Node,
  request: wire.ListSlowRequestsRequest,
  inspector: Inspector,
): Promise<wire.ListSlowRequestsResponse.$Properties> {
  const limit = checkedLimit(request.limit, 20, 1_000)
  let latest: wire.SlowRequestInfo.$Properties[] = []
  const missing = await inspector.query(
    inspector.nodes(request.nodes),
    'slow',
    () => ({ limit }),
    ({ requests }) => (latest = newest([...latest, ...(requests ?? [])], limit)),
  )
  return { requests: latest.map((each) => inspector.guarded(each)), missing }
}

export async function listHotKeys(
  _node: Node,
  request: wire.ListHotKeysRequest,
  inspector: Inspector,
): Promise<wire.ListHotKeysResponse.$Properties> {
  const limit = checkedLimit(request.limit, 10, 100)
  const order = request.order || 'requests'
  if (!HOT_ORDERS.has(order)) {
    const orders = [...HOT_ORDERS.keys()].join(', ')
    throw invalid(`the order must be one of ${orders}`)
  }
  let keys: wire.HotSpot.$Properties[] = []
  let shards: wire.HotSpot.$Properties[] = []
  let requests = 0
  const missing = await inspector.query(
    inspector.nodes(),
    'hot',
    () => ({ order, limit }),
    (part) => {
      keys = hottest(combined([...keys, ...(part.keys ?? [])]), order, limit)
      shards = hottest(combined([...shards, ...(part.shards ?? [])]), order, limit)
      requests += part.requests ?? 0
    },
  )
  return { keys: keys.map((each) => inspector.guarded(each)), shards, requests, missing }
}

export async function listConflicts(
  _node: Node,
  request: wire.ListConflictsRequest,
  inspector: Inspector,
): Promise<wire.ListConflictsResponse.$Properties> {
  const limit = checkedLimit(request.limit, 20, CONFLICTED_KEYS_MAX)
  let latest: wire.ConflictedKey.$Properties[] = []
  const missing = await inspector.query(
    inspector.nodes(),
    'conflicts',
    // More than the limit, because the caller may not be able to read them all.
    () => ({ limit: CONFLICTED_KEYS_MAX }),
    ({ keys }) => {
      const readable = (keys ?? []).filter(({ key }) => inspector.mayRead(key))
      latest = newest([...latest, ...readable], limit)
    },
  )
  return { keys: latest, missing }
}

export async function listShardLoads(
  _node: Node,
  _request: wire.ListShardLoadsRequest,
  inspector: Inspector,
): Promise<wire.ListShardLoadsResponse.$Properties> {
  // After a change of leader, two nodes have served a shard.
  const loads = new Map<number, number>()
  const missing = await inspector.query(
    inspector.nodes(),
    'loads',
    () => ({}),
    ({ shards, requests }) => {
      for (const [i, shard] of (shards ?? []).entries())
        loads.set(shard, (loads.get(shard) ?? 0) + (requests?.[i] ?? 0))
    },
  )
  return { shards: [...loads.keys()], requests: [...loads.values()], missing }
}

/** @throws RingKvError NOT_FOUND */
export async function showShard(
  node: Node,
  { shard }: wire.ShowShardRequest,
  inspector: Inspector,
): Promise<wire.ShowShardResponse.$Properties> {
  const descriptor = node.cluster.view.shards.byShard(shardId(shard))
  if (descriptor === undefined) throw new RingKvError('NOT_FOUND', `there is no shard ${shard}`)
  const parts: wire.ShowShardResponse.$Properties[] = []
  const missing = await inspector.query(
    descriptor.replicas.map((replica) => replica.node),
    'shard',
    () => ({ shard }),
    (part) => parts.push(part),
  )
  const states = parts.flatMap(({ replicas }) => replicas ?? [])
  const committed = Math.max(...states.map(({ commitIndex }) => commitIndex ?? 0))
  const replicas = states
    .map((state) => ({ ...state, lag: Math.max(0, committed - (state.appliedIndex ?? 0)) }))
    .sort((a, b) => (a.node ?? 0) - (b.node ?? 0))
  const appliedBy = (part: (typeof parts)[number]): number => part.replicas?.[0]?.appliedIndex ?? 0
  const [freshest] = parts.sort((a, b) => appliedBy(b) - appliedBy(a))
  const locks = (freshest?.locks ?? []).map((lock) => inspector.guarded(lock))
  return { replicas, locks, lockHolders: freshest?.lockHolders ?? 0, missing }
}
