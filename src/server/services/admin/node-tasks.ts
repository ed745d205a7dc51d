/**
 * The Admin RPCs for a node's lifecycle: drain, remove (decommission), undrain, and leader
 * eviction.
 */
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { nodeId, type NodeId } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import {
  drainProblems,
  drainSharing,
  removalProblems,
  type RemovalInput,
  type RemovalProblem,
} from '../../../placement/scheduler/removal.ts'
import { sharedDomains } from '../../../placement/scheduler/domain-report.ts'
import { successorAddress, type Task } from '../../../placement/state/task.ts'
import {
  isBeingReplaced,
  isEvictingLeaders,
  type NodeIntent,
  type NodeRecord,
} from '../../../placement/state/nodes.ts'
import { shardsText } from '../../../placement/state/shard-name.ts'
import { isVoting, replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import { allowsSharing } from '../../../placement/state/enforced-rule.ts'
import type { Node } from '../../node/node.ts'
import { ALLOW_SHARING, sharingTexts } from './failure-domains.ts'
import { projectedData } from './node-data.ts'
import { requireNode, estimateMoves, problemsText, loadPlanningInput } from './preflight.ts'
import { expectReply, PROPAGATION_TIMEOUT_MS, proposeTask, proposeWithRetry } from './propose.ts'
import { taskInfo } from './tasks.ts'

const REPLACE_HINT = '. To exchange a machine without splitting shards, see "kvctl node replace"'

/**
 * Starts a drain or removal task, or returns the identical one that is running. `plan` makes it a
 * dry run.
 * @throws RingKvError NOT_FOUND, CONFLICT if the node cannot be drained, ALREADY_EXISTS, NO_QUORUM
 */
export async function drainNode(
  node: Node,
  { node: id, remove, lost, plan, by, together }: wire.DrainNodeRequest,
): Promise<wire.PlannedTask.$Properties> {
  const target = nodeId(id)
  const { intent, liveness } = requireNode(node.cluster, target)
  if (intent === 'removed') return { nothing: `node ${id} has already been removed` }
  const input = await loadPlanningInput(node)
  const descriptors = [...input.view.shards.descriptors()].filter((descriptor) => {
    return replicaOn(descriptor, target) !== undefined
  })
  if (!remove && intent === 'draining' && descriptors.length === 0) {
    // This node's view may not show an undrain yet. The command only returns the record.
    const same = { kind: 'set-node-liveness', node: target, from: liveness, to: liveness } as const
    const reply = await proposeWithRetry(node, same).catch((error: unknown) => {
      if (!hasCode(error, 'CONFLICT')) throw error
    })
    if (reply?.kind === 'node' && reply.node.intent === intent)
      return { nothing: `node ${id} is already drained` }
  }
  // Placement takes a few seconds to notice a failure. Accept a node that the listings already show
  // as suspect.
  if (lost && liveness === 'up' && !node.peers.isUnresponsive(target)) {
    throw new RingKvError('CONFLICT', `node ${id} is up, so its data is not lost: stop it first`)
  }
  const leaving = [target, ...together.map((other) => requireNode(node.cluster, nodeId(other)).id)]
  const { tasks } = await node.membership.placement.work()
  const taskOn = (of: NodeId): Task | undefined =>
    tasks.find(({ task: { state, request } }) => {
      return state === 'running' && 'node' in request && request.node === of
    })?.task
  const own = taskOn(target)
  const replacementOf = (of: NodeId): Task | undefined => {
    const task = taskOn(of)
    return task && successorAddress(task.request) !== undefined ? task : undefined
  }
  const orphaned = input.view
    .nodes()
    .filter(isBeingReplaced)
    .filter(({ successor }) => (remove || lost) && successor && leaving.includes(successor))
  const losesSuccessor = remove && orphaned.some((old) => old.id === target)
  // A replacement ends with the removal of the node, and has a target for its replicas.
  const replacement = lost && !losesSuccessor ? replacementOf(target) : undefined
  const request = { kind: remove ? 'remove' : 'drain', node: target } as const
  const isSame = own?.request.kind === request.kind && successorAddress(own.request) === undefined
  // The dry run of a group must find this, or the other nodes would start without this one.
  if (own && !isSame && !replacement && !(lost && remove) && (!plan || together.length > 0))
    throw taskInTheWay(own, target)
  const returning = orphaned.map((old) => old.id).filter((old) => !leaving.includes(old))
  const warnings = [
    ...(replacement ? [] : checkDrainable(target, leaving, descriptors, { ...input, returning })),
    ...returning.map((old) => `node ${old} loses its successor, and takes replicas again`),
  ]
  const { placement } = input.view
  const group = placement !== undefined && replicaOn(placement, target) ? [placement] : []
  const moves = [...group, ...descriptors].map(({ shard }) => ({
    shard,
    from: target,
    to: 0 as const,
  }))
  const all = [...input.view.shards.descriptors()].flatMap(({ shard, replicas }) => {
    const places = replicas.filter((each) => each.role === 'voter' && leaving.includes(each.node))
    return places.map((place) => ({ shard, from: place.node, to: 0 as const }))
  })
  const nodes = projectedData(all, input, { leaving })
  const planned = { ...estimateMoves(moves, input, warnings), nodes }
  if (plan) return planned
  if (lost) await declareDown(node, target)
  if (replacement) return { ...planned, task: taskInfo(replacement), existed: true }
  const end = async (task: Task | undefined, state: 'failed' | 'cancelled', note: string) => {
    if (task === undefined) return
    await proposeTask(node, { kind: 'task-end', at: node.clock.now(), task: task.id, state, note })
  }
  if (remove) {
    // If both nodes leave, their requests arrive in any order, and the first ends the replacement.
    for (const { id: old, successor } of orphaned) {
      if (old !== target && successor !== target) continue
      await end(replacementOf(old), 'failed', `its successor, node ${successor}, is being removed`)
    }
    if (lost && own?.request.kind === 'drain')
      await end(own, 'cancelled', 'the node is lost, and is being removed')
  }
  const at = node.clock.now()
  // Otherwise a replica could start for a node whose own request arrives a moment later.
  const others = together.length > 0 ? { together: leaving.slice(1) } : {}
  const task = await proposeTask(node, { kind: 'task-add', at, by, request, ...others })
  await waitForIntent(node, target, (current) => current !== 'member')
  return { ...planned, task: taskInfo(task), existed: task.createdAt !== at }
}

export function taskInTheWay({ id }: Task, node: NodeId): RingKvError {
  const message = `task ${id} is already running on node ${node}: wait for it, or cancel it first with "kvctl task cancel ${id}"`
  return new RingKvError('ALREADY_EXISTS', message)
}

/** Spares a node that does not respond the wait of `nodeDownAfter`. Its next report undoes this. */
export async function declareDown(node: Node, id: NodeId): Promise<void> {
  const { liveness, intent } = requireNode(node.cluster, id)
  if (liveness === 'down' || intent === 'removed') return
  const from = (from: NodeRecord['liveness']) =>
    proposeWithRetry(node, { kind: 'set-node-liveness', node: id, from, to: 'down' })
  await from(liveness).catch((error: unknown) => {
    // Placement has just noticed the failure too.
    if (liveness === 'up' && hasCode(error, 'CONFLICT')) return from('suspect')
    throw error
  })
}

/**
 * Makes the node accept replicas and leaders again. Replicas that were already moved are not moved
 * back.
 * @throws RingKvError NOT_FOUND, CONFLICT for a node that was removed, NO_QUORUM
 */
export async function undrainNode(
  node: Node,
  { node: id, plan }: wire.UndrainNodeRequest,
): Promise<wire.UndrainNodeResponse.$Properties> {
  const target = nodeId(id)
  const record = requireNode(node.cluster, target)
  let { intent } = record
  const wasEvicting = isEvictingLeaders(record, node.clock.peek())
  const { tasks } = await node.membership.placement.work()
  const running = tasks.find(({ task: { state, request } }) => {
    return state === 'running' && 'node' in request && request.node === target
  })
  // This node's view may not show a leader eviction or a drain yet.
  if (!plan) {
    const at = node.clock.now()
    const reply = await proposeWithRetry(node, { kind: 'rest-node', at, node: target, forMs: 0 })
    expectReply(reply, 'node')
    intent = reply.node.intent
  }
  if (running === undefined && intent === 'member') return { wasMember: !wasEvicting }
  if (intent === 'removed') {
    throw new RingKvError(
      'CONFLICT',
      `node ${id} has been permanently removed: it can only join as a new node`,
    )
  }
  const task = running?.task.id ?? 0
  if (plan) return { task }
  const end = { at: node.clock.now(), state: 'cancelled', note: 'the node was undrained' } as const
  const ended = task !== 0 && (await proposeTask(node, { kind: 'task-end', task, ...end }))
  // A completed drain leaves the node in the draining state, even if it completed just now.
  if (ended === false || ended.state === 'done') {
    await proposeWithRetry(node, { kind: 'set-node-intent', node: target, to: 'member' })
  }
  await waitForIntent(node, target, (current) => current === 'member')
  return { task }
}

/**
 * Evicts leaders from the node for `forMs`, and returns how many shards it still leads.
 * @throws RingKvError NOT_FOUND, CONFLICT for a node that was removed, NO_QUORUM
 */
export async function evictLeaders(
  node: Node,
  { node: id, forMs, plan }: wire.RestNodeRequest,
): Promise<wire.RestNodeResponse.$Properties> {
  const target = nodeId(id)
  requireNode(node.cluster, target)
  if (!plan) {
    const at = node.clock.now()
    await proposeWithRetry(node, { kind: 'rest-node', at, node: target, forMs })
  }
  const led = [...node.cluster.view.shards.descriptors()].filter((descriptor) => {
    const leadership = node.stats.leadership(descriptor)
    return leadership.kind === 'led' && leadership.by === target
  })
  return { leaders: led.length }
}

/** @throws RingKvError NOT_FOUND, INVALID_ARGUMENT, NO_QUORUM */
export async function checkRemoval(
  node: Node,
  { nodes }: wire.CheckRemovalRequest,
): Promise<wire.CheckRemovalResponse.$Properties> {
  if (nodes.length === 0) throw invalid('specify at least one node')
  const targets = nodes.map((id) => requireNode(node.cluster, nodeId(id)).id)
  return { problems: [...removalProblems(targets, await loadPlanningInput(node))] }
}

/**
 * Rejects a drain that could never finish. Returns warnings about the violations of the
 * failure-domain rule that exist, or that the drain would cause because sharing is allowed.
 * @param leaving `target`, and the nodes that are drained with it
 */
function checkDrainable(
  target: NodeId,
  leaving: readonly NodeId[],
  descriptors: readonly Descriptor[],
  input: RemovalInput,
): string[] {
  const { view, replicas } = input
  const refuse = (why: string): never => {
    throw new RingKvError('CONFLICT', `node ${target} cannot be drained: ${why}`)
  }
  const problems = [...withoutMajority(descriptors, input), ...drainProblems(leaving, input)]
  const lacksTarget = problems.some(({ code }) => code === 'NO_TARGET')
  if (problems.length > 0) refuse(problemsText(problems) + (lacksTarget ? REPLACE_HINT : ''))
  const caused = [...drainSharing(leaving, input)].map(([label, shards]) => {
    const text = `${shardsText(shards)} would have too many replicas in one ${label}`
    if (allowsSharing(view)) return text
    return refuse(
      `${text}: add a node in another ${label} first, or ${ALLOW_SHARING}${REPLACE_HINT}`,
    )
  })
  return [...sharingTexts(sharedDomains(view, replicas)), ...caused]
}

/** The shards that currently lack the quorum for a membership change. */
export function withoutMajority(
  descriptors: readonly Descriptor[],
  { view }: RemovalInput,
): RemovalProblem[] {
  return descriptors
    .filter(({ replicas }) => {
      const voters = replicas.filter(({ role }) => isVoting(role))
      const live = voters.filter(({ node }) => view.node(node)?.liveness === 'up')
      return live.length * 2 <= voters.length
    })
    .map(({ shard }) => ({ code: 'NO_QUORUM', shard, domain: '' }))
}

function waitForIntent(
  { membership: { placement }, cluster }: Node,
  target: NodeId,
  isWanted: (intent: NodeIntent) => boolean,
): Promise<void> {
  return placement.waitForMap(
    () => isWanted(cluster.view.node(target)!.intent),
    PROPAGATION_TIMEOUT_MS,
  )
}
