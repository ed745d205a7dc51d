/**
 * The cluster problems that `kvctl status` lists. They are derived from the nodes' status reports
 * to placement, so every node returns the same list, apart from its own registration and dials.
 * admin-service.ts counts dead nodes and leaderless shards, and clocks.ts finds clock skew.
 */
import type { NodeId } from '../../../base/ids.ts'
import { MIGRATING } from '../../../migrations/cluster.ts'
import type { AlarmKind, ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { FetchedReports } from '../../common/cluster/fetched-reports.ts'

/**
 * The values appear in responses. `refused`: the cluster rejects this node; `stranger`: it rejects
 * another one.
 */
type ProblemKind =
  | 'refused'
  | 'no-map'
  | 'migrating'
  | 'no-reports'
  | 'reports-failed'
  | 'disk-full'
  | 'disk-stalled'
  | 'memory'
  | 'stopping'
  | 'stranger'
  | 'replicas-differ'
  | 'shared-domain'
  | 'repair-blocked'
  | AlarmKind

export interface ClusterProblem {
  readonly kind: ProblemKind
  /** The affected node; 0 = the cluster as a whole. */
  readonly node: NodeId | 0
  /** Human-readable description. */
  readonly text: string
}

export interface LocalStatus {
  readonly self: NodeId
  /** Why the cluster rejects this node; undefined if it is accepted. */
  readonly rejection: string | undefined
  readonly knowsMap: boolean
  readonly isMigrating?: boolean
  readonly reports: FetchedReports
  /** This node's alarm for failed dials, which may keep its own report from arriving. */
  readonly dialAlarms?: readonly ReplicaAlarm[]
  /** The nodes that are up; by default, all. */
  readonly up?: ReadonlySet<number>
}

/** Whether it only informs, and does not affect health. */
export function isNotice({ kind }: ClusterProblem): boolean {
  return kind === 'building-index' || kind === 'distant'
}

export function clusterProblems({
  self,
  rejection,
  knowsMap,
  isMigrating = false,
  reports,
  dialAlarms = [],
  up,
}: LocalStatus): ClusterProblem[] {
  const problems: ClusterProblem[] = []
  const add = (kind: ProblemKind, node: NodeId | 0, text: string): void => {
    problems.push({ kind, node, text })
  }
  // Report only the first of these, since the later ones follow from it.
  if (rejection !== undefined)
    add('refused', self, `node ${self} is rejected by the cluster: ${rejection}`)
  else if (!knowsMap) add('no-map', self, `node ${self} has not received the shard map yet`)
  else if (isMigrating) add('migrating', 0, MIGRATING)
  else if (reports.failure !== undefined) {
    const text = `disk, clock and memory status are unknown: ${reports.failure.message}`
    add('reports-failed', 0, text)
  } else if (reports.notLeader) {
    add(
      'no-reports',
      0,
      'the placement group is not responding: disk, clock and memory status are unknown',
    )
  }
  for (const { text } of dialAlarms) add('cannot-dial', self, text)
  for (const report of reports.nodes) {
    const { node, healthFlags } = report
    const mib = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`
    if (healthFlags.diskFull) {
      const free = `${mib(report.diskFreeBytes)} free, the reserve is ${mib(report.diskReserveBytes)}`
      add('disk-full', node, `the disk of node ${node} is nearly full (${free})`)
    }
    if (healthFlags.diskStalled)
      add('disk-stalled', node, `the disk of node ${node} is stalled: writes are not completing`)
    if (report.memoryBytes > report.memoryLimitBytes) {
      const sizes = `${mib(report.memoryBytes)} of memory, its limit is ${mib(report.memoryLimitBytes)}`
      add('memory', node, `node ${node} uses ${sizes}`)
    }
    for (const alarm of report.alarms) {
      // A dead leader's report is outdated, and a dead follower is already counted.
      const isOfDeadNode = up !== undefined && !(up.has(node) && up.has(alarm.node))
      if (alarm.kind === 'catching-up' && isOfDeadNode) continue
      if (alarm.kind === 'link-slow' && isOfDeadNode) continue
      if (alarm.kind === 'disk-slow' && (isOfDeadNode || healthFlags.diskStalled)) continue
      if (alarm.kind === 'cannot-dial' && (isOfDeadNode || node === self)) continue
      add(alarm.kind ?? 'replicas-differ', alarm.node, alarm.text)
    }
    if (healthFlags.stopping) add('stopping', node, `node ${node} is stopping`)
  }
  for (const { node, address, reason } of reports.refused) {
    add('stranger', node, `node ${node} at ${address} is rejected by the cluster: ${reason}`)
  }
  return problems
}
