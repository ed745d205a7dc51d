/** Crosses every action with the sizes and states of stored values, and the ways to send it. */
import { OPERATION_ACTIONS, OUTDATED_ACTIONS, type OperationAction } from './operations.ts'
import { REQUEST_ACTIONS, type RequestAction } from './requests.ts'
import { typesIn, type State } from './stored-set.ts'

export const SIZES = ['1 MB', '50 kB'] as const
export type Size = (typeof SIZES)[number]

/** All but the first are one transaction of the most operations. */
const OPERATION_SHAPES = ['many callers', 'one shard', 'across shards', 'one key'] as const
/** A transaction in one shard, which a follower misses, or after which a follower is killed. */
const RECOVERY_SHAPES = ['catch-up', 'restart'] as const

/** Many callers, each with a transaction of a few edits across shards. */
const CROWD = 'many across shards'

export type Shape =
  | (typeof OPERATION_SHAPES | typeof RECOVERY_SHAPES)[number]
  | typeof CROWD
  | 'one call'

export interface Case {
  readonly name: string
  readonly action: OperationAction | RequestAction
  readonly shape: Shape
  readonly size: Size
  readonly state: State
  /** In the sample, an action meets each size, and each shape of `OPERATION_SHAPES`. */
  readonly isSampled: boolean
}

/** The cases that load or compute the most. */
const ALWAYS_SAMPLED = new Set([
  'compare exists, one shard, 1 MB, uncached',
  'put with a context, one shard, 1 MB, with a merge base',
  'delete with a context, one shard, 1 MB, with a merge base',
  'delete, catch-up, 1 MB, uncached',
  'delete, restart, 1 MB, indexed',
  'remove, one key, 1 MB, uncached',
  'mergePatch, catch-up, 1 MB, indexed',
  'mergePatch, restart, 50 kB, indexed',
  'length, one shard, 1 MB, uncached',
  'mergePatch, many across shards, 1 MB, indexed',
  'commit after a count, many callers, 1 MB, indexed',
])

function shapesOf(action: Case['action']): readonly Shape[] {
  if (!('build' in action)) return ['each' in action ? 'many callers' : 'one call']
  if (action.effect === 'read') return OPERATION_SHAPES
  const shapes = [...OPERATION_SHAPES, ...RECOVERY_SHAPES]
  return action.effect === 'edit' ? [...shapes, CROWD] : shapes
}

export function isAcrossShards(shape: Shape): boolean {
  return shape === 'across shards' || shape === CROWD
}

export function isRecovery(shape: Shape): boolean {
  return RECOVERY_SHAPES.some((each) => each === shape)
}

function casesOf(action: Case['action'], actionAt: number): Case[] {
  const states = action.states.filter((state) =>
    typesIn(state).some((type) => action.types.includes(type)),
  )
  const isWrite = 'build' in action && action.effect !== 'read'
  return shapesOf(action).flatMap((shape, shapeAt) =>
    SIZES.flatMap((size, sizeAt) =>
      states.map((state, stateAt) => {
        const name = `${action.name}, ${shape}, ${size}, ${state}`
        // The states take turns. Writes are slow, so their sizes take turns too.
        const turn = (actionAt + shapeAt + sizeAt) / (isWrite ? SIZES.length : 1)
        const hasTurn = turn % states.length === stateAt && !isRecovery(shape) && shape !== CROWD
        const isSampled = hasTurn || ALWAYS_SAMPLED.has(name)
        return { name, action, shape, size, state, isSampled }
      }),
    ),
  )
}

/** The cases across shards come last, because a split is permanent. */
export const CASES: readonly Case[] = [
  ...OPERATION_ACTIONS,
  ...REQUEST_ACTIONS,
  ...OUTDATED_ACTIONS,
]
  .flatMap(casesOf)
  .sort((a, b) => Number(isAcrossShards(a.shape)) - Number(isAcrossShards(b.shape)))
