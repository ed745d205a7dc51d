/**
 * Preflight checks for draining or removing nodes. An impossible request fails immediately instead
 * of becoming a task that never finishes.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { isVoting, type Descriptor, type ReplicaPlace } from '../../shard/descriptor.ts'
import { clusterRule } from '../state/enforced-rule.ts'
import type { NodeRecord } from '../state/nodes.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { nextVoters, recordShard, type ShardsByLabel } from './domain-report.ts'
import { ReplicaHosts } from './replica-hosts.ts'
import { unfitReplicas, type Observations } from './observations.ts'
import { domainOf } from './target-selector.ts'

export interface RemovalProblem {
  /**
   * - `NO_QUORUM`: too few of the shard's replicas would remain available.
   * - `NO_TARGET`: no remaining node could accept the shard's replica.
   */
  readonly code: 'NO_QUORUM' | 'NO_TARGET'
  readonly shard: ShardId
  /**
   * Failure domain of the replica that has no destination, such as `zone=a`; empty without labels.
   */
  readonly domain: string
}

export interface RemovalInput {
  readonly view: ClusterView
  readonly replicas: number
  readonly observations: Observations
  /** Nodes that take replicas again, because their successors are among those that leave. */
  readonly returning?: readonly NodeId[]
}

/**
 * The shards that would lose their quorum if all of these nodes disappeared now; empty if there are
 * none.
 */
export function removalProblems(
  nodes: readonly NodeId[],
  input: RemovalInput,
): readonly RemovalProblem[] {
  const { view, replicas, observations } = input
  const hosts = new ReplicaHosts(view.nodes(), observations, replicas, undefined)
  const problems: RemovalProblem[] = []
  for (const descriptor of affected(nodes, input)) {
    const { shard } = descriptor
    const unfit = unfitReplicas(observations, shard)
    const remains = ({ node, replica }: ReplicaPlace): boolean =>
      !nodes.includes(node) && hosts.isLive(node) && !unfit.includes(replica)
    // A joint configuration needs a quorum of both voter sets.
    const keepsQuorum = (['incoming', 'outgoing'] as const).every((side) => {
      const voters = descriptor.replicas.filter(({ role }) => role === 'voter' || role === side)
      return voters.filter(remains).length * 2 > voters.length
    })
    if (keepsQuorum) continue
    problems.push({ code: 'NO_QUORUM', shard, domain: '' })
  }
  return problems
}

/**
 * The shards whose replicas would have no destination if these nodes were drained; empty if there
 * are none.
 */
export function drainProblems(
  nodes: readonly NodeId[],
  input: RemovalInput,
): readonly RemovalProblem[] {
  const { view, replicas, observations } = input
  const records = new Map<NodeId, NodeRecord>(view.nodes().map((node) => [node.id, node]))
  const hosts = new ReplicaHosts(nodesWithout(nodes, input), observations, replicas, undefined)
  const problems: RemovalProblem[] = []
  for (const { shard, replicas: places } of affected(nodes, input)) {
    const voters = places.filter(({ role }) => isVoting(role))
    if (hosts.wanted >= Math.min(voters.length, replicas)) continue
    const leaving = voters.find(({ node }) => nodes.includes(node))
    const labels = leaving === undefined ? {} : (records.get(leaving.node)?.labels ?? {})
    problems.push({ code: 'NO_TARGET', shard, domain: domainOf(labels) })
  }
  return problems
}

/**
 * The data shards whose replicas on these nodes can only move to a node that the failure-domain
 * rule forbids, by label. Without these nodes, such a shard cannot be spread as widely as it is
 * now.
 */
export function drainSharing(nodes: readonly NodeId[], input: RemovalInput): ShardsByLabel {
  const { view, replicas, observations } = input
  const found = new Map<string, ShardId[]>()
  const rule = clusterRule(view, replicas)
  if (rule === undefined) return found
  const hosts = new ReplicaHosts(nodesWithout(nodes, input), observations, replicas, rule)
  for (const descriptor of affected(nodes, input)) {
    if (descriptor === view.placement) continue
    const voters = nextVoters(descriptor)
    const members = voters.filter((node) => !nodes.includes(node))
    const isComplete = (): boolean =>
      members.length >= Math.min(voters.length, replicas) &&
      rule.spread(members) >= rule.spread(voters)
    while (!isComplete()) {
      const label = hosts.blockingLabel(members)
      recordShard(found, label, descriptor.shard)
      if (label !== undefined) break
      const target = hosts.list.find(
        ({ id }) => !members.includes(id) && !rule.conflict(members, id),
      )
      if (target === undefined) break
      members.push(target.id)
    }
  }
  return found
}

/** The registry as it will be without these nodes. */
function nodesWithout(nodes: readonly NodeId[], { view, returning }: RemovalInput): NodeRecord[] {
  return view
    .nodes()
    .filter(({ id }) => !nodes.includes(id))
    .map((node) => (returning?.includes(node.id) ? { ...node, intent: 'member' } : node))
}

/** The descriptors with a replica on one of the nodes, the placement group's first. */
function* affected(nodes: readonly NodeId[], { view }: RemovalInput): Generator<Descriptor, void> {
  const { placement } = view
  if (placement?.replicas.some(({ node }) => nodes.includes(node)) === true) yield placement
  const { shards } = view
  for (const slot of shards.slots()) {
    for (let position = 0; position < shards.replicaCountAt(slot); position++) {
      if (!nodes.includes(shards.nodeAt(slot, position))) continue
      yield shards.descriptorAt(slot)
      break
    }
  }
}
