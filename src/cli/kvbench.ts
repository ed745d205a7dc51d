/** kvbench: generates load on a cluster and reports throughput and latency. */
import { existsSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compareRuns } from './kvbench/compare.ts'
import {
  delayOf,
  ignoredFlags,
  limitOf,
  needsFill,
  planOf,
  workersOf,
  type Flags,
  type OutputFlags,
} from './kvbench/flags.ts'
import { IntervalLog } from './kvbench/interval-log.ts'
import { keyRangeOf } from './kvbench/keys.ts'
import { measure } from './kvbench/measure.ts'
import type { BenchPlan, Workload } from './kvbench/plan.ts'
import { buildProgram } from './kvbench/program.ts'
import { prepareOut, writeReport } from './kvbench/report-files.ts'
import { describeSummary, reportOf, summaryJson, type Report } from './kvbench/report.ts'
import { readRun, type RunRecord, type SavedRun } from './kvbench/saved-run.ts'
import { STEP_TITLES, stepCells } from './kvbench/search-report.ts'
import { searchRate } from './kvbench/search.ts'
import { sumOfRuns } from './kvbench/sum.ts'
import { cellsOf, pointOf, TIMELINE_TITLES, timelineLine } from './kvbench/timeline.ts'
import { isWorkerProcess, serveAsWorker, Workers } from './kvbench/workers.ts'
import { CliError, EXIT_FAILED, EXIT_INTERRUPTED, usageError } from '../base/exit.ts'
import { disableFastApiCalls } from '../base/fast-api-calls.ts'
import { printableLines } from '../base/printable.ts'
import { reportFailure } from './kvctl/common/failure.ts'
import { ProgressLine, renderProgress } from './kvctl/output/progress.ts'
import { handleOutputErrors } from './kvctl/output/output-errors.ts'

/** npx and `timeout` repeat a signal, so signals within this many milliseconds count as one. */
const SAME_PRESS_MS = 500
/** As a shell reports a process that SIGTERM has ended. */
const EXIT_TERMINATED = 143

async function fill(plan: BenchPlan, workers: Workers): Promise<void> {
  const { first, end } = keyRangeOf(plan)
  const keys = end - first
  let rows = 0
  const line = new ProgressLine(process.stderr, (elapsedMs) => {
    return `loading keys ${renderProgress({ rows, fraction: rows / keys }, elapsedMs)}`
  })
  line.printAbove(
    `loading ${keys.toLocaleString('en-US')} keys to read; use --no-fill to skip this`,
  )
  try {
    await workers.fill(plan, (count) => (rows += count))
  } catch (error) {
    line.printAbove(`nothing was measured: only ${rows} of ${keys} keys could be loaded`)
    throw error
  } finally {
    line.end()
  }
}

/** The first Ctrl-C or SIGTERM aborts the signal, with an exit code. Another ends the process. */
function catchInterrupt(): AbortSignal {
  const controller = new AbortController()
  const interrupt = (signal: NodeJS.Signals): void => {
    if (controller.signal.aborted) return
    const [name, code] =
      signal === 'SIGINT' ? ['Ctrl-C', EXIT_INTERRUPTED] : [signal, EXIT_TERMINATED]
    process.stderr.write(`finishing the operations in flight; ${name} again discards the results\n`)
    controller.abort(code)
    setTimeout(
      () => process.off('SIGINT', interrupt).off('SIGTERM', interrupt),
      SAME_PRESS_MS,
    ).unref()
  }
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  return controller.signal
}

/** Returns a function that prints a row of progress, if that is wanted. */
function progressTable(flags: Flags, titles: readonly string[]): (cells: string[]) => void {
  let lines = 0
  return (cells) => {
    if (!(flags.progress ?? process.stderr.isTTY)) return
    if (lines++ === 0) process.stderr.write(`${timelineLine(titles)}\n`)
    process.stderr.write(`${timelineLine(cells)}\n`)
  }
}

function publish(record: RunRecord, flags: OutputFlags, log?: IntervalLog): Report {
  const report = reportOf(record)
  const text =
    flags.output === 'json'
      ? summaryJson(record, report.summary)
      : printableLines(describeSummary(record, report.summary))
  process.stdout.write(`${text}\n`)
  if (flags.out !== undefined) writeReport(flags.out, record, report, log)
  return report
}

