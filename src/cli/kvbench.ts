/** kvbench: generates load on a cluster and reports throughput and latency. */
import { fileURLToPath } from 'node:url'
import { planOf, workersOf, type Flags } from './kvbench/flags.ts'
import type { BenchPlan, BenchResult, Progress, Workload } from './kvbench/plan.ts'
import { buildProgram } from './kvbench/program.ts'
import {
  describeSummary,
  prepareOut,
  summarize,
  summaryJson,
  writeReport,
} from './kvbench/report.ts'
import { fillKeys } from './kvbench/runner.ts'
import { isWorkerProcess, runWorkers, serveAsWorker } from './kvbench/workers.ts'
import { isYcsb } from './kvbench/ycsb.ts'
import { CliError, EXIT_FAILED } from '../base/exit.ts'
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

function measure(plan: BenchPlan, workers: number): Promise<BenchResult[]> {
  const last = new Map<number, Progress>()
  const line = new ProgressLine(process.stderr, () => progressText(plan, [...last.values()]))
  return runWorkers(plan, workers, fileURLToPath(import.meta.url), (progress, worker) => {
    last.set(worker, progress)
  }).finally(() => line.end())
}

/** Summarizes the last second of all workers. */
function progressText({ durationMs }: BenchPlan, all: readonly Progress[]): string {
  if (all.length === 0) return 'starting'
  const operations = all.reduce((sum, one) => sum + one.operations, 0)
  const p99Ms = Math.max(...all.map((one) => one.p99Ms))
  const leftMs = Math.max(0, ...all.map((one) => one.leftMs))
  const phase = leftMs > durationMs ? 'warming up' : `${Math.ceil(leftMs / 1000)} s left`
  return `${phase}: ${operations.toLocaleString('en-US')} ops/s, p99 ${p99Ms.toFixed(1)} ms`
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
  const results = await measure(plan, workers)
  const report = summarize(results)
  const describe = flags.output === 'json' ? summaryJson : describeSummary
  process.stdout.write(`${describe(plan, workers, report.summary)}\n`)
  if (flags.out !== undefined) writeReport(flags.out, plan, workers, report)
  const failure = results.find(({ firstError }) => firstError !== undefined)?.firstError
  if (failure !== undefined) throw new CliError(EXIT_FAILED, `first error: ${failure}`)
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
