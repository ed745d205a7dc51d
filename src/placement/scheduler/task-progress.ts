/**
 * Derives the progress of running tasks from the shard map: the work that remains, and which tasks
 * have finished.
 */
import type { NodeId, Timestamp } from '../../base/ids.ts'
import type { Command } from '../commands/command.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { adoptedLeft, sequelsOf } from '../state/adopted-moves.ts'
import { isBeingReplaced } from '../state/nodes.ts'
import type { Operator } from '../state/operator.ts'
import { nextSplits, readyMoves, splitsLeft, type ShardSplit } from '../state/planned-splits.ts'
import { moveState, type MoveState, type Task, type TaskMove } from '../state/task.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { shardsToResize } from './replica-count.ts'

export interface TaskProgress {
  /** Completed and total replica moves or splits. */
  readonly done: number
  readonly total: number
  /** Moves that are no longer applicable because their shard has changed. */
  readonly dropped: number
}

interface TaskEnd {
  readonly state: Command<'task-end'>['state']
  readonly note: string
}

/**
 * The remaining moves and splits that administrators requested, in request order.
 * @param running a plan counts on the moves of automatic balancing, so it does not preempt them
 */
export function requestedWork(
  tasks: readonly Task[],
  shards: ShardMap,
  running: readonly Operator[],
): { readonly moves: readonly TaskMove[]; readonly splits: readonly ShardSplit[] } {
  const moves: TaskMove[] = []
  const splits: ShardSplit[] = []
  const balancing = running.filter(({ reason, action }) => {
    return reason === 'balance' && action.kind === 'replace'
  })
  for (const { state, request } of tasks) {
    if (state !== 'running') continue
    if (request.kind === 'move') {
      const adopted = adoptedLeft(request, shards)
      const first = request.plan === '' ? [] : [...adopted, ...balancing]
      const held = new Set(first.map(({ shard }) => shard))
      splits.push(...nextSplits(request, shards).filter(({ shard }) => !held.has(shard)))
      moves.push(
        ...adopted,
        ...readyMoves(request, shards).filter((move) => {
          return !held.has(move.shard) && moveState(move, shards) === 'left'
        }),
      )
    } else if (request.kind === 'split' && !isSplit(request, shards)) splits.push(request)
  }
  return { moves, splits }
}

/**
 * For a drain only the remaining work is known, so `total` is the number of remaining replicas and
 * `done` is 0.
 */
export function progressOf({ request }: Task, shards: ShardMap): TaskProgress {
  switch (request.kind) {
    case 'drain':
    case 'remove':
      return { done: 0, total: replicasOn(shards, request.node), dropped: 0 }
    case 'replicas': {
      // Splits add work, and a superseded change may have done some of it.
      const left = shardsToResize(shards, request.to).length
      const total = Math.max(left, shards.size * Math.abs(request.to - request.from))
      return { done: total - left, total, dropped: 0 }
    }
    case 'split':
      return { done: Number(isSplit(request, shards)), total: 1, dropped: 0 }
    case 'move': {
      const states = readyMoves(request, shards).map((move) => moveState(move, shards))
      const count = (of: string): number => states.filter((state) => state === of).length
      const adopted = request.adopted?.length ?? 0
      return {
        done: count('done') + adopted - adoptedLeft(request, shards).length,
        total: request.moves.length + adopted,
        dropped: count('void'),
      }
    }
  }
}

/**
 * Nodes being removed that no longer hold any data shard. They may still be members of the
 * placement group.
 */
export function emptiedNodes(tasks: readonly Task[], shards: ShardMap): readonly NodeId[] {
  return tasks
    .filter(({ state }) => state === 'running')
    .flatMap(({ request }) => (request.kind === 'remove' ? [request.node] : []))
    .filter((node) => replicasOn(shards, node) === 0)
}

/**
 * The commands that end finished tasks. A task succeeds only if all of its moves were made.
 * @param operators running operators and the history
 * @param isGroupBusy whether the placement group is changing its members (`isGroupChanging`)
 */
export function endedTasks(
  tasks: readonly Task[],
  view: Pick<ClusterView, 'node' | 'shards' | 'placement'>,
  operators: readonly Operator[],
  now: Timestamp,
  isGroupBusy = false,
): readonly Command<'task-end'>[] {
  // The cluster rejects a removed node's messages, so the node must leave the placement group
  // first. A drain waits for that only if another node can take over.
  const isNeeded = ({ request }: Task): boolean => {
    if (request.kind === 'replicas')
      return isGroupBusy || hasOrphanedLearner(view.shards, operators)
    if (request.kind === 'remove' && view.node(request.node)?.successor === 0) return true
    const leaves = request.kind === 'remove' || (request.kind === 'drain' && isGroupBusy)
    return leaves && view.placement?.replicas.some(({ node }) => node === request.node) === true
  }
  return tasks
    .filter((task) => task.state === 'running')
    .flatMap((task) => {
      const end =
        undrained(task, view) ??
        lostSuccessor(task, view) ??
        (isNeeded(task) ? undefined : endOf(task, view, operators))
      return end === undefined
        ? []
        : [{ kind: 'task-end', at: now, task: task.id, ...end } as const]
    })
}

