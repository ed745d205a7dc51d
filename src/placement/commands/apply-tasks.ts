/**
 * Applies the commands that start and end tasks. A task and the node intent that it implies change
 * atomically, in one log entry.
 */
import { hasRule } from '../state/version-rules.ts'
import { timestamp, type NodeId, type Timestamp } from '../../base/ids.ts'
import { setNodeIntent } from './apply-nodes.ts'
import type { Command } from './command.ts'
import { conditionOf, isBeingReplaced, mayHoldReplicas } from '../state/nodes.ts'
import { cancelOperator, mayCancel, requestProblem } from '../state/operator.ts'
import {
  DONE,
  reject,
  type EntityChanges,
  type Outcome,
  type PlacementState,
} from '../state/placement-state.ts'
import {
  moveProblem,
  successorAddress,
  type NodeOrShardRequest,
  type Task,
  type TaskMove,
  type TaskRequest,
} from '../state/task.ts'
import { readyMoves, splitsLeft } from '../state/planned-splits.ts'
import { STORED_NOTES } from '../state/stored-notes.ts'
import { nodeAt, successionProblem, withSuccessor } from '../state/successors.ts'

/**
 * Number of finished tasks retained for the event history, and the maximum number of running tasks.
 */
const ENDED_TASKS_MAX = 256
const RUNNING_TASKS_MAX = 64
/** Maximum number of inapplicable moves that a rejection lists. */
const NAMED_PROBLEMS = 5

export function newTask(id: number, request: TaskRequest, by: string, at: Timestamp): Task {
  return { id, request, by, state: 'running', note: '', createdAt: at, endedAt: timestamp(0) }
}

/** Idempotent: an identical request returns the task that is already running. */
export function addTask(state: PlacementState, command: Command<'task-add'>): Outcome {
  const { at, by } = command
  const request = requestOf(command.request)
  const running = [...state.tasks.values()].filter((task) => task.state === 'running')
  const address = successorAddress(request)
  // A wrong address can be corrected, in the task or on the successor. Cancelling the task first
  // would let balancing begin.
  const isCorrection =
    address !== undefined && 'node' in request && state.view.node(request.node)?.successor === 0
  const same = running.find((task) => JSON.stringify(task.request) === JSON.stringify(request))
  if (same !== undefined && !isCorrection) return { reply: { kind: 'task', task: same } }
  if (running.length >= RUNNING_TASKS_MAX && !isCorrection) {
    return reject(
      'OVERLOADED',
      `the limit of ${running.length} running tasks is reached: cancel some, or wait until they finish`,
    )
  }
  const task = newTask(state.next.task, request, by, at)
  if (request.kind !== 'drain' && request.kind !== 'remove') {
    const problem = problemOf(state, request)
    return problem === undefined ? storeTask(state, task) : reject('CONFLICT', problem)
  }
  const { node } = request
  if (request.kind === 'remove' && state.view.node(node)?.intent === 'removed') {
    const note = STORED_NOTES.alreadyRemoved(node)
    return storeTask(state, { ...task, state: 'done', note, endedAt: at })
  }
  const conflicting = running.find(
    (other) => 'node' in other.request && other.request.node === node,
  )
  if (conflicting !== undefined && !isCorrection) {
    return reject(
      'ALREADY_EXISTS',
      `task ${conflicting.id} is already running on node ${node}: cancel it first`,
    )
  }
  if (address !== undefined)
    return startReplacement(state, { ...(conflicting ?? task), request }, node, address)
  const intent = setNodeIntent(state, { kind: 'set-node-intent', node, to: 'draining' })
  if (intent.reply.kind === 'error') return intent
  const others = state.view.nodes().filter((other) => {
    const isFree = other.id !== node && other.intent === 'member' && !isBeingReplaced(other)
    return isFree && command.together?.includes(other.id) === true
  })
  if (others.length === 0) return storeTask(state, task, intent.changes)
  const draining = others.map((other) => ({ ...other, intent: 'draining' }) as const)
  return storeTask(state, task, { nodes: [...(intent.changes?.nodes ?? []), ...draining] })
}

function startReplacement(state: PlacementState, task: Task, id: NodeId, address: string): Outcome {
  const { view, tasks } = state
  const node = view.node(id)
  if (node === undefined) return reject('NOT_FOUND', `there is no node ${id}`)
  const problem = successionProblem(view, tasks.values(), id, address)
  if (problem !== undefined) return reject('CONFLICT', problem)
  return storeTask(state, task, { nodes: [withSuccessor(node, nodeAt(view, address)?.id ?? 0)] })
}

/**
 * Completing a removal marks the node as removed; cancelling it makes the node a member again.
 * Cancelling a move task also cancels its operators, where that is still possible. Cancelling a
 * change of the replication factor restores the previous factor.
 */
