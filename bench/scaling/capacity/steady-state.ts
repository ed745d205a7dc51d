/** Decides from the rounds so far whether a cluster has finished reacting to its workload. */
import { median } from '../../lib/statistics.ts'
import type { Round } from './limited-cluster.ts'

export const ROUND_SECONDS = 2
/** A period has two rounds of the load policy. The CPU time is compared between two periods. */
const PERIOD_ROUNDS = 5
/** It has stopped falling if the later period is no cheaper than this. */
const FALL_MIN = 0.97
/** Longer than the SDK and the load policy need to answer a shortage of CPU. */
const QUIET_ROUNDS = 10
const PENDING_SPLIT = /the shard splits|a split is due/

export interface Periods {
  /** The rounds before those that count. */
  readonly settling: readonly Round[]
  readonly rounds: readonly Round[]
}

/** The seconds after which the CPU time of an operation stopped falling, if it has. */
export function warmAfterSeconds(rounds: readonly Round[]): number | undefined {
  const costFrom = (first: number): number =>
    median(rounds.slice(first, first + PERIOD_ROUNDS).map(({ cpuMicros }) => cpuMicros))
  for (let first = 0; first + 2 * PERIOD_ROUNDS <= rounds.length; first++) {
    if (costFrom(first + PERIOD_ROUNDS) >= FALL_MIN * costFrom(first))
      return (first + PERIOD_ROUNDS) * ROUND_SECONDS
  }
  return undefined
}

/** Whether the cluster was steady before the rounds that count, and did not change in them. */
export function isSettled({ settling, rounds }: Periods): boolean {
  return isSteady(settling) && hasOneLayout([settling.at(-1)!, ...rounds])
}

/** Whether the nodes are warm, their leaders and shards are at rest, and no split is pending. */
function isSteady(rounds: readonly Round[]): boolean {
  const verdicts = rounds.slice(-PERIOD_ROUNDS).flatMap((round) => round.verdicts)
  return (
    warmAfterSeconds(rounds) !== undefined &&
    hasOneLayout(rounds.slice(-QUIET_ROUNDS)) &&
    !verdicts.some((verdict) => PENDING_SPLIT.test(verdict))
  )
}

function hasOneLayout(rounds: readonly Round[]): boolean {
  return new Set(rounds.map(({ leaders }) => leaders.join())).size === 1
}
