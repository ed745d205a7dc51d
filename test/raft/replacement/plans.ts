/** The sequences of replacements that are explored. */
import { replicaId } from '../../../src/base/ids.ts'
import type { Replacement } from './operator.ts'

export interface Plan {
  readonly name: string
  /** Number of initial voters. Their ids start at 1. */
  readonly voters: number
  /** Total number of replicas over the whole run. */
  readonly replicas: number
  readonly replacements: readonly Replacement[]
}

function replace(add: readonly number[], remove: readonly number[]): Replacement {
  return { add: add.map(replicaId), remove: remove.map(replicaId) }
}

/** Replica 1 is usually the first leader, so replacing it exercises the replacement of a leader. */
export const PLANS: readonly Plan[] = [
  { name: 'one of 3 is replaced', voters: 3, replicas: 4, replacements: [replace([4], [3])] },
  { name: 'the leader is replaced', voters: 3, replicas: 4, replacements: [replace([4], [1])] },
  {
    name: 'one is replaced, and another right after it',
    voters: 3,
    replicas: 5,
    replacements: [replace([4], [3]), replace([5], [2])],
  },
  {
    name: 'all of 3 are replaced',
    voters: 3,
    replicas: 6,
    replacements: [replace([4], [1]), replace([5], [2]), replace([6], [3])],
  },
  {
    name: '3 become 4, then 5',
    voters: 3,
    replicas: 5,
    replacements: [replace([4], []), replace([5], [])],
  },
  { name: '5 become 3 at once', voters: 5, replicas: 5, replacements: [replace([], [4, 1])] },
  {
    name: '5 become 4, then 3',
    voters: 5,
    replicas: 5,
    replacements: [replace([], [5]), replace([], [1])],
  },
  { name: '4 become 3', voters: 4, replicas: 4, replacements: [replace([], [4])] },
]
