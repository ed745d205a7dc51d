/**
 * Preflight checks and cost estimates that administrators see before a task starts. They are based
 * on this node's view and on the status reports that the placement leader has received.
 */
import { RingKvError } from '../../../base/errors.ts'
import type { NodeId, ShardId } from '../../../base/ids.ts'
import type { ClusterReports } from '../../../net/peer/transport.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { coresForCopy, moveSeconds, type NodePace } from '../../../placement/scheduler/move-time.ts'
import {
  brokenReplicas,
  copyBytesOf,
  freeBytesOf,
  NOTHING_OBSERVED,
  replicasWithoutRoom,
  type Observations,
} from '../../../placement/scheduler/observations.ts'
import type { RemovalInput, RemovalProblem } from '../../../placement/scheduler/removal.ts'
import type { NodeRecord } from '../../../placement/state/nodes.ts'
import { faultTolerance } from '../../../placement/balance/fault-tolerance.ts'
import type { TaskMove } from '../../../placement/state/task.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { snapshotBytes } from '../../../shard/state/snapshot-size.ts'
import type { Node } from '../../node/node.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import { awaitedTargets, awaitedVoters } from '../../../placement/scheduler/awaited-nodes.ts'
import { nextVoters } from '../../../placement/scheduler/domain-report.ts'
import { ReplicaHosts } from '../../../placement/scheduler/replica-hosts.ts'
import { enforcedRule } from '../../../placement/state/enforced-rule.ts'
import { reportsForPlan } from './awaited-reports.ts'

const PAUSE_WARNING = 'rebalancing is paused, so only repairs run until "kvctl rebalance --resume"'

export interface PlanningInput extends RemovalInput {
  readonly paceOf: (node: NodeId | 0) => NodePace
  /** The number of keys of a shard; 0 = unknown. */
  readonly keysOf: (shard: ShardId) => number
  /** Unlike `view`, this already counts a node as suspect if it is unresponsive from here. */
  readonly hosts: ReplicaHosts
  /** The node of the shard's leader or, if that is unknown, of any replica. */
  readonly senderOf: (shard: ShardId) => NodeId | 0
}

/** @throws RingKvError NO_QUORUM if the placement group does not respond */
export async function loadPlanningInput(node: Node): Promise<PlanningInput> {
  const reports = await reportsForPlan(node)
  if (reports.failure !== undefined) throw reports.failure
  if (reports.notLeader) {
    throw new RingKvError(
      'NO_QUORUM',
      'the placement group is not responding; try again in a moment',
    )
  }
  const { view } = node.cluster
  const observations = observationsOf(reports, view)
  const replicas = reports.replicasWanted
  const records = view.nodes().map((record): NodeRecord => {
    const hasJustFailed = record.liveness === 'up' && node.peers.isUnresponsive(record.id)
    return hasJustFailed ? { ...record, liveness: 'suspect' } : record
  })
  const hosts = new ReplicaHosts(records, observations, replicas, enforcedRule(view, replicas))
  const senderOf = (shard: ShardId): NodeId | 0 =>
    (node.requests.router.leaderOf(shard) ?? view.descriptorOf(shard)?.replicas[0])?.node ?? 0
  const usages = new Map(reports.shards.map(({ shard, usage }) => [shard, usage]))
  const keysOf = (shard: ShardId): number =>
    usages.get(shard)?.reduce((sum, { keys }) => sum + Math.max(0, keys), 0) ?? 0
  const paceOf = pacesOf(reports, node.pacer.snapshotRate)
  return { view, replicas, observations, paceOf, keysOf, hosts, senderOf }
}

