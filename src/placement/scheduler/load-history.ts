/**
 * What the load policy remembers between its rounds, which are five seconds apart. It is soft
 * state: a new placement leader waits anew, and may gather a set that it must then spread again.
 */
import type { NodeId } from '../../base/ids.ts'
import { hasCpuRoom, isShortOfCpu } from './cpu-load.ts'
import type { LeaderRound } from './leader-round.ts'

/** The rounds of a shortage after which leaders spread, and after which a shard splits. */
const SPREAD_ROUNDS = 2
const SPLIT_ROUNDS = 13
/** A round without a shortage cancels this many: a gap delays a split, and bursts never add up. */
const RELIEF_WEIGHT = 2
/** How long a split or a spread makes the policy more cautious. */
export const MEMORY_MS = 3_600_000

export interface SetHistory {
  /** How often the replica set had to be spread. */
  shortages: number
  isSpread: boolean
  /** Since when a spread set could be gathered, or a gathered one has had no shortage. */
  calmSinceMs?: number | undefined
  /** The node to which it is moving. That may take several rounds. */
  destination?: NodeId | undefined
}

export class LoadHistory {
  /** The replica sets that are moving or have had a shortage. */
  readonly sets = new Map<number, SetHistory>()
  /** The rounds for which each node has been short of CPU since its last remedy. */
  readonly shortages = new Map<NodeId, number>()
  /** The nodes that are short of CPU now, and have been for long enough to need a remedy. */
  short: NodeId[] = []
  rounds = 0
  nowMs = 0
  /** The consecutive rounds for which each node has had room. */
  private readonly room = new Map<NodeId, number>()
  private splitsAtMs: number[] = []

  record(round: LeaderRound, nowMs: number): void {
    this.rounds++
    this.nowMs = nowMs
    this.short = []
    this.splitsAtMs = this.splitsAtMs.filter((atMs) => nowMs - atMs < MEMORY_MS)
    for (const node of round.input.observations.nodes.keys()) {
      const load = round.cpuOf(node)
      const rounds = (this.shortages.get(node) ?? 0) + (isShortOfCpu(load) ? 1 : -RELIEF_WEIGHT)
      this.room.set(node, hasCpuRoom(load) ? (this.room.get(node) ?? 0) + 1 : 0)
      if (rounds > 0) this.shortages.set(node, Math.min(rounds, this.splitRounds))
      else this.shortages.delete(node)
      if (isShortOfCpu(load) && rounds >= SPREAD_ROUNDS) this.short.push(node)
    }
  }

  hasHadRoom(node: NodeId): boolean {
    return (this.room.get(node) ?? 0) >= SPREAD_ROUNDS
  }

  isSplitDue(node: NodeId): boolean {
    return this.shortages.get(node)! >= this.splitRounds
  }

  /** Counts this round as relief instead, so that no single sample decides on a split. */
  splitWouldNotHelp(node: NodeId): void {
    this.shortages.set(node, Math.max(SPREAD_ROUNDS, this.shortages.get(node)! - 1 - RELIEF_WEIGHT))
  }

  /** The next measurement still covers the time before the remedy, so the count starts again. */
  relieved(node: NodeId, remedy: 'transfer' | 'split'): void {
    this.shortages.delete(node)
    if (remedy === 'split') this.splitsAtMs.push(this.nowMs)
  }

  /** Shards never merge, so the wait doubles with each recent split per node. */
  private get splitRounds(): number {
    return SPLIT_ROUNDS * 2 ** Math.floor(this.splitsAtMs.length / this.room.size)
  }
}
