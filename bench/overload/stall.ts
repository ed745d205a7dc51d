/**
 * Checks that each workload of kvbench recovers from a stall. It measures the workload's peak rate,
 * offers half of that, and pauses all three nodes for four seconds. Within 15 seconds, three normal
 * seconds in a row must begin: no errors, the offered rate, and a median latency near that before
 * the stall. A run ends as soon as they have passed. For `scan-deleted` the bound is only an aim:
 * a backlog of such scans has a lower total rate than a few, so it can be slow to drain.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { SDK_WORKLOADS, WORKLOADS } from '../../src/cli/kvbench/plan.ts'
import type { Summary } from '../../src/cli/kvbench/report.ts'
import { Child } from '../../test/e2e/harness/child.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { kvbenchProgram } from '../../test/e2e/harness/program.ts'
import { startCluster, totalOf } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { shown } from '../lib/report.ts'
import { checkTargets, type Target } from '../lib/targets.ts'

const { workloads, inFlight, warmUp, timeline, program } = parseFlags('stall', {
  workloads: [[...WORKLOADS, ...SDK_WORKLOADS] as string[], 'workloads of kvbench'],
  inFlight: [[16, 256], 'operations in flight; the peak is the best of their rates'],
  warmUp: [1, 'seconds of load before each measurement'],
  timeline: [false, 'print every second, with the engine rows that scans and queries read'],
  program: ['', 'the kvd.js to measure instead of the current build'],
})
const PEAK_SECONDS = 2
const SECONDS_BEFORE = 2
const STALL_SECONDS = 4
const RECOVERY_SECONDS_MAX = 15
const NORMAL_SECONDS = 3
/** A normal second completes this share of the offered rate. */
const RATE_SHARE = 0.8
/** Its median latency is at most twice that before the stall, plus this many milliseconds. */
const SLACK_MS = 50
/** A line of `--progress`: the second, the rate, p50, p99, the maximum and the errors. */
const PROGRESS = /^ *\d+ +([\d,]+) +([\d.-]+) +\S+ +\S+ +([\d,]+)\n/gm

const cluster = await startCluster(program === '' ? {} : { program })
const rowsRead = (): Promise<number> => totalOf(cluster, 'ringkv_scan_engine_rows_total')

function kvbench(workload: string, seconds: number, ...flags: string[]): Child {
  return new Child(kvbenchProgram(), [
    ...[workload, '--endpoints', cluster.endpoints.join(), '--keys', '5000'],
    ...['--warm-up', `${warmUp}s`, '--duration', `${seconds}s`, ...flags],
  ])
}

async function peakOf(workload: string): Promise<number> {
  let peak = 0
  for (const [at, count] of inFlight.entries()) {
    const flags = ['--in-flight', `${count}`, '--output', 'json', ...(at > 0 ? ['--no-fill'] : [])]
    const run = kvbench(workload, PEAK_SECONDS, ...flags)
    await run.exited
    if (run.stdout === '') throw new Error(`kvbench ${workload}: ${run.stderr}`)
    peak = Math.max(peak, (JSON.parse(run.stdout) as Summary).operationsPerSecond)
  }
  return peak
}

async function secondOf(run: Child, second: number) {
  const lineOf = () => [...run.stderr.matchAll(PROGRESS)][second - 1]
  await eventually(`second ${second} of kvbench`, () => lineOf() !== undefined, 60_000)
  const [line, ...cells] = lineOf()!
  const [rate, p50, errors] = cells.map((cell) => Number(cell.replaceAll(',', '')))
  return { line: line.trimEnd(), rate: rate!, p50: p50!, errors: errors! }
}

/** The seconds from the end of the stall until the workload is normal; Infinity = too many. */
async function recoveryOf(workload: string, offered: number): Promise<number> {
  const resumedAt = SECONDS_BEFORE + STALL_SECONDS
  const last = resumedAt + RECOVERY_SECONDS_MAX + NORMAL_SECONDS
  const run = kvbench(workload, last, '--no-fill', '--rate', `${offered}`, '--progress')
  try {
    const before = await secondOf(run, SECONDS_BEFORE)
    let rows = await rowsRead()
    if (timeline) console.log(before.line)
    for (const node of cluster.nodes) node.pause()
    await pause(STALL_SECONDS * 1000)
    for (const node of cluster.nodes) node.resume()
    for (let second = resumedAt + 1, normal = 0; second <= last; second++) {
      const { line, rate, p50, errors } = await secondOf(run, second)
      if (timeline) console.log(`${line} ${-rows + (rows = await rowsRead())} rows`)
      const isFast = rate >= RATE_SHARE * offered && p50 <= 2 * before.p50 + SLACK_MS
      normal = isFast && errors === 0 ? normal + 1 : 0
      if (normal === NORMAL_SECONDS) return second - NORMAL_SECONDS - resumedAt
    }
    return Infinity
  } finally {
    run.signal('SIGKILL')
    await run.exited
  }
}

try {
  const requirements: Target[] = []
  const aims: Target[] = []
  for (const workload of workloads) {
    const offered = Math.ceil((await peakOf(workload)) / 2)
    const seconds = await recoveryOf(workload, offered)
    console.log(`${workload}: ${shown(offered)} per second, normal after ${seconds} s`)
    const targets = workload === 'scan-deleted' ? aims : requirements
    targets.push([`${workload}: seconds to recover`, seconds, '≤', RECOVERY_SECONDS_MAX])
  }
  checkTargets({ requirements, aims })
} finally {
  await cluster.destroy()
}
