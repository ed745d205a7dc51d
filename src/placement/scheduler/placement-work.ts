/**
 * A report of placement's current and recent work, for the task and event listings of the Admin
 * service. The placement leader builds it on request. It is sent as JSON, so its field names are a
 * wire format.
 */
import { MalformedBytes } from '../../base/bytes.ts'
import type { ShardId, Timestamp } from '../../base/ids.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import { parseRecord, requireVersion } from '../commands/command.ts'
import type { Maintenance } from './observations.ts'
import { shardsToResize } from './replica-count.ts'
import { isSplit, progressOf } from './task-progress.ts'
import type { Waiting } from './waiting.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { currentStep, type Operator } from '../state/operator.ts'
import { readyMoves, splitsLeft } from '../state/planned-splits.ts'
import { moveState, type Task } from '../state/task.ts'

/** A number of replica moves or splits, with the total size of their shards. */
export interface Amount {
  readonly count: number
  readonly bytes: number
}

export interface TaskReport {
  /** The task. A long plan is truncated to its first moves. */
  readonly task: Task
  /** Remaining work. This and the following fields are filled in only for running tasks. */
  readonly left: Amount
  readonly done: number
  /** Moves that are no longer applicable because their shard has changed. */
  readonly dropped: number
  /** Work completed in the last minute, or since the task began if that was later. */
  readonly lately: Amount
  /** The length of that period. A leader of an earlier release omits it. */
  readonly latelyMs?: number
  /** The first blocked shards, with the reasons. */
  readonly waiting: readonly Waiting[]
}

export interface PlacementWork {
  /** All running tasks and the last few hundred finished ones, sorted by id. */
  readonly tasks: readonly TaskReport[]
  /** All running operators and the last few hundred finished ones, sorted by id. */
  readonly operators: readonly Operator[]
  /** The active maintenance windows. */
  readonly maintenance: readonly Maintenance[]
}

export interface WorkInput {
  readonly tasks: readonly Task[]
  readonly operators: readonly Operator[]
  readonly shards: ShardMap
  readonly placement: Descriptor | undefined
  /** Replica size of each shard, in bytes. Shards that have not been measured yet are missing. */
  readonly bytes: ReadonlyMap<ShardId, number>
  readonly waiting: readonly Waiting[]
  readonly maintenance: readonly Maintenance[]
  readonly now: Timestamp
}

const WORK_VERSION = 1
/**
 * Per-task limits on the listed entries: a plan may have thousands of moves, and there may be
 * hundreds of tasks.
 */
const MOVES_SHOWN = 100
const WAITING_SHOWN = 100
const RECENT_US = 60_000_000
const NOTHING: Amount = { count: 0, bytes: 0 }

export function placementWork(input: WorkInput): PlacementWork {
  const { operators, maintenance } = input
  return { tasks: input.tasks.map((task) => reportOf(task, input)), operators, maintenance }
}

function reportOf(task: Task, input: WorkInput): TaskReport {
  const { request } = task
  const shown =
    request.kind === 'move'
      ? { ...task, request: { ...request, moves: request.moves.slice(0, MOVES_SHOWN) } }
      : task
  if (task.state !== 'running') {
    return { task: shown, left: NOTHING, done: 0, dropped: 0, lately: NOTHING, waiting: [] }
  }
  const left = shardsLeft(task, input)
  const isOfTask = new Set(left)
  const { done, dropped } = progressOf(task, input.shards)
  // The sizes of the parts are unknown until a plan has split its shards.
  const isSplitting = request.kind === 'move' && splitsLeft(request, input.shards).length > 0
  const bytes = copiesData(request) && !isSplitting ? bytesOf(left, input) : 0
  const waiting = input.waiting.filter(({ shard }) => isOfTask.has(shard)).slice(0, WAITING_SHOWN)
  const since = Math.max(task.createdAt, input.now - RECENT_US)
  const lately = recentlyDone(task, since, input)
  const latelyMs = Math.max(1, Math.round((input.now - since) / 1000))
  return {
    task: shown,
    left: { count: left.length, bytes },
    done,
    dropped,
    lately,
    latelyMs,
    waiting,
  }
}

function copiesData(request: Task['request']): boolean {
  return request.kind === 'replicas' ? request.to > request.from : request.kind !== 'split'
}

/** The shard of each replica that still has to move, or the shard that still has to split. */
function shardsLeft(
  { request }: Task,
  { shards, placement }: Pick<WorkInput, 'shards' | 'placement'>,
): readonly ShardId[] {
  switch (request.kind) {
    case 'drain':
    case 'remove': {
      // A node that is only drained remains a placement voter until another node can replace it.
      const leaves = request.kind === 'remove' && placement !== undefined
      return [...(leaves ? [placement] : []), ...shards.descriptors()]
        .filter((descriptor) => replicaOn(descriptor, request.node) !== undefined)
        .map(({ shard }) => shard)
    }
    case 'move':
      if (splitsLeft(request, shards).length > 0) return request.moves.map(({ shard }) => shard)
      return readyMoves(request, shards)
        .filter((move) => moveState(move, shards) === 'left')
        .map(({ shard }) => shard)
    case 'replicas':
      return shardsToResize(shards, request.to)
    case 'split':
      return isSplit(request, shards) ? [] : [request.shard]
  }
}

/**
 * An operator does not record the node of the replica that it removed. Completed moves can
 * therefore be attributed to a drain only while it is the sole running drain.
 */
function recentlyDone({ request }: Task, since: number, input: WorkInput): Amount {
  const { operators, tasks } = input
  const drains = tasks.filter(({ state, request: { kind } }) => {
    return state === 'running' && (kind === 'drain' || kind === 'remove')
  })
  const moves = request.kind === 'move' ? readyMoves(request, input.shards) : []
  const shards = operators
    .filter((operator) => {
      const { state, changedAt, action, reason, shard } = operator
      // A replica no longer counts as left once it is swapped, seconds before its operator ends.
      const hasMoved = state === 'done' || currentStep(operator) === 'settle'
      if (!hasMoved || changedAt < since || action.kind !== 'replace') return false
      if (request.kind === 'move') {
        return moves.some((move) => move.shard === shard && move.to === action.add)
      }
      if (request.kind === 'replicas') return action.add === 0 || action.remove === 0
      return drains.length === 1 && (reason === 'vacate' || reason === 'repair')
    })
    .map(({ shard }) => shard)
  return { count: shards.length, bytes: copiesData(request) ? bytesOf(shards, input) : 0 }
}

function bytesOf(shards: readonly ShardId[], { bytes }: WorkInput): number {
  return shards.reduce((sum, shard) => sum + (bytes.get(shard) ?? 0), 0)
}

export function encodeWork(work: PlacementWork): Buffer {
  return Buffer.from(JSON.stringify({ version: WORK_VERSION, work }), 'utf8')
}

/**
 * @throws FatalError `format-unsupported` if the report has another format version
 * @throws MalformedBytes if the bytes were not written by `encodeWork`
 */
export function decodeWork(bytes: Uint8Array): PlacementWork {
  const { version, work } = parseRecord(bytes, 'placement work report')
  requireVersion('placement work report', version, WORK_VERSION)
  if (typeof work !== 'object' || work === null) {
    throw new MalformedBytes('placement work report has no body')
  }
  return work as PlacementWork
}
