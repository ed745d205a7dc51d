/** Runs the clusters side by side, through one workload after another. */
import type { EventLoopUtilization } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import type { Workload } from '../../lib/scaling-workloads.ts'
import type { SlowTime } from '../../lib/slow-clocks.ts'
import { LimitedCluster, type Round } from './limited-cluster.ts'
import { progressLine, type Measured } from './report.ts'
import { isSettled, ROUND_SECONDS } from './steady-state.ts'

export interface Plan {
  readonly nodes: readonly number[]
  readonly workloads: readonly Workload[]
  readonly rounds: number
  /** The seconds after which a workload is measured even if a cluster is not steady. */
  readonly settleMax: number
}

/** A client whose event loop is busier would set the rates, in proportion to the callers. */
const CLIENT_BUSY_MAX = 0.8

/** Yields the results of each workload, in the order of `plan.nodes`. */
export async function* measure(plan: Plan, time: SlowTime): AsyncGenerator<Measured[]> {
  await using stack = new AsyncDisposableStack()
  const clusters = await Promise.all(
    plan.nodes.map(async (nodes) => stack.use(await LimitedCluster.start({ nodes }, time))),
  )
  for (const workload of plan.workloads) {
    await Promise.all(clusters.map((cluster) => cluster.run(workload)))
    yield await runRounds(clusters, workload, plan)
  }
}

/** The last rounds count, so a split or a move among them prolongs the run. */
async function runRounds(
  clusters: readonly LimitedCluster[],
  workload: Workload,
  plan: Plan,
): Promise<Measured[]> {
  const taken = clusters.map((): Round[] => [])
  const starts: EventLoopUtilization[] = []
  for (let count = 1; ; count++) {
    starts.push(performance.eventLoopUtilization())
    await pause(ROUND_SECONDS * 1000)
    const latest = await Promise.all(clusters.map((cluster) => cluster.take()))
    const all = latest.map((round, at): Measured => {
      console.error(progressLine(count * ROUND_SECONDS, round))
      taken[at]!.push(round)
      const [settling, rounds] = [taken[at]!.slice(0, -plan.rounds), taken[at]!.slice(-plan.rounds)]
      return { workload, nodes: clusters[at]!.nodes, settling, rounds }
    })
    if (!all.every(isSettled) && (count - plan.rounds) * ROUND_SECONDS < plan.settleMax) continue
    const { utilization } = performance.eventLoopUtilization(starts.at(-plan.rounds))
    if (utilization <= CLIENT_BUSY_MAX) return all
    throw new Error(`the client was the limit of ${workload}; stop other work on the machine`)
  }
}
