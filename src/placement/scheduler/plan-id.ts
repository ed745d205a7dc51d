/**
 * A plan's id is a hash of its moves and splits. Applying a plan by id therefore executes exactly
 * what was shown: the plan is recomputed, and a different id means that the cluster has changed
 * since.
 */
import { setHash } from '../state/set-hash.ts'
import type { TaskMove } from '../state/task.ts'

export function planId(moves: readonly TaskMove[], splits: readonly number[] = []): string {
  return setHash([...moves.map(textOf), ...splits.map(String)])
}

/** The difference between the plan that was shown and the current one. */
export function planDifference(
  shown: readonly TaskMove[],
  now: readonly TaskMove[],
): { readonly gone: readonly TaskMove[]; readonly added: readonly TaskMove[] } {
  const before = new Set(shown.map(textOf))
  const after = new Set(now.map(textOf))
  return {
    gone: shown.filter((move) => !after.has(textOf(move))),
    added: now.filter((move) => !before.has(textOf(move))),
  }
}

function textOf({ shard, from, to, token }: TaskMove): string {
  return `${shard} ${from} ${to}${token === undefined ? '' : ` ${token}`}`
}
