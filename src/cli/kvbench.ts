/** kvbench: generates load on a cluster and reports throughput and latency. */
import { fileURLToPath } from 'node:url'
import { clusterFactsOf, type ClusterFacts } from './kvbench/cluster-facts.ts'
import { planOf, workersOf, type Flags } from './kvbench/flags.ts'
import { IntervalLog } from './kvbench/interval-log.ts'
import type { BenchPlan, Workload } from './kvbench/plan.ts'
import { buildProgram } from './kvbench/program.ts'
import {
  describeSummary,
  prepareOut,
  summarize,
  summaryJson,
  writeReport,
} from './kvbench/report.ts'
import { fillKeys } from './kvbench/runner.ts'
import {
  cellsOf,
  pointOf,
  TIMELINE_TITLES,
  timelineLine,
  type TimelinePoint,
} from './kvbench/timeline.ts'
import { isWorkerProcess, runWorkers, serveAsWorker } from './kvbench/workers.ts'
import { isYcsb } from './kvbench/ycsb.ts'
import { CliError, EXIT_FAILED } from '../base/exit.ts'
import { AdminClient } from '../client/api/admin/admin-client.ts'
import { reportFailure } from './kvctl/common/failure.ts'
import { ProgressLine, renderProgress } from './kvctl/output/progress.ts'
import { handleOutputErrors } from './kvctl/output/output-errors.ts'

async function fill(plan: BenchPlan): Promise<void> {
  let rows = 0
  const line = new ProgressLine(process.stderr, (elapsedMs) => {
    return `loading keys ${renderProgress({ rows, fraction: rows / plan.keys }, elapsedMs)}`
  })
  line.printAbove(
    `loading ${plan.keys.toLocaleString('en-US')} keys to read; use --no-fill to skip this`,
  )
  try {
    await fillKeys(plan, () => rows++)
  } catch (error) {
    line.printAbove(`nothing was measured: only ${rows} of ${plan.keys} keys could be loaded`)
    throw error
  } finally {
    line.end()
  }
}

function inspect({ endpoints, timeoutMs, tls, login }: BenchPlan): Promise<ClusterFacts> {
  const admin = new AdminClient(endpoints, { timeoutMs, tls, ...login })
  return clusterFactsOf(admin).finally(() => admin.close())
}

async function measure(plan: BenchPlan, workers: number, flags: Flags, log?: IntervalLog) {
  const timeline: TimelinePoint[] = []
  let lines = 0
  const print = (cells: readonly string[]): void => {
    if (lines++ === 0) process.stderr.write(`${timelineLine(TIMELINE_TITLES)}\n`)
    process.stderr.write(`${timelineLine(cells)}\n`)
  }
  const results = await runWorkers(plan, workers, fileURLToPath(import.meta.url), (interval) => {
    const point = pointOf(interval, plan.durationMs)
    if (flags.progress ?? process.stderr.isTTY) print(cellsOf(point))
    if (log === undefined || point.phase === 'warm-up') return
    log.add(interval)
    timeline.push(point)
  })
  return { results, timeline }
}

async function main(): Promise<void> {
  const program = buildProgram().parse()
  const flags = program.opts<Flags>()
  const plan = planOf(program.args[0] as Workload, flags)
  const workers = workersOf(plan, flags)
  // Check the output path before the run, so that a bad path does not lose the results.
  if (flags.out !== undefined) prepareOut(flags.out)
  const reads =
    ['get', 'mixed', 'scan', 'scan-deleted', 'txn'].includes(plan.workload) || isYcsb(plan.workload)
  if (flags.fill && reads) await fill(plan)
  const setup = { plan, workers, cluster: await inspect(plan) }
  const log = flags.out === undefined ? undefined : new IntervalLog(`${flags.out}.hlog`)
  const { results, timeline } = await measure(plan, workers, flags, log)
  const report = summarize(results)
  const describe = flags.output === 'json' ? summaryJson : describeSummary
  process.stdout.write(`${describe(setup, report.summary)}\n`)
  if (flags.out !== undefined) writeReport(flags.out, setup, { ...report, timeline })
  log?.check()
  const { firstError } = report
  if (firstError !== undefined) throw new CliError(EXIT_FAILED, `first error: ${firstError}`)
  if (report.summary.operations === 0)
    throw new CliError(EXIT_FAILED, 'no operation completed within the measured time')
}

handleOutputErrors()
if (isWorkerProcess()) serveAsWorker()
else {
  try {
    await main()
  } catch (error) {
    await reportFailure(error)
  }
}
