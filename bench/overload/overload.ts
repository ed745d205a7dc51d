/**
 * Measures goodput under overload. Three real nodes share one core, and the client uses another.
 * The client alternates between a closed loop with 1,024 puts in flight, which gives the peak rate,
 * and an open loop at a multiple of that rate with a two-second timeout. Each overload phase is
 * compared with the mean of the peaks before and after it. It prints the goodput and the error
 * counts, and exits with 1 if the median goodput is below 80% of the peak.
 *
 * With `--slow-followers`, the nodes that lead few shards get less CPU. Writes are then accepted
 * faster than they commit, as with a slow disk.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { setPriority } from 'node:os'
import type { Summary } from '../../src/cli/kvbench/report.ts'
import { Child } from '../../test/e2e/harness/child.ts'
import { kvbenchProgram } from '../../test/e2e/harness/program.ts'
import { pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { shownSpread } from '../lib/report.ts'
import { median } from '../lib/statistics.ts'
import { checkTargets } from '../lib/targets.ts'

const values = parseFlags('overload', {
  times: [4, 'the offered rate, as a multiple of the peak'],
  seconds: [10, 'measured duration of each phase'],
  rounds: [5, 'phases of overload'],
  slowFollowers: [false, 'give less CPU time to the nodes that lead few shards'],
  connections: [1, 'connections of the client'],
  program: ['', 'the kvd.js to measure instead of the current build'],
})
const NODES_CORE = '0'
const CLIENT_CORE = '1'
/** A nice value that yields a sixth of the CPU time of other processes. */
const SLOW_NICENESS = 8

const cluster = await startCluster(values.program === '' ? {} : { program: values.program })
const endpoints = cluster.endpoints.join(',')

/** Runs kvbench, and ignores its exit code, which reports failed requests. */
async function load(...flags: readonly string[]): Promise<Summary> {
  const args = [
    ...['put', '--endpoints', endpoints, '--connections', String(values.connections)],
    ...['--duration', `${values.seconds}s`, '--warm-up', '5s', '--output', 'json', ...flags],
  ]
  const child = new Child(kvbenchProgram(), args, { wrapper: ['taskset', '-c', CLIENT_CORE] })
  await child.exited
  if (child.stdout === '') throw new Error(`kvbench: ${child.stderr}`)
  return JSON.parse(child.stdout) as Summary
}

/** The leader of each shard. Leaders change if Raft is starved of CPU. */
async function leaders(): Promise<number[]> {
  return (await cluster.nodes[0]!.admin.list('shards')).map(({ leader }) => leader ?? 0)
}

async function slowFollowers(): Promise<void> {
  const led = await leaders()
  for (const node of cluster.nodes) {
    if (led.filter((leader) => leader === node.id).length > led.length / 2) continue
    const threads = readdirSync(`/proc/${node.process!.pid}/task`)
    for (const thread of threads) setPriority(Number(thread), SLOW_NICENESS)
  }
}

function show(title: string, { operationsPerSecond, latencyMs, errors }: Summary): void {
  const rate = Math.round(operationsPerSecond).toLocaleString('en')
  const ends = Object.entries(errors).map(
    ([code, count]) => `${count.toLocaleString('en')} ${code}`,
  )
  const times = `p50 ${latencyMs['p50']!.toFixed(0)} ms, p99 ${latencyMs['p99']!.toFixed(0)} ms`
  console.log(`${title}: ${[`${rate} served per second`, times, ...ends].join('; ')}`)
}

try {
  for (const pid of pidsOf(cluster)) execFileSync('taskset', ['-apc', NODES_CORE, String(pid)])
  // Nodes that share a core warm up slowly, and a cold peak would make the target too easy.
  await load('--in-flight', '1024', '--warm-up', '20s')
  if (values.slowFollowers) await slowFollowers()
  let peak = await load('--in-flight', '1024')
  show('peak', peak)
  const shares: number[] = []
  let moved = 0
  for (let round = 0; round < values.rounds; round++) {
    const offered = Math.round(peak.operationsPerSecond * values.times)
    const leadersBefore = await leaders()
    const overloaded = await load('--rate', String(offered), '--timeout', '2s')
    show(`${offered.toLocaleString('en')} offered per second`, overloaded)
    moved += (await leaders()).filter((leader, at) => leader !== leadersBefore[at]).length
    const before = peak
    peak = await load('--in-flight', '1024')
    show('peak', peak)
    const peakRate = (before.operationsPerSecond + peak.operationsPerSecond) / 2
    shares.push(overloaded.operationsPerSecond / peakRate)
  }
  console.log(`goodput / peak: ${shownSpread(shares)}; ${moved} leaders changed`)
  checkTargets({ requirements: [['median goodput / peak', median(shares), '≥', 0.8]] })
} finally {
  await cluster.destroy()
}
