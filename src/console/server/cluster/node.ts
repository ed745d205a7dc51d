/** The page of one node: its peers, history and slow requests. */
import { RingKvError } from '../../../base/errors.ts'
import { requestLabel } from '../../../syntax/request-label.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { NodeRow } from '../../api/cluster.ts'
import { NODE_SERIES, type NodeDetail, type NodeHistory, type SlowRequest } from '../../api/node.ts'
import { Cached } from '../cached.ts'
import { keyRefOf } from '../keys/keys.ts'
import { shortened } from '../replies.ts'
import type { AdminReader } from '../source.ts'
import { HistoryReader } from './history.ts'
import type { Shard } from './snapshot.ts'

const PEERS_SHOWN = 50
const SLOW_REQUESTS_SHOWN = 20
/** A stage with a smaller share of the request's time is not shown. */
const STAGE_SHARE_MIN = 0.1
/** Cache lifetime of a query that reaches one node, in milliseconds. */
const ONE_NODE_MS = 2500
/** The number of nodes whose queries are cached. */
const CACHED_NODES_MAX = 16

interface Queries {
  readonly history: Cached<NodeHistory>
  readonly slowRequests: Cached<readonly SlowRequest[]>
}

/** The cached queries of the nodes that were shown most recently. */
export class NodeQueries {
  private readonly admin: AdminReader
  /** In order of use. */
  private readonly byNode = new Map<number, Queries>()

  constructor(admin: AdminReader) {
    this.admin = admin
  }

  of(id: number): Queries {
    const { byNode } = this
    const queries = byNode.get(id) ?? this.create(id)
    byNode.delete(id)
    byNode.set(id, queries)
    if (byNode.size > CACHED_NODES_MAX) byNode.delete(byNode.keys().next().value!)
    return queries
  }

  private create(id: number): Queries {
    const history = new HistoryReader(this.admin, NODE_SERIES, [id])
    const lifeMs = (): number => ONE_NODE_MS
    return {
      history: new Cached(lifeMs, () => history.read()),
      slowRequests: new Cached(lifeMs, () => readSlowRequests(this.admin, id)),
    }
  }
}

/** @throws RingKvError NOT_FOUND */
export function nodeDetailOf(
  id: number,
  rows: readonly NodeRow[],
  shards: readonly Shard[],
): Omit<NodeDetail, 'slowCommand'> {
  const node = rows.find((row) => row.id === id)
  if (node === undefined) throw new RingKvError('NOT_FOUND', `there is no node ${id}`)
  const counts = new Map(rows.map((row) => [row.id, { sharedShards: 0, ledShards: 0 }]))
  for (const { replicas, leader } of shards) {
    if (!replicas.some((replica) => replica.node === id)) continue
    for (const replica of replicas) {
      const count = counts.get(replica.node ?? 0)
      if (count === undefined) continue
      count.sharedShards++
      if (replica.node === leader) count.ledShards++
    }
  }
  const shared = (row: NodeRow): number => counts.get(row.id)!.sharedShards
  const others = rows
    .filter((row) => row !== node)
    .sort((a, b) => Number(a.isUp) - Number(b.isUp) || shared(b) - shared(a))
  const peers = others.slice(0, PEERS_SHOWN).map((peer) => {
    const { address, zone, state, isClockWrong } = peer
    const clockAheadMs = clockDifference(peer, node)
    return {
      id: peer.id,
      address,
      zone,
      state,
      isClockWrong,
      clockAheadMs,
      ...counts.get(peer.id)!,
    }
  })
  return { node, peers, peerCount: others.length }
}

function clockDifference(a: NodeRow, b: NodeRow): number | null {
  if (!a.isUp || !b.isUp || a.clockAheadMs === null || b.clockAheadMs === null) return null
  return a.clockAheadMs - b.clockAheadMs
}

/** @throws RingKvError NO_QUORUM if the node does not report, since an empty list would mislead */
async function readSlowRequests(admin: AdminReader, id: number): Promise<SlowRequest[]> {
  const { requests, missing } = await admin.call('ListSlowRequests', {
    nodes: [id],
    limit: SLOW_REQUESTS_SHOWN,
  })
  if (missing.length === 0) return requests.map(slowRequestOf)
  throw new RingKvError('NO_QUORUM', `node ${id} did not report: ${missing[0]!.reason ?? ''}`)
}

function slowRequestOf(request: wire.SlowRequestInfo.$Properties): SlowRequest {
  const { at, code, shard, key } = request
  const totalMs = request.totalMs ?? 0
  const stages = (request.stages ?? [])
    .map(({ name, ms }) => ({ name: shortened((name ?? '').replaceAll('_', ' ')), ms: ms ?? 0 }))
    .filter(({ ms }) => ms >= totalMs * STAGE_SHARE_MIN)
    .sort((a, b) => b.ms - a.ms)
  return {
    at: at ?? 0,
    kind: shortened(requestLabel(request)),
    code: shortened(code ?? ''),
    totalMs,
    stages,
    shard: shard ?? 0,
    key: keyRefOf(key),
    isKeyHidden: key?.hidden === true,
  }
}
