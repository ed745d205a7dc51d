/** Runs the clusters side by side, through one workload after another. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Workload } from '../../lib/scaling-workloads.ts'
import type { SlowTime } from '../../lib/slow-clocks.ts'
import { LimitedCluster, type Round } from './limited-cluster.ts'
import { progressLine, type Measured } from './report.ts'
import { isSteady, ROUND_SECONDS } from './steady-state.ts'

export interface Plan {
  readonly nodes: readonly number[]
  readonly workloads: readonly Workload[]
  readonly rounds: number
  /** The seconds after which a workload is measured even if a cluster is not steady. */
  readonly settleMax: number
}

/** Yields the results of each workload, in the order of `plan.nodes`. */
export async function* measure(plan: Plan, time: SlowTime): AsyncGenerator<Measured[]> {
  await using stack = new AsyncDisposableStack()
  const clusters = await Promise.all(
    plan.nodes.map(async (nodes) => stack.use(await LimitedCluster.start({ nodes }, time))),
  )
  for (const workload of plan.workloads) {
    await Promise.all(clusters.map((cluster) => cluster.run(workload)))
    const settling = await roundsUntil(
      clusters,
      (rounds) => rounds.length * ROUND_SECONDS >= plan.settleMax || isSteady(rounds),
    )
    const counted = await roundsUntil(clusters, (rounds) => rounds.length === plan.rounds)
    yield clusters.map(({ nodes }, at) => {
      return { workload, nodes, settling: settling[at]!, rounds: counted[at]! }
    })
  }
}

/** Returns the rounds of each cluster, once those of all are enough. */
async function roundsUntil(
  clusters: readonly LimitedCluster[],
  areEnough: (rounds: readonly Round[]) => boolean,
): Promise<Round[][]> {
  const all = clusters.map((): Round[] => [])
  do {
    await pause(ROUND_SECONDS * 1000)
    const taken = await Promise.all(clusters.map((cluster) => cluster.take()))
    for (const [at, round] of taken.entries()) {
      console.error(progressLine(all[at]!.push(round) * ROUND_SECONDS, round))
    }
  } while (!all.every(areEnough))
  return all
}
