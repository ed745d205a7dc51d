/** The Admin RPC that plans and starts a change of the replication factor. */
import { invalid, RingKvError } from '../../../base/errors.ts'
import { REPLICATION_FACTOR_MAX } from '../../../base/replication-factor.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { resizeTolerance } from '../../../placement/balance/fault-tolerance.ts'
import { nextVoters } from '../../../placement/scheduler/domain-report.ts'
import { ReplicaHosts } from '../../../placement/scheduler/replica-hosts.ts'
import { clusterRule } from '../../../placement/state/enforced-rule.ts'
import { groupSize } from '../../../placement/state/group-size.ts'
import { countsAsLive } from '../../../placement/state/live-voters.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'
import { ALLOW_SHARING } from './failure-domains.ts'
import { projectedData } from './node-data.ts'
import { estimateMoves, loadPlanningInput, type PlanningInput } from './preflight.ts'
import { proposeWithRetry } from './propose.ts'
import { taskInfo } from './tasks.ts'

/** Maximum number of replicas that a plan lists, so that the response stays small. */
const LISTED_MAX = 10_000

/**
 * Starts the task, or returns the identical one that is running. A running change to another factor
 * is superseded. `plan` makes it a dry run.
 * @throws RingKvError INVALID_ARGUMENT, CONFLICT if the
 *   change could not finish, NO_QUORUM
 */
export async function setReplicas(
  node: Node,
  { replicas: to, lower, plan, by }: wire.SetReplicasRequest,
): Promise<wire.PlannedTask.$Properties> {
  if (to < 1 || to > REPLICATION_FACTOR_MAX) {
    const message = `the replication factor must be from 1 to ${REPLICATION_FACTOR_MAX}, not ${to}`
    throw invalid(message)
  }
  const input = await loadPlanningInput(node)
  const from = input.replicas
  const nothing = { nothing: `the replication factor is already ${to}` }
  if (from === to) {
    const { tasks } = await node.membership.placement.work()
    const running = tasks.find(({ task }) => {
      return task.state === 'running' && task.request.kind === 'replicas'
    })
    if (running === undefined) return nothing
    const planned = planOf(to, input, [])
    return plan ? planned : { ...planned, task: taskInfo(running.task), existed: true }
  }
  checkQuorums(input)
  const unconfirmed = plan && !lower ? ['this deletes replicas, so applying it needs --yes'] : []
  const warnings = to > from ? checkTargets(to, input) : unconfirmed
  const planned = planOf(to, input, warnings)
  if (to > from) await checkSpace(node, planned.bytes ?? 0)
  if (plan) return planned
  if (to < from && !lower) {
    const message = `lowering the replication factor from ${from} to ${to} deletes replicas: confirm it with --yes`
    throw invalid(message)
  }
  const at = node.clock.now()
  const reply = await proposeWithRetry(node, { kind: 'set-replicas', at, by, from, to })
  if (reply.kind !== 'task') return nothing
  return { ...planned, task: taskInfo(reply.task), existed: reply.task.createdAt !== at }
}

function planOf(
  to: number,
  input: PlanningInput,
  warnings: readonly string[],
): wire.PlannedTask.$Properties {
  const { view } = input
  const descriptors = [...view.shards.descriptors()]
  const groupVoters = groupSize(view, to)
  const isResized = view.placement !== undefined && groupVoters !== groupSize(view, input.replicas)
  const steps = [
    ...(isResized ? stepsOf(view.placement, groupVoters) : []),
    ...descriptors.flatMap((descriptor) => stepsOf(descriptor, to)),
  ]
  const added = estimateMoves(
    steps.filter(({ removes }) => !removes),
    input,
  )
  const moves = [...(added.moves ?? []), ...steps.filter(({ removes }) => removes)]
  const failures = resizeTolerance(descriptors, to, (id) => input.hosts.isLive(id))
  const unlisted = moves.length - LISTED_MAX
  return {
    ...added,
    moves: moves.slice(0, LISTED_MAX),
    nodes: projectedData(steps, input, { replicas: to }),
    failuresBefore: failures.before,
    failuresDuring: failures.during,
    failuresAfter: failures.after,
    warnings: [
      ...(added.warnings ?? []),
      ...warnings,
      ...factorWarnings(to),
      ...(unlisted > 0 ? [`${unlisted} more replicas are not listed`] : []),
    ],
  }
}

/** The replicas that the shard gains or loses. The scheduler chooses their nodes later. */
function stepsOf(descriptor: Descriptor, wanted: number) {
  const surplus = nextVoters(descriptor).length - wanted
  const step = { shard: descriptor.shard, from: 0, to: 0, removes: surplus > 0 } as const
  return Array.from({ length: Math.abs(surplus) }, () => step)
}

function factorWarnings(replicas: number): string[] {
  if (replicas === 1) return ['with one replica, the loss of a disk loses data']
  return replicas % 2 === 0
    ? [`${replicas} replicas tolerate no more failures than ${replicas - 1}`]
    : []
}

function refusal(why: string): RingKvError {
  return new RingKvError('CONFLICT', `the replication factor cannot be changed: ${why}`)
}

function checkQuorums({ view }: PlanningInput): void {
  const stuck = [...view.shards.descriptors()].filter((descriptor) => {
    const voters = nextVoters(descriptor)
    return voters.filter((id) => view.node(id)?.liveness === 'up').length * 2 <= voters.length
  })
  if (stuck.length === 0) return
  const shards = shardsText(stuck.map(({ shard }) => shard))
  throw refusal(`${shards} ${stuck.length === 1 ? 'has' : 'have'} no quorum`)
}

/** Rejects a factor for which there are too few nodes or failure domains. Returns warnings. */
function checkTargets(to: number, { view, observations }: PlanningInput): string[] {
  const rule = clusterRule(view, to)
  const nodes = new ReplicaHosts(view.nodes(), observations, to, rule).list.map(({ id }) => id)
  if (nodes.length < to) {
    throw refusal(
      `${to} replicas need ${to} nodes, but ${nodes.length} can hold replicas: add nodes first`,
    )
  }
  const room = rule?.spread(nodes) ?? to
  if (room === to) return []
  const problem = `the available hosts, racks and zones can keep only ${room} of ${to} replicas apart`
  if (view.settings.allowSharedDomains === 1) return [problem]
  throw refusal(`${problem}: restore or add hosts first, or ${ALLOW_SHARING}`)
}

/** Rejects new replicas that would not fit even if they were spread perfectly. */
async function checkSpace({ membership, cluster }: Node, bytes: number): Promise<void> {
  const { nodes } = await membership.placement.reports()
  const free = nodes.reduce((sum, { diskFreeBytes, diskReserveBytes }) => {
    return sum + Math.max(0, diskFreeBytes - diskReserveBytes)
  }, 0)
  // A new placement leader does not have every node's report yet.
  const isComplete = nodes.length >= cluster.view.nodes().filter(countsAsLive).length
  if (!isComplete || bytes <= free) return
  const mib = (amount: number): string => `${Math.ceil(amount / 2 ** 20)} MiB`
  throw refusal(`the new replicas need about ${mib(bytes)}, but the disks have ${mib(free)} free`)
}
