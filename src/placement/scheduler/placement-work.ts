/**
 * A report of placement's current and recent work, for the task and event listings of the Admin
 * service. The placement leader builds it on request. It is sent as JSON, so its field names are a
 * wire format.
 */
import { MalformedBytes } from '../../base/bytes.ts'
import type { NodeId, ReplicaId, ShardId, Timestamp } from '../../base/ids.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import { parseRecord } from '../../base/parse-record.ts'
import { requireVersion } from '../commands/command.ts'
import { copiedFraction, RECENT_US, type CopySample } from './copy-progress.ts'
import type { Maintenance } from './observations.ts'
import { shardsToResize } from './replica-count.ts'
import { isSplit, progressOf } from './task-progress.ts'
import type { Waiting } from './waiting.ts'
import type { ShardMap } from '../map/shard-map.ts'
import { adoptedLeft } from '../state/adopted-moves.ts'
import { currentStep, type Operator } from '../state/operator.ts'
import { currentMoves, partsLeft } from '../state/planned-splits.ts'
import { moveState, type Task } from '../state/task.ts'

/** A number of replica moves or splits, with the bytes of their copies. */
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
  /** The length of that period. */
  readonly latelyMs?: number
  /** The ids of the running operators that do its work. */
  readonly operators?: readonly number[]
  /** The first blocked shards, with the reasons. */
  readonly waiting: readonly Waiting[]
}

export interface PlacementWork {
  /** All running tasks and the last few hundred finished ones, sorted by id. */
  readonly tasks: readonly TaskReport[]
  /** All running operators and the last few hundred finished ones, sorted by id. */
  readonly operators: readonly Operator[]
  /** The size of each running operator's shard, by operator id. */
  readonly operatorBytes: Readonly<Record<number, number>>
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
  /** The start of the period over which rates are measured; undefined on a new leader. */
  readonly earlier: CopySample | undefined
  /** The node of a current or recently removed replica. */
  readonly nodeOfReplica: (shard: ShardId, replica: ReplicaId) => NodeId | undefined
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
const NOTHING: Amount = { count: 0, bytes: 0 }

export function placementWork(input: WorkInput): PlacementWork {
  const { operators, maintenance } = input
  const tasks = input.tasks.map((task) => reportOf(task, input))
  const sizes = operators
    .filter(({ state }) => state === 'running')
    .map(({ id, shard }) => [id, input.bytes.get(shard) ?? 0] as const)
  return { tasks, operators, operatorBytes: Object.fromEntries(sizes), maintenance }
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
  const own = operatorsOf(task, input)
  const bytes = copiesData(request) ? bytesLeft(task, left, own, input) : 0
  const waiting = input.waiting.filter(({ shard }) => isOfTask.has(shard)).slice(0, WAITING_SHOWN)
  // The wait for the first move, as for a successor, says nothing about the rate of the copies.
  const first =
    own.find(({ createdAt, state }) => state === 'running' || createdAt >= task.createdAt) ?? task
  const since = Math.max(first.createdAt, input.earlier?.at ?? input.now - RECENT_US)
  const lately = recentlyDone(own, since, input)
  const latelyMs = Math.max(1, Math.round((input.now - since) / 1000))
  return {
    task: shown,
    left: { count: left.length, bytes },
    done,
    dropped,
    lately,
    latelyMs,
    operators: own.filter(({ state }) => state === 'running').map(({ id }) => id),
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
    case 'move': {
      const adopted = adoptedLeft(request, shards).map(({ shard }) => shard)
      const own = currentMoves(request, shards).filter((move) => {
        return adopted.includes(move.shard) || moveState(move, shards) === 'left'
      })
      return [...adopted, ...own.map(({ shard }) => shard)]
    }
    case 'replicas':
      return shardsToResize(shards, request.to)
    case 'split':
      return isSplit(request, shards) ? [] : [request.shard]
  }
}

/** The operators, running or ended, that move replicas as the task requires. */
function operatorsOf({ request }: Task, input: WorkInput): Operator[] {
  const moves =
    request.kind === 'move'
      ? [...(request.adopted ?? []), ...currentMoves(request, input.shards)]
      : []
  return input.operators.filter(({ action, shard }) => {
    if (action.kind !== 'replace') return false
    if (request.kind === 'replicas') return action.add === 0 || action.remove === 0
    if ('node' in request)
      return action.remove !== 0 && input.nodeOfReplica(shard, action.remove) === request.node
    return moves.some((move) => move.shard === shard && move.to === action.add)
  })
}

/** A replica no longer counts as left once it is swapped, seconds before its operator ends. */
function hasMoved(operator: Operator): boolean {
  return operator.state === 'done' || currentStep(operator) === 'settle'
}

function isBeforeSwap({ state, shard, action }: Operator, shards: ShardMap): boolean {
  const descriptor = shards.byShard(shard)
  if (state !== 'running' || action.kind !== 'replace' || action.add === 0) return false
  return descriptor !== undefined && replicaOn(descriptor, action.add)?.role !== 'voter'
}

function bytesLeft(
  { request }: Task,
  left: readonly ShardId[],
  own: readonly Operator[],
  { bytes, shards }: WorkInput,
): number {
  const parts = request.kind === 'move' ? partsLeft(request, shards) : undefined
  const sizeOf = (shard: ShardId): number => (bytes.get(shard) ?? 0) / (parts?.get(shard) ?? 1)
  const whole = (shard: ShardId): number => bytes.get(shard) ?? 0
  // An adopted move copies its shard before the splits.
  const adopted = request.kind === 'move' ? adoptedLeft(request, shards) : []
  const unsplit = adopted.reduce((sum, { shard }) => sum + whole(shard) - sizeOf(shard), 0)
  const copied = own
    .filter((operator) => isBeforeSwap(operator, shards) && left.includes(operator.shard))
    .reduce((sum, operator) => sum + whole(operator.shard) * copiedFraction(operator), 0)
  return Math.max(0, Math.round(left.reduce((sum, shard) => sum + sizeOf(shard), unsplit) - copied))
}

function recentlyDone(own: readonly Operator[], since: number, input: WorkInput): Amount {
  const recent = own.filter(({ changedAt }) => changedAt >= since)
  let bytes = 0
  for (const operator of recent) {
    const gained = copiedFraction(operator) - (input.earlier?.fractions.get(operator.id) ?? 0)
    bytes += Math.max(0, gained) * (input.bytes.get(operator.shard) ?? 0)
  }
  return { count: recent.filter(hasMoved).length, bytes: Math.round(bytes) }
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
