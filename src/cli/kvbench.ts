/** kvbench: generates load on a cluster and reports throughput and latency. */
import { fileURLToPath } from 'node:url'
import { EventRecorder, pollEvents } from './kvbench/cluster-events.ts'
import { clusterFactsOf } from './kvbench/cluster-facts.ts'
import { planOf, workersOf, type Flags } from './kvbench/flags.ts'
import { IntervalLog } from './kvbench/interval-log.ts'
import { encodeInterval, type EncodedInterval } from './kvbench/intervals.ts'
import { summarizeEvents } from './kvbench/periods.ts'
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

/** Runs `work`, and records what the cluster is like and what it does meanwhile. */
async function observed<Result>(plan: BenchPlan, work: () => Promise<Result>) {
  const { endpoints, timeoutMs, tls, login } = plan
  const admin = new AdminClient(endpoints, { timeoutMs, tls, ...login, discover: true })
  const ended = new AbortController()
  const cluster = await clusterFactsOf(admin)
  const status =
    'unknown' in cluster ? undefined : await admin.call('Status').catch(() => undefined)
  const recorder = new EventRecorder(status === undefined ? 0 : status.clock / 1000 - Date.now())
  const polled = pollEvents(admin, recorder, ended.signal).finally(() => admin.close())
  const result = await work().finally(() => ended.abort())
  return { ...result, cluster, recorder, problem: await polled }
}

async function measure(plan: BenchPlan, workers: number, flags: Flags, log?: IntervalLog) {
  const timeline: TimelinePoint[] = []
  const intervals: EncodedInterval[] = []
  let lines = 0
  const print = (cells: readonly string[]): void => {
    if (lines++ === 0) process.stderr.write(`${timelineLine(TIMELINE_TITLES)}\n`)
    process.stderr.write(`${timelineLine(cells)}\n`)
  }
  const results = await runWorkers(plan, workers, fileURLToPath(import.meta.url), (interval) => {
    const point = pointOf(interval, plan.durationMs)
    if (flags.progress ?? process.stderr.isTTY) print(cellsOf(point))
    if (point.phase === 'warm-up') return
    log?.add(interval)
    intervals.push(encodeInterval(interval))
    timeline.push(point)
  })
  return { results, timeline, intervals }
}

async function main(): Promise<void> {
  const program = buildProgram().parse()
  const flags = program.opts<Flags>()
  const plan = planOf(program.args[0] as Workload, flags)
  const workers = workersOf(plan, flags)
  // Check the output path before the run, so that a bad path does not lose the results.
  if (flags.out !== undefined) prepareOut(flags.out)
  const reads =
    ['get', 'mixed', 'query', 'scan', 'scan-deleted', 'txn'].includes(plan.workload) ||
    isYcsb(plan.workload)
  if (flags.fill && reads) await fill(plan)
  const log = flags.out === undefined ? undefined : new IntervalLog(`${flags.out}.hlog`)
  const run = await observed(plan, () => measure(plan, workers, flags, log))
  const { results, timeline, intervals, cluster, recorder, problem } = run
  const setup = { plan, workers, cluster }
  const events = recorder.events(intervals[0]!.dateMs)
  const report = summarize(results)
  const summary = { ...report.summary, ...summarizeEvents({ events, problem }, intervals) }
  const describe = flags.output === 'json' ? summaryJson : describeSummary
  process.stdout.write(`${describe(setup, summary)}\n`)
  if (flags.out !== undefined) writeReport(flags.out, setup, { ...report, summary, timeline })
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
