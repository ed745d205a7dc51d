/**
 * The replica checker for the placement group itself. The group's state is small and everything
 * else depends on it, so its changes bypass the queues and the operator limits. It returns one
 * change at a time, and the group is checked again after that change.
 */
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { enforcedRule } from '../state/enforced-rule.ts'
import { groupRule, groupSize } from '../state/group-size.ts'
import { votersWanted } from '../state/live-voters.ts'
import type { Operator, OperatorReason, OperatorRequest } from '../state/operator.ts'
import { ReplicaHosts } from './replica-hosts.ts'
import { blockingLabel, neededFix } from './replica-checker.ts'
import { NOTHING_OBSERVED } from './observations.ts'
import { successorTarget } from './successor-target.ts'
import { TargetSelector } from './target-selector.ts'
import type { Waiting, WaitingCode } from './waiting.ts'

export type GroupView = Pick<ClusterView, 'placement' | 'nodes' | 'settings' | 'clusterVersion'>

export interface GroupChange {
  readonly reason: OperatorReason
  readonly request: Extract<OperatorRequest, { kind: 'replace' }>
}

/**
 * Whether the operator only grows the group while a lost member awaits replacement. The larger
 * group may need the lost member for a quorum, in which case the operator could only time out.
 */
export function blocksRepair({ action }: Operator, { reason, request }: GroupChange): boolean {
  const grows = action.kind === 'replace' && action.remove === 0
  return grows && reason === 'repair' && request.remove !== 0
}

/**
 * The next membership change, or the reason it is blocked. Undefined if the group is healthy or its
 * last change is not finalized yet.
 * @param replicas the replication factor of data shards
 * @param departing nodes whose removal is blocked only by their placement replica
 */
export function groupChange(
  view: GroupView,
  replicas: number,
  departing: readonly NodeId[] = [],
): GroupChange | Waiting | undefined {
  const group = view.placement
  if (group?.settled !== true) return undefined
  const nodes = view.nodes()
  const wanted = groupSize(view, replicas)
  // With fewer than three nodes the group keeps the replicas it has.
  const size = wanted === 1 ? group.replicas.length : wanted
  // Disk state is ignored, because the placement state is small.
  const hosts = new ReplicaHosts(nodes, NOTHING_OBSERVED, size, groupRule(enforcedRule(view, size)))
  const fix = neededFix(group, hosts, size)
  if (fix === undefined) return undefined
  const { reason, leaving, adds, left, missing } = fix
  const waits = (code: WaitingCode, detail = ''): Waiting => {
    return { reason, shard: PLACEMENT_SHARD, code, detail }
  }
  if (fix.live < fix.majority) return waits('NO_QUORUM')
  if (missing !== undefined) return waits('NODE_DOWN', `${missing}`)
  const isDeparting = leaving !== undefined && departing.includes(leaving.node)
  const remove = leaving?.replica ?? 0
  if (adds) {
    const present = group.replicas.map(({ node }) => node)
    const staying = present.filter((node) => node !== leaving?.node)
    const loads = new Int32Array(hosts.list.length)
    const policy = { strict: reason === 'domains', preferWaiting: false }
    const targets = new TargetSelector(hosts, loads, 1, size, () => true)
    const add = successorTarget(fix, group, hosts, targets, 0)
    if (typeof add === 'number') return { reason, request: { kind: 'replace', add, remove } }
    // The group's failure domains differ from those of the shards, and may exclude the successor.
    if (add?.code === 'NODE_DOWN' || add?.code === 'SHARD_BUSY') return waits(add.code, add.detail)
    const target = targets.choose(staying, present, policy)
    if (target.kind === 'node') {
      return { reason, request: { kind: 'replace', add: target.node, remove } }
    }
    // A node that is down may return, and a drained node votes until it is removed. Dropping either
    // without a replacement would reduce the group's fault tolerance.
    const label = blockingLabel(fix, group, hosts)
    const domain = target.kind === 'none' ? target.domain : ''
    const blocked = label === undefined ? waits('NO_TARGET', domain) : waits('SHARED_DOMAIN', label)
    if (leaving === undefined || reason === 'domains') return blocked
    const record = nodes.find(({ id }) => id === leaving.node)
    const isRemoved = record === undefined || record.intent === 'removed'
    if (!isRemoved && !isDeparting) return blocked
  }
  // Dropping a departing node counts as a repair, which excludes that node from the required number
  // of voters.
  return left > 0 && left >= votersWanted(nodes, wanted, isDeparting ? leaving.node : 0, hosts.rule)
    ? { reason: isDeparting ? 'repair' : reason, request: { kind: 'replace', add: 0, remove } }
    : waits('NO_TARGET')
}

/** Whether a membership change of the group is in progress, or can start now. */
export function isGroupChanging(view: GroupView, replicas: number): boolean {
  const change = groupChange(view, replicas)
  return view.placement?.settled === false || (change !== undefined && 'request' in change)
}