/** @param ownRate stands in for the rate of a node that reports none */
function pacesOf({ nodes }: ClusterReports, ownRate: number): PlanningInput['paceOf'] {
  const paces = new Map<number, NodePace>(
    nodes.map(({ node, snapshotRate = ownRate, cpuLoad }) => {
      return [node, { snapshotRate, cores: coresForCopy(cpuLoad) }]
    }),
  )
  const byCores = [...paces.values()].sort((a, b) => a.cores - b.cores)
  const typical = byCores[paces.size >> 1] ?? { snapshotRate: ownRate, cores: 1 }
  return (node) => paces.get(node) ?? typical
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

/** `to` is 0 if the scheduler chooses the destination later. */
export type Move = Omit<TaskMove, 'to'> & {
  readonly to: NodeId | 0
  readonly fraction?: number
  /** The move has started already. */
  readonly running?: boolean
}

/**
 * The estimated size and duration of these moves, and the shards' fault tolerance while they run.
 * Moves that must wait for an unresponsive node or for disk space get a warning instead of a
 * duration.
 * @param isForNewNode whether all moves go to one node that has yet to join
 */
export function estimateMoves(
  moves: readonly Move[],
  input: PlanningInput,
  warnings: readonly string[] = [],
  isForNewNode = false,
): wire.PlannedTask.$Properties {
  const { view, observations, paceOf, hosts } = input
  const planned = moves.map(({ shard, from, to, token, fraction = 1, running }) => {
    const bytes = Math.round(copyBytesOf(observations.shards.get(shard)) * fraction)
    return {
      shard,
      from,
      to,
      bytes,
      ...(token === undefined ? {} : { token }),
      ...(running && { running }),
    }
  })
  const changes = moves.flatMap(({ shard, from }) => {
    const descriptor = view.descriptorOf(shard)
    return descriptor === undefined ? [] : [{ from, descriptor }]
  })
  const failures = faultTolerance(changes, (id) => hosts.isLive(id))
  const receivers = isForNewNode
    ? 1
    : hosts.list.filter(({ id }) => hosts.acceptsReplicas(id)).length
  const delays = isForNewNode
    ? []
    : [...delayWarnings(moves, input), ...spaceWarnings(planned, input)]
  // A move that only adds a replica counts as a repair.
  const isPaused = view.settings.rebalancePaused === 1 && moves.some(({ from }) => from !== 0)
  const sent = planned.map((move, at) => {
    const keys = input.keysOf(move.shard) * (moves[at]!.fraction ?? 1)
    return { ...move, keys, sender: input.senderOf(move.shard) }
  })
  return {
    moves: planned,
    shardsBefore: view.shards.size,
    shardsAfter: view.shards.size,
    seconds: delays.length > 0 ? 0 : moveSeconds(sent, receivers, paceOf),
    warnings: [...delays, ...warnings, ...(isPaused ? [PAUSE_WARNING] : [])],
    bytes: planned.reduce((sum, { bytes }) => sum + bytes, 0),
    failuresBefore: failures.before,
    failuresDuring: failures.during,
    failuresAfter: failures.after,
  }
}

function delayWarnings(moves: readonly Move[], { view, hosts }: PlanningInput): string[] {
  const awaited = new Set<NodeId>()
  const delayed = new Set<ShardId>()
  const counts = new Map<ShardId, number>()
  for (const { shard, from, to } of moves) {
    const descriptor = view.descriptorOf(shard)
    if (descriptor === undefined) continue
    const count = (counts.get(shard) ?? 0) + 1
    counts.set(shard, count)
    const targets =
      to === 0
        ? awaitedTargets(descriptor, from, count, hosts)
        : [to].filter((id) => !hosts.isLive(id))
    for (const id of [...awaitedVoters(descriptor, from, hosts), ...targets]) {
      awaited.add(id)
      delayed.add(shard)
    }
  }
  if (delayed.size === 0) return []
  const shards = shardsText([...delayed])
  return [`${silentText([...awaited])}, so ${shards} must wait and the duration is unknown`]
}

/** Warns of the replicas without a destination that are too large for every permitted node. */
function spaceWarnings(
  moves: readonly (Move & { readonly bytes: number })[],
  { view, hosts }: PlanningInput,
): string[] {
  const open = hosts.list.map(({ id }) => id).filter((id) => hosts.acceptsReplicas(id))
  const leastFree = Math.min(...open.map((id) => hosts.freeBytes(id)))
  const tooLarge = moves.filter(({ shard, from, to, bytes }) => {
    const descriptor = to === 0 && bytes > leastFree ? view.descriptorOf(shard) : undefined
    if (descriptor === undefined) return false
    const voters = nextVoters(descriptor)
    const staying = voters.filter((id) => id !== from)
    const permitted = open.filter((id) => {
      return !voters.includes(id) && hosts.rule?.conflict(staying, id) === undefined
    })
    return permitted.length > 0 && permitted.every((id) => hosts.freeBytes(id) < bytes)
  })
  if (tooLarge.length === 0) return []
  const shards = shardsText([...new Set(tooLarge.map(({ shard }) => shard))])
  return [`no node has enough free disk space, so ${shards} must wait and the duration is unknown`]
}

/** For example `nodes 2, 3 are not responding`. */
export function silentText(nodes: readonly NodeId[]): string {
  const ids = nodes.toSorted((a, b) => a - b).join(', ')
  return `${nodes.length === 1 ? `node ${ids} is` : `nodes ${ids} are`} not responding`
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
  const alarms = reports.nodes.map((report) => [report.node, report.alarms] as const)
  return {
    ...NOTHING_OBSERVED,
    broken: brokenReplicas(view, alarms),
    withoutRoom: replicasWithoutRoom(view, alarms),
    shards: new Map(
      reports.shards.map(({ shard, approximateBytes: bytes, usage }) => {
        const unknown = { byteMiddle: undefined, loadMiddle: undefined }
        return [
          shard,
          { leader: 0, bytes, snapshotBytes: snapshotBytes(usage), load: 0, ...unknown },
        ]
      }),
    ),
    nodes: new Map(
      reports.nodes.map((report) => {
        const disk = report.healthFlags.diskFull ? 'full' : 'good'
        return [report.node, { disk, shouldNotLead: false, freeBytes: freeBytesOf(report) }]
      }),
    ),
  }
}
