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
import { shardName } from '../../placement/state/shard-name.ts'

export interface PlanningInput extends RemovalInput {
  /** A node's snapshot rate limit in bytes per second, assumed to be the same on all nodes. */
  readonly snapshotRate: number
}

/** Maximum number of problems listed in a message. */
const LISTED_PROBLEMS_MAX = 5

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
    const descriptor = view.shards.byShard(shard)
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

/** A one-line summary of the first problems, with their shards and failure domains. */
export function problemsText(problems: readonly RemovalProblem[]): string {
  const named = problems.slice(0, LISTED_PROBLEMS_MAX).map(problemText).join('; ')
  const more = problems.length - LISTED_PROBLEMS_MAX
  return more > 0 ? `${named}; and ${more} more` : named
}

function problemText({ code, shard, domain }: RemovalProblem): string {
  const what = shardName(shard)
  if (code === 'NO_QUORUM') return `${what} does not have a quorum without it`
  const where = domain === '' ? '' : ` from ${domain}`
  return `no node is left to take the replica of ${what}${where}: add a node first`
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
