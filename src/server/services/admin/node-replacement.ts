/** The Admin RPC that replaces a node with a successor (placement/state/successors.ts). */
import { describeValue } from '../../../base/describe-value.ts'
import { invalid, RingKvError } from '../../../base/errors.ts'
import { nodeId, type NodeId } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { copyBytesOf } from '../../../placement/scheduler/observations.ts'
import { allowsSharing } from '../../../placement/state/enforced-rule.ts'
import { isAddress } from '../../../placement/state/nodes.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import { nodeAt, successionProblem } from '../../../placement/state/successors.ts'
import { replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import type { Node } from '../../node/node.ts'
import { dataWithNewNode, projectedData } from './node-data.ts'
import { declareDown, taskInTheWay, withoutMajority } from './node-tasks.ts'
import {
  estimateMoves,
  loadPlanningInput,
  problemsText,
  requireNode,
  silentText,
  type PlanningInput,
} from './preflight.ts'
import { PROPAGATION_TIMEOUT_MS, proposeTask } from './propose.ts'
import { taskInfo } from './tasks.ts'

const MIB = 2 ** 20
const ONE_HOST =
  'all nodes share a host, but another host takes only one replica of each shard: ' +
  'to move them all there, run "kvctl config set allowSharedDomains=1"'

/**
 * Starts the task, or returns the one that is running. A task whose successor does not respond is
 * superseded. `plan` makes it a dry run.
 * @throws RingKvError NOT_FOUND, INVALID_ARGUMENT, CONFLICT if the successor cannot take the
 *   replicas, ALREADY_EXISTS, NO_QUORUM
 */
export async function replaceNode(
  node: Node,
  request: wire.ReplaceNodeRequest,
): Promise<wire.PlannedTask.$Properties> {
  const { plan, by } = request
  const { placement } = node.membership
  const input = await loadPlanningInput(node)
  const tasks = (await placement.work()).tasks.map(({ task }) => task)
  const { view } = input
  const { id: from, intent, successor } = requireNode(node.cluster, nodeId(request.node))
  const address = addressOf(node, request)
  if (intent === 'removed') {
    const how = successor ? `replaced with node ${successor}` : 'removed'
    return { nothing: `node ${from} has already been ${how}` }
  }
  const to = nodeAt(view, address)?.id ?? 0
  if (to === from) throw invalid(`node ${from} cannot replace itself`)
  const isHeld = (descriptor: Descriptor): boolean => replicaOn(descriptor, from) !== undefined
  const shards = [...view.shards.descriptors()].filter(isHeld)
  const group = view.placement !== undefined && isHeld(view.placement) ? [view.placement] : []
  const moves = [...group, ...shards].map(({ shard }) => ({ shard, from, to }) as const)
  const warnings = to === 0 ? [`nothing moves until a node joins at ${address}`] : []
  if (isOnOneHost(input) && shards.some(({ replicas }) => replicas.length > 1))
    warnings.push(ONE_HOST)
  const dead = successor && successor !== to && !input.hosts.isLive(successor) ? successor : 0
  if (dead !== 0 && !input.hosts.isRemoved(dead)) warnings.push(deadSuccessorText(dead))
  const nodes =
    to === 0 ? dataWithNewNode(from, input) : projectedData(moves, input, { leaving: [from] })
  const planned = { ...estimateMoves(moves, input, warnings, to === 0), nodes }
  const running = tasks.find(({ state, request: other }) => {
    return state === 'running' && other.kind === 'remove' && other.node === from
  })
  if (running !== undefined && to !== 0 && to === successor)
    return plan ? planned : { ...planned, task: taskInfo(running), existed: true }
  const problem =
    successionProblem(view, tasks, from, address) ?? fitProblem(shards, from, to, input)
  if (problem !== undefined)
    throw new RingKvError('CONFLICT', `node ${from} cannot be replaced: ${problem}`)
  if (running !== undefined && successor && dead === 0) throw taskInTheWay(running, from)
  if (plan) return planned
  if (running !== undefined && dead !== 0) {
    // The replicas that have reached the dead successor are then repaired at once.
    await declareDown(node, dead)
    const note = `its successor, node ${dead}, did not respond, and ${address} takes its place`
    const end = { task: running.id, state: 'failed', note } as const
    await proposeTask(node, { kind: 'task-end', at: node.clock.now(), ...end })
  }
  const at = node.clock.now()
  const removal = { kind: 'remove', node: from, successor: address } as const
  const task = await proposeTask(node, { kind: 'task-add', at, by, request: removal })
  const isShown = (): boolean => {
    const shown = view.node(from)?.successor
    return shown !== undefined && (dead === 0 || shown !== dead)
  }
  await placement.waitForMap(isShown, PROPAGATION_TIMEOUT_MS)
  return { ...planned, task: taskInfo(task), existed: task.createdAt !== at }
}

function deadSuccessorText(id: NodeId): string {
  return `the earlier successor, node ${id}, is not responding and stays a member: remove it with "kvctl node remove ${id} --lost"`
}

/** Whether a node on a second host would bring the failure-domain rule into force. */
function isOnOneHost({ view, hosts }: PlanningInput): boolean {
  const hasLabels = hosts.list.some(({ labels }) => 'host' in labels)
  return hasLabels && hosts.rule === undefined && !allowsSharing(view)
}

function addressOf({ cluster }: Node, { successor, address }: wire.ReplaceNodeRequest): string {
  if ((successor === 0) === (address === ''))
    throw invalid('specify the successor either by its id or by its address')
  if (successor === 0) {
    if (isAddress(address)) return address
    throw invalid(`the successor's address must be host:port, not ${describeValue(address)}`)
  }
  const { id, addresses } = requireNode(cluster, nodeId(successor))
  if (nodeAt(cluster.view, addresses.rpc)?.id === id) return addresses.rpc
  throw new RingKvError('CONFLICT', `node ${id} has left the cluster, so it cannot be a successor`)
}

/** Why these shards cannot all move; undefined if they can. `to` is 0 if it has yet to join. */
function fitProblem(
  shards: readonly Descriptor[],
  from: NodeId,
  to: NodeId | 0,
  input: PlanningInput,
): string | undefined {
  const { hosts, observations } = input
  const stuck = withoutMajority(shards, input)
  if (stuck.length > 0) return problemsText(stuck)
  if (to === 0) return undefined
  if (!hosts.isLive(to)) return silentText([to])
  const shared = shards.filter((descriptor) => replicaOn(descriptor, to)?.role === 'voter')
  if (shared.length > 0) {
    const names = shardsText(shared.map(({ shard }) => shard))
    return `node ${to} already holds ${names}: choose an empty node, or run "kvctl node remove ${from}"`
  }
  let bytes = 0
  for (const { shard, replicas } of shards) {
    const staying = replicas.map(({ node }) => node).filter((id) => id !== from)
    const label = hosts.rule?.conflict(staying, to)?.label
    if (label !== undefined)
      return `node ${to} shares a ${label} with another replica of shard ${shard}`
    bytes += copyBytesOf(observations.shards.get(shard))
  }
  const free = hosts.freeBytes(to)
  return bytes > free
    ? `its replicas need about ${Math.ceil(bytes / MIB)} MiB, but node ${to} has ${Math.floor(free / MIB)} MiB free above its reserve`
    : undefined
}
