/** The nodes and shards at one time, in the form from which the pages are derived. */
import type { wire } from '../../../net/wire/protobuf.ts'
import { summarizedShards } from '../../../net/wire/shard-summaries.ts'
import type { Health, Replica, ShardState } from '../../api/cluster.ts'
import type { AdminReader, ClusterMap } from '../source.ts'

/** A view of a shard as it was received. Copying 100,000 would cost more than all other work. */
export class Shard {
  readonly state: ShardState
  private readonly info: wire.ShardInfo.$Properties

  constructor(info: wire.ShardInfo.$Properties, state: ShardState) {
    this.info = info
    this.state = state
  }

  get id(): number {
    return this.info.shard ?? 0
  }

  get start(): number {
    return this.info.start ?? 0
  }

  get end(): number {
    return this.info.end ?? 0
  }

  /** 0 = none, or unknown. */
  get leader(): number {
    return this.info.leader ?? 0
  }

  get replicas(): readonly wire.ReplicaInfo.$Properties[] {
    return this.info.replicas ?? []
  }

  /** Null = unknown. */
  get bytes(): number | null {
    return this.info.sizeUnknown === true ? null : (this.info.approximateBytes ?? 0)
  }
}

export interface Node {
  readonly info: wire.NodeInfo.$Properties
  readonly id: number
  readonly isUp: boolean
  /** Counted from the shards, since the report of a dead node is out of date. */
  leaders: number
  replicas: number
}

export interface Snapshot {
  readonly map: ClusterMap
  /** By id, in order, without removed nodes. */
  readonly nodes: ReadonlyMap<number, Readonly<Node>>
  /** In ring order. */
  readonly shards: readonly Shard[]
}

export async function readMap(admin: AdminReader): Promise<ClusterMap> {
  const [status, nodes, { summaries }] = await Promise.all([
    admin.call('Status'),
    admin.list('nodes'),
    admin.call('ListShards', { summarize: true }),
  ])
  return { status, nodes, shards: summarizedShards(summaries) }
}

export function snapshotOf(map: ClusterMap): Snapshot {
  const nodes = new Map<number, Node>()
  for (const info of map.nodes.toSorted((a, b) => (a.id ?? 0) - (b.id ?? 0))) {
    const id = info.id ?? 0
    if (info.intent === 'removed') continue
    nodes.set(id, { info, id, isUp: info.liveness === 'up', leaders: 0, replicas: 0 })
  }
  const shards = map.shards.map((info) => countedShard(info, nodes, map.status.replicasWanted))
  return { map, nodes, shards: shards.sort((a, b) => a.start - b.start) }
}

/** Also adds the shard's replicas and leader to the counts of their nodes. */
function countedShard(
  info: wire.ShardInfo.$Properties,
  nodes: ReadonlyMap<number, Node>,
  replicasWanted: number,
): Shard {
  const leader = info.leader ?? 0
  const replicas = info.replicas ?? []
  let live = 0
  let learners = 0
  for (const { node: id, learner } of replicas) {
    const node = nodes.get(id ?? 0)
    if (learner === true) learners++
    else if (node?.isUp === true) live++
    if (node === undefined) continue
    node.replicas++
    if (id === leader) node.leaders++
  }
  const voters = replicas.length - learners
  // Without placement the replication factor is unknown.
  const wanted = replicasWanted || voters
  let state: ShardState = 'healthy'
  if (info.leaderUnknown === true) state = 'unknown'
  else if (leader === 0) state = 2 * live > voters ? 'leaderless' : 'unavailable'
  else if (live < wanted) state = 'under-replicated'
  else if (learners > 0) state = 'moving'
  return new Shard(info, state)
}

export function replicasOf({ replicas }: Shard): Replica[] {
  return replicas.map(({ node, learner }) => ({ node: node ?? 0, isLearner: learner === true }))
}

export function healthOf(
  status: wire.StatusResponse.$Properties,
  problems: readonly string[],
): Health {
  if (status.problems?.some(({ kind }) => kind === 'migrating' || kind === 'too-old'))
    return 'unavailable'
  const unknown = status.shardsLeaderUnknown ?? 0
  if ((status.shardsWithLeader ?? 0) + unknown < (status.shards ?? 0)) return 'unavailable'
  if (unknown > 0) return 'unknown'
  return problems.length > 0 ? 'degraded' : 'healthy'
}