export function endTask(state: PlacementState, command: Command<'task-end'>): Outcome {
  const { at, state: end, note } = command
  const task = state.tasks.get(command.task)
  if (task === undefined) {
    return reject(
      'NOT_FOUND',
      `there is no task ${command.task}, or it has been dropped from the history`,
    )
  }
  if (task.state !== 'running') return { reply: { kind: 'task', task } }
  const to = intentAfter(task.request, end)
  const node = 'node' in task.request ? task.request.node : undefined
  const intent =
    to === undefined || node === undefined
      ? undefined
      : setNodeIntent(state, { kind: 'set-node-intent', node, to })
  if (intent?.reply.kind === 'error') return intent
  if (end === 'cancelled') cancelMoves(state, task.request, note, at)
  if (end === 'cancelled' && task.request.kind === 'replicas') {
    state.cluster = { ...state.cluster!, replicas: task.request.from }
  }
  return storeTask(state, { ...task, state: end, note, endedAt: at }, intent?.changes)
}

/**
 * Only move tasks need this: the scheduler cancels a drain's operators once the node is a member
 * again.
 */
function cancelMoves(
  { operators, view }: PlacementState,
  request: TaskRequest,
  note: string,
  at: Task['endedAt'],
): void {
  if (request.kind !== 'move') return
  const mayCancelEarly = hasRule(view.clusterVersion, 'cancelsDespiteSplits')
  if (!mayCancelEarly && splitsLeft(request, view.shards).length > 0) return
  const moves = readyMoves(request, view.shards)
  for (const operator of operators.values()) {
    const { id, shard, action, reason } = operator
    if (action.kind !== 'replace' || reason !== 'asked') continue
    const isOfTask = moves.some((move) => move.shard === shard && move.to === action.add)
    if (!isOfTask || !mayCancel(operator, view.shards.byShard(shard))) continue
    operators.set(id, cancelOperator(operator, note, at))
  }
}

function intentAfter(
  { kind }: TaskRequest,
  end: Command<'task-end'>['state'],
): 'removed' | 'member' | undefined {
  if (kind !== 'drain' && kind !== 'remove') return undefined
  if (end !== 'done') return 'member'
  return kind === 'remove' ? 'removed' : undefined
}

/** Stores the task. This mutates the state, so call it only after all checks have passed. */
export function storeTask(state: PlacementState, task: Task, changes?: EntityChanges): Outcome {
  state.tasks.set(task.id, task)
  state.next.task = Math.max(state.next.task, task.id + 1)
  const ended = [...state.tasks.values()]
    .filter((other) => other.state !== 'running')
    .sort((a, b) => a.endedAt - b.endedAt || a.id - b.id)
  for (const { id } of ended.slice(0, Math.max(0, ended.length - ENDED_TASKS_MAX))) {
    state.tasks.delete(id)
  }
  const reply = { kind: 'task', task } as const
  return changes === undefined ? { reply } : { reply, changes }
}

/** Copies field by field, so that unknown fields do not enter the replicated state. */
export function storePlan(state: PlacementState, { plan }: Command<'store-plan'>): Outcome {
  state.balancePlan = plan && {
    hosts: plan.hosts,
    splits: plan.splits,
    moves: plan.moves.map(moveOf),
  }
  return DONE
}

function moveOf<From extends NodeId | 0>({ shard, from, to, token }: TaskMove & { from: From }) {
  return { shard, from, to, ...(token === undefined ? {} : { token }) }
}

/** A plan is accepted as a whole or not at all, so every move in it must be applicable now. */
function problemOf(
  { view }: PlacementState,
  request: Extract<TaskRequest, { kind: 'move' | 'split' }>,
): string | undefined {
  if (request.kind === 'split') {
    const descriptor = view.shards.byShard(request.shard)
    if (descriptor === undefined) return `there is no shard ${request.shard}`
    return requestProblem({ kind: 'split', token: request.token }, descriptor)
  }
  const adopted = new Set(request.adopted?.map(({ shard }) => shard))
  const problems = request.moves
    .map((move) => {
      const node = view.node(move.to)
      if (node === undefined) return `there is no node ${move.to}`
      if (!mayHoldReplicas(node)) return `node ${node.id} is ${conditionOf(node)}`
      // The map does not show the replicas that the move starts from yet.
      if (adopted.has(move.shard)) return undefined
      return moveProblem(move, view.shards.byShard(move.shard))
    })
    .filter((problem) => problem !== undefined)
  if (problems.length === 0) return undefined
  const more = problems.length - NAMED_PROBLEMS
  const named = problems.slice(0, NAMED_PROBLEMS).join('; ')
  return `the plan is no longer applicable: ${named}${more > 0 ? `; and ${more} more` : ''}`
}

/**
 * Copies field by field, so that unknown fields of the request do not enter the replicated state.
 */
function requestOf(request: NodeOrShardRequest): NodeOrShardRequest {
  switch (request.kind) {
    case 'drain':
    case 'remove': {
      const successor = successorAddress(request)
      return { kind: request.kind, node: request.node, ...(successor && { successor }) }
    }
    case 'split':
      return { kind: 'split', shard: request.shard, token: request.token }
    case 'move': {
      const moves = request.moves.map(moveOf)
      const { plan, splits = [], adopted = [] } = request
      return {
        kind: 'move',
        plan,
        moves,
        ...(splits.length === 0 ? {} : { splits }),
        ...(adopted.length === 0 ? {} : { adopted: adopted.map(moveOf) }),
      }
    }
  }
}
