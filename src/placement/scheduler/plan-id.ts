/**
 * A plan's id is a hash of its moves. Applying a plan by id therefore executes exactly the moves
 * that were shown: the plan is recomputed, and a different id means that the cluster has changed
 * since.
 */
import type { TaskMove } from '../state/task.ts'

const OFFSET = 0xcbf29ce484222325n
const PRIME = 0x100000001b3n

/** 64-bit FNV-1a hash of the moves, independent of their order, as 16 hexadecimal digits. */
export function planId(moves: readonly TaskMove[]): string {
  let hash = OFFSET
  for (const byte of Buffer.from(moves.map(textOf).sort().join('\n'), 'utf8')) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * PRIME)
  }
  return hash.toString(16).padStart(16, '0')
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

function textOf({ shard, from, to }: TaskMove): string {
  return `${shard} ${from} ${to}`
}
