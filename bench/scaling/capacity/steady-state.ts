/** Decides from the rounds so far whether a cluster has finished reacting to its workload. */
import { mean } from '../../lib/statistics.ts'
import type { Round } from './limited-cluster.ts'

export const ROUND_SECONDS = 2
/** A period has two rounds of the load policy. The CPU time is compared between two periods. */
const PERIOD_ROUNDS = 5
/** It has stopped falling if the later period is no cheaper than this. */
const FALL_MIN = 0.97
/** Longer than the SDK and the load policy need to answer a shortage of CPU. */
const QUIET_ROUNDS = 10
const PENDING_SPLIT = /the shard splits|a split is due/

/** The seconds after which the CPU time of an operation stopped falling, if it has. */
export function warmAfterSeconds(rounds: readonly Pick<Round, 'cpuMicros'>[]): number | undefined {
  const costFrom = (first: number): number =>
    mean(rounds.slice(first, first + PERIOD_ROUNDS).map(({ cpuMicros }) => cpuMicros))
  for (let first = 0; first + 2 * PERIOD_ROUNDS <= rounds.length; first++) {
    if (costFrom(first + PERIOD_ROUNDS) >= FALL_MIN * costFrom(first))
      return (first + PERIOD_ROUNDS) * ROUND_SECONDS
  }
  return undefined
}

/** Whether the nodes are warm, their leaders and shards are at rest, and no split is pending. */
export function isSteady(
  rounds: readonly Pick<Round, 'cpuMicros' | 'leaders' | 'verdicts'>[],
): boolean {
  const layouts = rounds.slice(-QUIET_ROUNDS).map(({ leaders }) => leaders.join())
  const verdicts = rounds.slice(-PERIOD_ROUNDS).flatMap((round) => round.verdicts)
  return (
    warmAfterSeconds(rounds) !== undefined &&
    new Set(layouts).size === 1 &&
    !verdicts.some((verdict) => PENDING_SPLIT.test(verdict))
  )
}
