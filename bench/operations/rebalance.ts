/**
 * Measures a rebalance as an operator would, with kvbench and kvctl: a fourth node joins three that
 * serve a part of their peak rate of gets and puts. It requires that no request fails, and that the
 * rebalance takes at most twice the plan's estimate. That it takes at least half is only an aim,
 * because the estimate assumes a fixed speed of a core.
 *
 * Each node is limited to a share of a core, so that the fourth adds capacity as a machine would.
 * That requires root and the `cpu` controller of cgroups v1 or v2.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { eventRows } from '../../src/cli/kvbench/periods.ts'
import { lineOf } from '../../src/cli/kvbench/summary-row.ts'
import type { Summary } from '../../src/cli/kvbench/report.ts'
import { Child } from '../../test/e2e/harness/child.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { kvbenchProgram, kvctlProgram } from '../../test/e2e/harness/program.ts'
import { Cgroup, nodeShare, slowerTimers } from '../lib/cgroup.ts'
import { kvctl, pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { shown, table } from '../lib/report.ts'
import { checkTargets } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions } from '../publish/settings.ts'

const { keys, load, seconds, unlimited, out, publish } = parseFlags('rebalance', {
  keys: [100_000, 'distinct keys'],
  load: [0.25, 'the rate, as a fraction of the peak of three nodes'],
  seconds: [105, 'duration of the run; the node joins after a quarter of it'],
  unlimited: [false, 'leave the nodes unlimited'],
  out: ['', "keep kvbench's files under this path, and its plot of the latency as PATH.svg"],
  publish: [false, 'write the table and the plot into docs/performance.md'],
})
const pages = publish ? new Pages('.', '.') : undefined
const PERIODS = {
  before: 'before the node joins',
  during: 'while it joins and shards move',
  between: 'between those steps',
  after: 'after the last move',
}

const SHARE = nodeShare(4)
const groups: Cgroup[] = []
const cluster = await startCluster({
  shards: 'default',
  flags: unlimited ? [] : slowerTimers(SHARE),
})

function limit(pids: readonly number[]): void {
  if (!unlimited) groups.push(...pids.map((pid) => Cgroup.limitCpu(pid, SHARE)))
}

async function run(program: string, line: string, ...more: string[]): Promise<string> {
  const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join() }
  const child = new Child(program, [...line.split(' '), ...more], { environment })
  const { code } = await child.exit((seconds + 600) * 1000)
  // kvbench also fails for failed requests, which its summary counts.
  const hasSummary = program === kvbenchProgram() && child.stdout !== ''
  if (code !== 0 && !hasSummary) throw new Error(child.stderr)
  return child.stdout
}

async function kvbench(line: string, ...more: string[]): Promise<Summary> {
  const output = await run(kvbenchProgram(), `mixed --keys ${keys} -o json ${line}`, ...more)
  return JSON.parse(output) as Summary
}

async function peakRate(): Promise<number> {
  return (await kvbench('--no-fill --warm-up 3s --duration 6s')).operationsPerSecond
}

/** Resolves with the seconds that the rebalance took, and those that its plan had estimated. */
async function addNode(): Promise<{ taken: number; estimated: number }> {
  await pause((seconds * 1000) / 4)
  const { admin, process: joined } = await cluster.join()
  limit([joined!.pid])
  const estimated = await eventually('a plan has an estimate', async () => {
    return (await admin.call('Rebalance', {})).planned?.seconds || undefined
  })
  const startMs = performance.now()
  await run(kvctlProgram(), 'rebalance --now --wait')
  return { taken: (performance.now() - startMs) / 1000, estimated }
}

function periodsTable({ periods = [] }: Summary): string {
  const rows = periods.map(({ period, seconds, latencyMs, errors }) => {
    const latencies = ['p50', 'p99'].map((name) => latencyMs[name] ?? NaN)
    return [PERIODS[period], Math.round(seconds), ...latencies, errors]
  })
  return table(['period', 'seconds', 'p50 ms', 'p99 ms', 'failed requests'], rows)
}

try {
  await kvctl(cluster, 'config set balance=0 loadSplitReplicas=0')
  // Writes the keys, and lets V8 optimize the code of the nodes.
  await kvbench('--duration 30s')
  limit(pidsOf(cluster))
  const peakBefore = await peakRate()
  const rate = Math.round(peakBefore * load)
  const path = out || join(cluster.directory, 'rebalance')
  const measured = kvbench(`--no-fill --rate ${rate} --duration ${seconds}s --out`, path)
  const [summary, { taken, estimated }] = await Promise.all([measured, addNode()])
  const cores = unlimited ? 'unlimited nodes' : `${shown(SHARE)} cores per node`
  const offered = `one client with ${shown(rate)} requests a second, of a peak of ${shown(peakBefore)}`
  const about = conditions(`${shown(keys)} keys`, offered, cores)
  const took = `The rebalance took ${Math.round(taken)} s, and its plan had estimated ${estimated} s.`
  console.log(`${about}\n${took}`)
  console.log(eventRows(summary).map(lineOf).join('\n'))
  const plot = /<svg[^>]*"Latency".*?<\/svg>\n/s.exec(readFileSync(`${path}.html`, 'utf8'))!
  writeFileSync(`${path}.svg`, plot[0])
  const image = pages?.image('rebalance', 'Latency while a fourth node joins', plot[0].trimEnd())
  await pages?.write('rebalance', about, periodsTable(summary), took, image!)
  const p99 = (name: string): number =>
    summary.periods?.find(({ period }) => period === name)?.latencyMs['p99'] ?? NaN
  const ended = summary.events?.filter(({ kind, end }) => kind === 'rebalance' && end) ?? []
  checkTargets({
    requirements: [
      ['failed requests', Object.values(summary.errors).reduce((a, b) => a + b, 0), '≤', 0],
      ['rebalances that ended within the run', ended.length, '≥', 1],
      ['duration / estimate', taken / estimated, '≤', 2],
    ],
    aims: [
      ['estimate / duration', estimated / taken, '≤', 2],
      ['p99 during / before', p99('during') / p99('before'), '≤', 2],
      ['p99 after / before', p99('after') / p99('before'), '≤', 1],
      ['peak rate after / before', (await peakRate()) / peakBefore, '≥', 1],
    ],
  })
} finally {
  for (const group of groups) group.remove()
  await cluster.destroy()
}
