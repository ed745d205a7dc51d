/**
 * Measures goodput under overload. Three real nodes share one core, and the client uses another.
 * The client alternates between a closed loop with 1,024 puts in flight, which gives the peak rate,
 * and an open loop at a multiple of that rate with a two-second timeout. Each overload phase is
 * compared with the mean of the peaks before and after it. It prints the goodput and the error
 * counts, and exits with 1 if the median goodput is below 80% of the peak.
 *
 *   npm run bench:overload -- --times 4 --seconds 10 --rounds 5 --connections 1
 *
 * With `--slow-followers`, the nodes that lead few shards get less CPU. Writes are then accepted
 * faster than they commit, as with a slow disk.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Summary } from '../src/cli/kvbench/report.ts'
import { defaultInitialShards } from '../src/config/initial-shards.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { spreadOf } from './compare/report.ts'

const { values } = parseArgs({
  options: {
    times: { type: 'string', default: '4' },
    seconds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '5' },
    'slow-followers': { type: 'boolean', default: false },
    connections: { type: 'string', default: '1' },
  },
})
const GOAL = 0.8
const NODES_CORE = '0'
const CLIENT_CORE = '1'
/** A nice value that yields a sixth of the CPU time of other processes. */
const SLOW_NICENESS = 8

const out = mkdtempSync(join(tmpdir(), 'ringkv-overload-'))
const cluster = await Cluster.start({ shards: defaultInitialShards(3) })
const endpoints = cluster.endpoints.join(',')

/**
 * Returns the exit code instead of throwing, because kvbench exits nonzero if any request fails.
 */
async function run(program: string, args: readonly string[]): Promise<number> {
  const [code] = (await once(spawn(program, args, { stdio: 'ignore' }), 'exit')) as [number | null]
  if (code === null) throw new Error(`${program} was killed`)
  return code
}

async function pin(pid: number): Promise<void> {
  const code = await run('taskset', ['-a', '-p', '-c', NODES_CORE, String(pid)])
  if (code !== 0) throw new Error(`process ${pid} cannot be pinned to core ${NODES_CORE}`)
}

async function load(...flags: readonly string[]): Promise<Summary> {
  const kvbench = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'kvbench.js')
  await run('taskset', [
    ...['-c', CLIENT_CORE, process.execPath, kvbench, 'put', '--endpoints', endpoints],
    ...['--duration', `${values.seconds}s`, '--warm-up', '5s'],
    ...['--connections', values.connections, '--out', join(out, 'load')],
    ...flags,
  ])
  return JSON.parse(readFileSync(join(out, 'load.json'), 'utf8')) as Summary
}

/** The leader of each shard. Leaders change if Raft is starved of CPU. */
async function leaders(): Promise<number[]> {
  return (await cluster.nodes[0]!.admin.listShards()).map(({ leader }) => leader ?? 0)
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
  for (const node of cluster.nodes) await pin(node.process!.pid)
  // Nodes that share a core warm up slowly, and a cold peak would make the target too easy.
  await load('--in-flight', '1024', '--warm-up', '20s')
  if (values['slow-followers']) await slowFollowers()
  let peak = await load('--in-flight', '1024')
  show('peak', peak)
  const shares: number[] = []
  let moved = 0
  for (let round = 0; round < Number(values.rounds); round++) {
    const offered = Math.round(peak.operationsPerSecond * Number(values.times))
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
  const percent = (share: number): string => (share * 100).toFixed(0)
  const { median } = spreadOf(shares)
  const all = shares.map(percent).join(', ')
  console.log(`goodput is ${percent(median)}% of the peak (${all}); ${moved} leaders changed`)
  if (median < GOAL) process.exitCode = 1
} finally {
  await cluster.destroy()
  rmSync(out, { recursive: true })
}
