/** Writes the files of `--out`. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, sep } from 'node:path'
import type { Histogram } from 'hdr-histogram-js'
import { usageError } from '../../base/exit.ts'
import { commentsOf } from './histogram.ts'
import { htmlReport } from './html-report.ts'
import { IntervalLog } from './interval-log.ts'
import { decodeInterval, type Interval } from './intervals.ts'
import { ACCESSES } from './plan.ts'
import {
  describeFailure,
  describeOmitted,
  describeRun,
  FAILED_RULE,
  summaryJson,
  summaryRows,
  type Report,
} from './report.ts'
import { commonMs, saveRun, type RunRecord } from './saved-run.ts'
import { timelineOf } from './timeline.ts'

const HGRM_TICKS = 5

/** Creates the directory for `writeReport`. Throws a usage error if it is not writable. */
export function prepareOut(path: string): void {
  if (path.endsWith(sep)) throw usageError(`--out needs a file name prefix, e.g. ${path}run`)
  const trial = `${path}.trial-${process.pid}`
  try {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(trial, '')
    rmSync(trial)
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code
    throw usageError(`--out: cannot write to ${dirname(path)} (${why}); choose another path`)
  }
}

/** @param log the interval log, if it was written during the run */
export function writeReport(
  path: string,
  run: RunRecord,
  report: Report,
  log = writeLog(path, run),
): void {
  const { summary } = report
  const { omits, warnings, events = [] } = summary
  const hgrm = (suffix: string, micros: Histogram, note = omits): void => {
    const table = micros.outputPercentileDistribution(HGRM_TICKS, 1000)
    writeFileSync(`${path}${suffix}.hgrm`, table + commentsOf([note, ...warnings]))
  }
  saveRun(path, run)
  hgrm('', report.histogram)
  hgrm('.with-failed', report.withFailed, `${describeOmitted(0, summary.abandoned)} ${FAILED_RULE}`)
  for (const access of ACCESSES) rmSync(`${path}.${access}.hgrm`, { force: true })
  for (const [access, part] of report.byAccess) hgrm(`.${access}`, part)
  const json = summaryJson(run, summary)
  writeFileSync(`${path}.json`, `${json}\n`)
  const html = htmlReport({
    ...report,
    events,
    title: describeRun(run),
    summary: summaryRows(run, summary),
    json,
    failure: describeFailure(report),
    warnings,
    omits,
    search: run.search,
    offeredRate: run.plan.rate,
    timeline: timelineOf(decoded(run), commonMs(run)),
  })
  writeFileSync(`${path}.html`, html)
  log.finish([omits, ...warnings])
}

function writeLog(path: string, run: RunRecord): IntervalLog {
  const log = new IntervalLog(`${path}.hlog`)
  for (const interval of decoded(run)) log.add(interval)
  return log
}

/** One at a time, because a decoded histogram is large. */
function* decoded({ intervals }: RunRecord): Generator<Interval> {
  for (const interval of intervals) yield decodeInterval(interval)
}
