/** Estimates how long replica moves take, for the plans shown to administrators. */
import type { NodeId } from '../../base/ids.ts'
import { DEFAULT_OPERATOR_LIMITS } from './operator-limiter.ts'

/** Seconds of overhead per move: each operator step is polled once a second. */
const STEPS_S = 6

interface Move {
  /** Destination; 0 = the scheduler chooses it later. */
  readonly to: NodeId | 0
  readonly bytes: number
}

/**
 * Estimated seconds, assuming no other moves and no overloaded nodes.
 * @param receivers number of nodes that can receive the moves without a destination
 * @param bytesPerSecond a node's snapshot rate limit; 0 = unlimited
 */
export function moveSeconds(
  moves: readonly Move[],
  receivers: number,
  bytesPerSecond: number,
): number {
  const byNode = new Map<NodeId | 0, { count: number; bytes: number }>()
  for (const { to, bytes } of moves) {
    const sum = byNode.get(to) ?? { count: 0, bytes: 0 }
    byNode.set(to, { count: sum.count + 1, bytes: sum.bytes + bytes })
  }
  const times = [...byNode].map(([to, { count, bytes }]) => {
    const nodes = to === 0 ? Math.max(1, receivers) : 1
    const rounds = Math.ceil(count / nodes / DEFAULT_OPERATOR_LIMITS.snapshotsPerNode)
    const copying = bytesPerSecond === 0 ? 0 : bytes / nodes / bytesPerSecond
    return rounds * STEPS_S + copying
  })
  return Math.ceil(Math.max(0, ...times))
}
