/** Converts shards to the columns of `ShardSummaries` and back. */
import type { wire } from './protobuf.ts'

type Shard = wire.ShardInfo.$Properties
type Replica = wire.ReplicaInfo.$Properties
type Summaries = wire.ShardSummaries.$Properties

export function summarizeShards(shards: readonly Shard[]): Summaries {
  const nodes: number[] = []
  const learners: number[] = []
  for (const { replicas } of shards) {
    for (const { node, learner } of replicas ?? []) {
      if (learner === true) learners.push(nodes.length)
      nodes.push(node ?? 0)
    }
  }
  return {
    shards: shards.map(({ shard }) => shard ?? 0),
    starts: shards.map(({ start }) => start ?? 0),
    ends: shards.map(({ end }) => end ?? 0),
    leaders: shards.map(({ leader }) => leader ?? 0),
    approximateBytes: shards.map(({ approximateBytes }) => approximateBytes ?? 0),
    replicaCounts: shards.map(({ replicas }) => replicas?.length ?? 0),
    nodes,
    learners,
    sizeUnknown: shards.filter((each) => each.sizeUnknown).map(({ shard }) => shard ?? 0),
    leaderUnknown: shards.filter((each) => each.leaderUnknown).map(({ shard }) => shard ?? 0),
  }
}

/** The shards lack epochs, applied indexes and replica ids. A node's voters share one object. */
export function summarizedShards(all: readonly Summaries[]): Shard[] {
  const voters = new Map<number, Replica>()
  const voterOn = (node: number): Replica =>
    voters.get(node) ?? voters.set(node, { node, learner: false }).get(node)!
  const shards: Shard[] = []
  for (const columns of all) {
    const replicas = (columns.nodes ?? []).map(voterOn)
    for (const at of columns.learners ?? []) replicas[at] = { ...replicas[at], learner: true }
    const unknown = new Set(columns.leaderUnknown)
    const unmeasured = new Set(columns.sizeUnknown)
    let next = 0
    columns.shards?.forEach((shard, at) => {
      const first = next
      next += columns.replicaCounts?.[at] ?? 0
      shards.push({
        shard,
        start: columns.starts?.[at] ?? 0,
        end: columns.ends?.[at] ?? 0,
        leader: columns.leaders?.[at] ?? 0,
        leaderUnknown: unknown.has(shard),
        replicas: replicas.slice(first, next),
        approximateBytes: columns.approximateBytes?.[at] ?? 0,
        ...(unmeasured.has(shard) && { sizeUnknown: true }),
      })
    })
  }
  return shards
}
