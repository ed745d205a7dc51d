/**
 * Preflight checks and cost estimates that administrators see before a task starts. They are based
 * on this node's view and on the status reports that the placement leader has received.
 */
import { RingKvError } from '../../base/errors.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { ClusterReports } from '../../net/peer/transport.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { moveSeconds } from '../../placement/scheduler/move-time.ts'
import {
  brokenReplicas,
  NOTHING_OBSERVED,
  type Observations,
} from '../../placement/scheduler/observations.ts'
import type { RemovalInput, RemovalProblem } from '../../placement/scheduler/removal.ts'
import { mayHoldReplicas, type NodeRecord } from '../../placement/state/nodes.ts'
import { faultTolerance } from '../../placement/balance/fault-tolerance.ts'
import type { TaskMove } from '../../placement/state/task.ts'
import type { ClusterView } from '../../placement/map/cluster-view.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { Node } from '../node/node.ts'
import { shardsText } from '../../placement/state/shard-name.ts'

export interface PlanningInput extends RemovalInput {
  /** A node's snapshot rate limit in bytes per second, assumed to be the same on all nodes. */
  readonly snapshotRate: number
}

/** @throws RingKvError NO_QUORUM if the placement group does not respond */
export async function loadPlanningInput(node: Node): Promise<PlanningInput> {
  const reports = await node.membership.placement.reports()
  if (reports.notLeader) {
    throw new RingKvError(
      'NO_QUORUM',
      'the placement group is not responding; try again in a moment',
    )
  }
  const { view } = node.cluster
  const observations = observationsOf(reports, view)
  const { snapshotRate } = node.config
  return { view, replicas: reports.replicasWanted, observations, snapshotRate }
}

/** @throws RingKvError NOT_FOUND */
export function requireNode({ view }: Node['cluster'], id: NodeId): NodeRecord {
  const record = view.node(id)
  if (record === undefined) throw new RingKvError('NOT_FOUND', `there is no node ${id}`)
  return record
}

/** @throws RingKvError NOT_FOUND */
export function requireShard({ view }: Node['cluster'], id: ShardId): Descriptor {
  const descriptor = view.shards.byShard(id)
  if (descriptor === undefined) throw new RingKvError('NOT_FOUND', `there is no shard ${id}`)
  return descriptor
}

/**
 * The estimated size and duration of these moves, and the shards' fault tolerance while they run.
 */
export function estimateMoves(
  moves: readonly (Omit<TaskMove, 'to'> & { readonly to: NodeId | 0 })[],
  { view, observations, snapshotRate }: Omit<PlanningInput, 'replicas'>,
): wire.PlannedTask.$Properties {
  const planned = moves.map(({ shard, from, to }) => {
    return { shard, from, to, bytes: observations.shards.get(shard)?.bytes ?? 0 }
  })
  const changes = moves.flatMap(({ shard, from }) => {
    const descriptor = view.descriptorOf(shard)
    return descriptor === undefined ? [] : [{ from, descriptor }]
  })
  const failures = faultTolerance(changes, (id) => view.node(id)?.liveness === 'up')
  const receivers = view.nodes().filter((node) => mayHoldReplicas(node)).length
  return {
    moves: planned,
    seconds: moveSeconds(planned, receivers, snapshotRate),
    bytes: planned.reduce((sum, { bytes }) => sum + bytes, 0),
    failuresBefore: failures.before,
    failuresDuring: failures.during,
    failuresAfter: failures.after,
  }
}

/** A one-line summary, with one sentence for all shards that have the same problem. */
export function problemsText(problems: readonly RemovalProblem[]): string {
  const groups = new Map<string, { problem: RemovalProblem; shards: Set<ShardId> }>()
  for (const problem of problems) {
    const key = problem.code === 'NO_QUORUM' ? problem.code : `${problem.code} ${problem.domain}`
    const group = groups.get(key) ?? { problem, shards: new Set<ShardId>() }
    group.shards.add(problem.shard)
    groups.set(key, group)
  }
  return [...groups.values()]
    .map(({ problem, shards }) => problemText(problem, [...shards]))
    .join('; ')
}

function problemText({ code, domain }: RemovalProblem, shards: readonly ShardId[]): string {
  const what = shardsText(shards)
  const isOne = shards.length === 1
  if (code === 'NO_QUORUM') return `${what} ${isOne ? 'has' : 'have'} no quorum without it`
  const where = domain === '' ? '' : ` from ${domain}`
  return `no node is left to take the ${isOne ? 'replica' : 'replicas'} of ${what}${where}: add a node first`
}

function observationsOf(reports: ClusterReports, view: ClusterView): Observations {
  return {
    ...NOTHING_OBSERVED,
    broken: brokenReplicas(
      view,
      reports.nodes.map(({ node, alarms }) => [node, alarms]),
    ),
    shards: new Map(
      reports.shards.map(({ shard, approximateBytes: bytes }) => {
        const unknown = { byteMiddle: undefined, loadMiddle: undefined }
        return [shard, { leader: 0, bytes, load: 0, ...unknown }]
      }),
    ),
    nodes: new Map(
      reports.nodes.map(({ node, healthFlags }) => {
        return [node, { disk: healthFlags.diskFull ? 'full' : 'good', shouldNotLead: false }]
      }),
    ),
  }
}