/** Publishes a new run, and throws unless it succeeded. */
function conclude(
  record: RunRecord | undefined,
  flags: Flags,
  interrupted: AbortSignal,
  log?: IntervalLog,
): void {
  const code = (interrupted.reason as number | undefined) ?? EXIT_INTERRUPTED
  if (!record) throw new CliError(code, 'interrupted before anything was measured')
  const { firstError, summary } = publish(record, flags, log)
  if (interrupted.aborted) throw new CliError(code, '')
  if (firstError !== undefined) throw new CliError(EXIT_FAILED, `first error: ${firstError}`)
  if (record.search?.rate === null) throw new CliError(EXIT_FAILED, 'no rate was confirmed')
  if (summary.operations === 0)
    throw new CliError(EXIT_FAILED, 'no operation completed within the measured time')
}

async function runOnce(plan: BenchPlan, workers: Workers, flags: Flags): Promise<void> {
  const interrupted = catchInterrupt()
  const print = progressTable(flags, TIMELINE_TITLES)
  const log = flags.out === undefined ? undefined : new IntervalLog(`${flags.out}.hlog`)
  if (flags.startAt !== undefined) process.stderr.write(`waiting until ${flags.startAt}\n`)
  const record = await measure(plan, workers, interrupted, (interval) => {
    print(cellsOf(pointOf(interval, plan.durationMs)))
    if (interval.startMs >= 0) log?.add(interval)
  })
  conclude(record, flags, interrupted, log)
}

async function runSearch(
  plan: BenchPlan,
  maxP99Ms: number,
  workers: Workers,
  flags: Flags,
): Promise<void> {
  const interrupted = catchInterrupt()
  const print = progressTable(flags, STEP_TITLES)
  let last: RunRecord | undefined
  const measureStep = async (load: Partial<BenchPlan>) => {
    const record = await measure({ ...plan, ...load }, workers, interrupted)
    last = record ?? last
    return record && !interrupted.aborted ? reportOf(record).summary : undefined
  }
  const searchPlan = { first: plan, maxP99Ms, workers: workers.count }
  const search = await searchRate(searchPlan, measureStep, (step) => print(stepCells(step)))
  conclude(last && { ...last, search }, flags, interrupted)
}

async function run(workload: Workload, flags: Flags, given: readonly string[]): Promise<void> {
  const plan = planOf(workload, flags)
  const count = workersOf(plan, flags)
  const limitMs = limitOf(plan, flags)
  // Check these first, so that a bad start does not load keys, nor a bad path lose the results.
  delayOf(plan, Date.now())
  if (flags.out !== undefined) prepareOut(flags.out)
  for (const text of ignoredFlags(plan, flags, given)) process.stderr.write(`warning: ${text}\n`)
  const workers = new Workers(count, fileURLToPath(import.meta.url))
  try {
    if (flags.fill && needsFill(workload)) await fill(plan, workers)
    if (limitMs === undefined) await runOnce(plan, workers, flags)
    else await runSearch(plan, limitMs, workers, flags)
  } finally {
    workers.close()
  }
}

function readRuns(paths: readonly string[]): Promise<SavedRun[]> {
  if (paths.length < 2) throw usageError('name at least two saved runs')
  return Promise.all(paths.map(readRun))
}

async function sum(paths: string[], flags: OutputFlags): Promise<void> {
  const runs = await readRuns(paths)
  const record = sumOfRuns(runs)
  const { out } = flags
  if (out !== undefined) {
    if (runs.some(({ name }) => resolve(name) === resolve(out))) throw overwrites(out)
    prepareOut(out)
  }
  publish(record, flags)
}

async function compare(paths: string[], { output, out }: OutputFlags): Promise<void> {
  const comparison = compareRuns(await readRuns(paths))
  if (out !== undefined) {
    if (existsSync(`${out}.run`)) throw overwrites(out)
    prepareOut(out)
    writeFileSync(`${out}.json`, `${comparison.json}\n`)
    writeFileSync(`${out}.html`, comparison.html)
  }
  process.stdout.write(`${comparison[output]}\n`)
}

function overwrites(out: string): CliError {
  return usageError(`--out would overwrite the run ${out}; choose another path`)
}

handleOutputErrors()
disableFastApiCalls()
if (isWorkerProcess()) serveAsWorker()
else await buildProgram({ run, sum, compare }).parseAsync().catch(reportFailure)
