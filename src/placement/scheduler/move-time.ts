/** Estimates how long replica moves take, for the plans shown to administrators. */
import type { NodeId, ShardId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import type { CpuLoad } from './cpu-load.ts'
import { DEFAULT_OPERATOR_LIMITS } from './operator-limiter.ts'

/** The seconds that the steps of a move take, apart from copying its data. */
const STEPS_S = 0.6
/** The CPU seconds that copying takes on each side, for a byte and for a key. */
const CPU_S = { byte: 15e-9, key: 20e-6 }
/** A copy gets this share of the node's CPU even if none is spare. */
const CPU_SHARE_MIN = 0.15

/** How fast a node can copy replicas under its present load. */
export interface NodePace {
  /** Its limit for sending snapshots, in bytes per second; 0 = unlimited. */
  readonly snapshotRate: number
  /** The cores that a copy can expect; see `coresForCopy`. */
  readonly cores: number
}

/** A node without a measurement is taken to be idle. */
export function coresForCopy(load: CpuLoad | undefined): number {
  return Math.max(CPU_SHARE_MIN, load?.spare ?? 1) * (load?.quota ?? 1)
}

interface Move {
  readonly shard: ShardId
  /** Distinguishes the parts of a shard that is split first, which move independently. */
  readonly token?: number
  /** The node that sends the snapshot, which is the shard's leader; 0 = unknown. */
  readonly sender: NodeId | 0
  /** Destination; 0 = the scheduler chooses it later. */
  readonly to: NodeId | 0
  readonly bytes: number
  readonly keys: number
}

/**
 * Estimated seconds, assuming that the load stays and that there are no other moves. It is the time
 * of the tightest bottleneck: a sender's rate limit, the CPU or the snapshot slots of a node, the
 * operator slots of the cluster, or a shard, whose moves run one after another.
 * @param nodes number of nodes that share the moves without a sender or without a destination
 * @param paceOf returns that of a typical node for 0
 */
export function moveSeconds(
  moves: readonly Move[],
  nodes: number,
  paceOf: (node: NodeId | 0) => NodePace,
): number {
  const { snapshotsPerNode, operators } = DEFAULT_OPERATOR_LIMITS
  const shareOf = (node: number): number => (node === 0 ? Math.max(1, nodes) : 1)
  const cpuSeconds = ({ bytes, keys }: Move, node: NodeId | 0): number =>
    (bytes * CPU_S.byte + keys * CPU_S.key) / paceOf(node).cores
  const receiving = (move: Move): number => cpuSeconds(move, move.to)
  const sending = (move: Move): number => {
    const { snapshotRate } = paceOf(move.sender)
    const paced = snapshotRate === 0 ? 0 : move.bytes / snapshotRate
    return Math.max(paced, cpuSeconds(move, move.sender))
  }
  const copying = (move: Move): number => Math.max(sending(move), receiving(move))
  /** The time of moves that share `slots`, and of which `parallel` copy at full speed at once. */
  const secondsOf = (group: readonly Move[], slots: number, parallel: number, of = copying) => {
    const seconds = group.reduce((sum, move) => sum + of(move), 0)
    return Math.ceil(group.length / slots) * STEPS_S + seconds / parallel
  }
  const times = [secondsOf(moves, operators, operators)]
  for (const ofShard of groupsOf(moves, 'shard').values()) {
    for (const group of groupsOf(ofShard, 'token').values()) times.push(secondsOf(group, 1, 1))
  }
  for (const [node, group] of groupsOf(moves, 'sender')) {
    times.push(secondsOf(group, snapshotsPerNode * shareOf(node), shareOf(node), sending))
  }
  for (const [node, group] of groupsOf(moves, 'to')) {
    const slots = snapshotsPerNode * shareOf(node)
    times.push(secondsOf(group, slots, slots), secondsOf(group, slots, shareOf(node), receiving))
  }
  // Each round of splits halves the parts, and takes about as long as the steps of a move.
  const parts = [...groupsOf(moves, 'shard').values()].map((of) => groupsOf(of, 'token').size)
  const isSplit = moves.some(({ token }) => token !== undefined)
  const splitRounds = isSplit ? Math.ceil(Math.log2(parts.reduce((a, b) => Math.max(a, b)) + 1)) : 0
  return Math.ceil(splitRounds * STEPS_S + times.reduce((longest, time) => Math.max(longest, time)))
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
