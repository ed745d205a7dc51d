/** Estimates how long replica moves take, for the plans shown to administrators. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import { DEFAULT_OPERATOR_LIMITS } from './operator-limiter.ts'

/** Seconds of overhead per move: each operator step is polled once a second. */
const STEPS_S = 6

interface Move {
  readonly shard: ShardId
  /** Distinguishes the parts of a shard that is split first, which move independently. */
  readonly token?: number
  /** The node that sends the snapshot, which is the shard's leader; 0 = unknown. */
  readonly sender: NodeId | 0
  /** Destination; 0 = the scheduler chooses it later. */
  readonly to: NodeId | 0
  readonly bytes: number
}

/**
 * Estimated seconds, assuming no other moves and no overloaded nodes. It is the time of the
 * tightest bottleneck: a sender's rate limit, the snapshot slots of a node, the operator slots of
 * the cluster, or a shard, whose moves run one after another.
 * @param nodes number of nodes that share the moves without a sender or without a destination
 * @param bytesPerSecond a node's rate limit for sending snapshots; 0 = unlimited
 */
export function moveSeconds(moves: readonly Move[], nodes: number, bytesPerSecond: number): number {
  const { snapshotsPerNode, operators } = DEFAULT_OPERATOR_LIMITS
  const shareOf = (node: number): number => (node === 0 ? Math.max(1, nodes) : 1)
  /** The time of moves that share `slots`, and the rate limits of `senders` nodes. */
  const secondsOf = (group: readonly Move[], slots: number, senders: number): number => {
    const bytes = group.reduce((sum, move) => sum + move.bytes, 0)
    const copying = bytesPerSecond === 0 ? 0 : bytes / senders / bytesPerSecond
    return Math.ceil(group.length / slots) * STEPS_S + copying
  }
  const times = [secondsOf(moves, operators, operators)]
  for (const ofShard of groupsOf(moves, 'shard').values()) {
    for (const group of groupsOf(ofShard, 'token').values()) times.push(secondsOf(group, 1, 1))
  }
  for (const [node, group] of groupsOf(moves, 'sender')) {
    times.push(secondsOf(group, snapshotsPerNode * shareOf(node), shareOf(node)))
  }
  for (const [node, group] of groupsOf(moves, 'to')) {
    const slots = snapshotsPerNode * shareOf(node)
    times.push(secondsOf(group, slots, slots))
  }
  return Math.ceil(times.reduce((longest, time) => Math.max(longest, time)))
}

function groupsOf(
  moves: readonly Move[],
  by: 'shard' | 'token' | 'sender' | 'to',
): Map<number, Move[]> {
  const groups = new Map<number, Move[]>()
  for (const move of moves) {
    addTo(groups, move[by] ?? 0, move)
  }
  return groups
}