/** An undrain misses a task that starts after it has looked for one, but still undoes its drain. */
function undrained({ request }: Task, view: Pick<ClusterView, 'node'>): TaskEnd | undefined {
  const node = 'node' in request ? view.node(request.node) : undefined
  return node?.intent === 'member' && !isBeingReplaced(node)
    ? { state: 'cancelled', note: 'the node was undrained' }
    : undefined
}

/** A replacement fails if its successor has been removed. The old node is then a member again. */
function lostSuccessor({ request }: Task, view: Pick<ClusterView, 'node'>): TaskEnd | undefined {
  const successor = request.kind === 'remove' ? view.node(request.node)?.successor : undefined
  return successor && view.node(successor)?.intent === 'removed'
    ? { state: 'failed', note: `its successor, node ${successor}, was removed` }
    : undefined
}

/** Whether a learner that a cancelled operator has added is still to be removed. */
function hasOrphanedLearner(shards: ShardMap, operators: readonly Operator[]): boolean {
  const adding = operators.filter(({ state, action }) => {
    return state === 'running' && action.kind === 'replace' && action.add !== 0
  })
  const owned = new Set(adding.map(({ shard }) => shard))
  return shards
    .slots()
    .some((slot) => shards.hasLearnerAt(slot) && !owned.has(shards.shardAt(slot)))
}

/** Undefined while the task has work left. */
function endOf(
  task: Task,
  view: Pick<ClusterView, 'node' | 'shards'>,
  operators: readonly Operator[],
): TaskEnd | undefined {
  const { request } = task
  if (request.kind !== 'move') {
    const { done, total } = progressOf(task, view.shards)
    return done < total ? undefined : { state: 'done', note: '' }
  }
  const { adopted = [] } = request
  const waiting = adoptedLeft(request, view.shards)
  const lost = waiting.find(({ to }) => view.node(to)?.intent === 'removed')
  if (lost !== undefined)
    return { state: 'failed', note: `the plan counted on node ${lost.to}, which was removed` }
  if (splitsLeft(request, view.shards).length > 0) return undefined
  // The outcome of an adopted move that has sequels shows in theirs.
  const judged = adopted.filter((move) => {
    return waiting.includes(move) || sequelsOf(move, request, view.shards).length === 0
  })
  const dropped: TaskMove[] = []
  for (const move of [...judged, ...readyMoves(request, view.shards)]) {
    const outcome = outcomeOf(move, task, view, operators)
    if (outcome === 'left') return undefined
    if (outcome === 'void') dropped.push(move)
  }
  const [first] = dropped
  if (first === undefined) return { state: 'done', note: '' }
  const count = `${dropped.length} of ${request.moves.length + adopted.length} moves were no longer applicable`
  const why =
    view.node(first.to)?.intent === 'removed'
      ? `node ${first.to} was removed`
      : `the replicas of shard ${first.shard} changed`
  return { state: 'failed', note: `${count}: ${why}` }
}

/** `moveState`, refined with the node registry and the operator history. */
function outcomeOf(
  move: TaskMove,
  { createdAt, request }: Task,
  view: Pick<ClusterView, 'node' | 'shards'>,
  operators: readonly Operator[],
): MoveState {
  const state = moveState(move, view.shards)
  if (state === 'done') return state
  if (state === 'left') return view.node(move.to)?.intent === 'removed' ? 'void' : state
  const isAdopted = request.kind === 'move' && request.adopted?.includes(move) === true
  const own = operators.filter(({ shard, action, reason }) => {
    const isRequested = (isAdopted || reason === 'asked') && action.kind === 'replace'
    return isRequested && shard === move.shard && action.add === move.to
  })
  // During a swap both nodes may have a voter.
  if (own.some((operator) => operator.state === 'running')) return 'left'
  // The move completed, but the replica moved again while the task's other moves were running.
  const hasArrived =
    (move.from === 0 || !isOn(view.shards, move.shard, move.from)) &&
    own.some(
      (operator) =>
        operator.state === 'done' &&
        (isAdopted ? operator.changedAt : operator.createdAt) >= createdAt,
    )
  return hasArrived ? 'done' : 'void'
}

function isOn(shards: ShardMap, shard: TaskMove['shard'], node: NodeId): boolean {
  return shards.byShard(shard)?.replicas.some((place) => place.node === node) === true
}

/** Number of replicas on the node, in any role. */
export function replicasOn(shards: ShardMap, node: NodeId): number {
  let count = 0
  for (const slot of shards.slots()) {
    for (let position = 0; position < shards.replicaCountAt(slot); position++) {
      if (shards.nodeAt(slot, position) === node) count++
    }
  }
  return count
}

/** Whether a shard boundary exists at the requested token. */
export function isSplit({ token }: ShardSplit, shards: ShardMap): boolean {
  const slot = shards.slotOf(token as Parameters<ShardMap['slotOf']>[0])
  return slot >= 0 && shards.startAt(slot) === token
}
