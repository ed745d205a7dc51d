/**
 * Benchmarks backup and restore on three real nodes, each figure as a ratio within this run. The
 * rows are 1 KiB of random text. A tenth of them is also backed up and restored alone, to compare
 * kvctl's memory.
 *
 *   npm run bench:backup -- --rows 1000000
 */
import { randomBytes } from 'node:crypto'
import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SeededRandom } from '../src/base/random.ts'
import { parseMoment } from '../src/cli/kvctl/syntax/times.ts'
import { defaultInitialShards } from '../src/config/initial-shards.ts'
import { Child } from '../test/e2e/harness/child.ts'
import { kvctlProgram } from '../test/e2e/harness/program.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { cpuSeconds, peakMib } from './process-usage.ts'

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '30' },
  },
})
const ROWS = Number(values.rows)
const RUN_MS = Number(values.seconds) * 1000
/** The foreground load is open-loop: this many requests per second, half of them writes. */
const FOREGROUND_RATE = 500
/** Time for engine writes and compactions to finish before a measurement, in milliseconds. */
const SETTLE_MS = Math.min(20_000, RUN_MS)

const random = new SeededRandom(1)
const cluster = await Cluster.start({ shards: defaultInitialShards(3) })
const client = await cluster.connect()

const keyOf = (row: number): string => `row/${String(row).padStart(9, '0')}`
const newValue = (): string => randomBytes(768).toString('base64')
const remove = (name: string): void =>
  rmSync(join(cluster.directory, name), { recursive: true, force: true })

function spawn(line: string): Child {
  const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
  return new Child(kvctlProgram(), line.split(' '), { cwd: cluster.directory, environment })
}

/** The duration of a step, and the CPU time that the nodes and their client spent on it. */
interface Cost {
  readonly seconds: number
  readonly cpu: number
}

/** The CPU time of the nodes and this process so far, in seconds. */
function cpuSoFar(): number {
  const pids = [process.pid, ...cluster.nodes.map((node) => node.process!.pid)]
  return pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
}

/** Runs kvctl, and returns its cost and peak resident memory. */
async function kvctl(line: string): Promise<Cost & { mib: number }> {
  const [startMs, startCpu] = [performance.now(), cpuSoFar()]
  const child = spawn(line)
  let [mib, cpu] = [0, 0]
  const sampler = setInterval(() => {
    try {
      mib = peakMib(child.pid)
      cpu = cpuSeconds(child.pid)
    } catch {
      // It has just exited.
    }
  }, 50)
  const { code } = await child.exited
  clearInterval(sampler)
  if (code !== 0) throw new Error(`kvctl ${line}: ${child.stderr}`)
  return { seconds: (performance.now() - startMs) / 1000, cpu: cpu + cpuSoFar() - startCpu, mib }
}

async function load(keyspace: string, rows: number): Promise<Cost> {
  for (let first = 0; first < rows; first += 10_000) {
    const lines = Array.from({ length: Math.min(10_000, rows - first) }, (_, index) => {
      return `${JSON.stringify({ key: keyOf(first + index), value: newValue() })}\n`
    })
    appendFileSync(join(cluster.directory, 'rows.jsonl'), lines.join(''))
  }
  await kvctl(`keyspace create ${keyspace}`)
  const cost = await kvctl(`load rows.jsonl --keyspace ${keyspace}`)
  remove('rows.jsonl')
  return cost
}

async function scan(): Promise<Cost> {
  const [startMs, startCpu] = [performance.now(), cpuSoFar()]
  const rows = client.scan({ keyspace: 'large' })
  let count = 0
  while ((await rows.next()).done !== true) count++
  if (count !== ROWS) throw new Error(`the scan returned ${count} rows`)
  return { seconds: (performance.now() - startMs) / 1000, cpu: cpuSoFar() - startCpu }
}

/** Runs the foreground load until `work` ends, and returns its p99 latency in milliseconds. */
async function foregroundP99(work: Promise<unknown>): Promise<number> {
  const latencies: Promise<number>[] = []
  const startMs = performance.now()
  const issuer = setInterval(() => {
    const nowMs = performance.now()
    while (latencies.length < ((nowMs - startMs) * FOREGROUND_RATE) / 1000) {
      const [key, options] = [keyOf(random.integer(0, ROWS - 1)), { keyspace: 'large' }]
      const call =
        latencies.length % 2 === 0 ? client.get(key, options) : client.put(key, newValue(), options)
      // A request that times out counts with the time that it took.
      latencies.push(call.catch(() => undefined).then(() => performance.now() - nowMs))
    }
  }, 2)
  await work.finally(() => clearInterval(issuer))
  const sorted = (await Promise.all(latencies)).sort((a, b) => a - b)
  return sorted[Math.floor(sorted.length * 0.99)]!
}

/** The greatest age of the restorable point, which is reached just before a segment is saved. */
async function greatestLagSeconds(): Promise<number> {
  const run = spawn('backup run large -o json')
  await run.waitForOutput('\n', 600_000)
  let lagMs = 0
  for (const endMs = performance.now() + RUN_MS; performance.now() < endMs;) {
    await pause(20)
    const { to, at } = JSON.parse(run.stdout.split('\n').at(-2)!) as { to?: string; at: string }
    lagMs = Math.max(lagMs, Date.now() - parseMoment(to ?? at) / 1000)
  }
  run.signal('SIGTERM')
  await run.exited
  return lagMs / 1000
}

function report(title: string, a: number, b: number, unit: string): void {
  const number = (value: number) => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
  console.log(`${title.padEnd(44)} ${number(a)} / ${number(b)} ${unit} = ${(a / b).toFixed(2)}`)
}

function reportRates(title: string, a: Cost, b: Cost): void {
  report(title, ROWS / a.seconds, ROWS / b.seconds, 'rows/s')
  report('  per second of CPU', ROWS / a.cpu, ROWS / b.cpu, 'rows')
}

try {
  await load('small', Math.floor(ROWS / 10))
  const smallBackup = await kvctl('backup create small --keyspace small --no-protection')
  const smallRestore = await kvctl('restore small --keyspace small --into small-copy')
  const loaded = await load('large', ROWS)
  await pause(SETTLE_MS)
  const scanned = await scan()
  const backup = await kvctl('backup create large --keyspace large')
  reportRates('snapshot / SDK scan', backup, scanned)

  await foregroundP99(pause(RUN_MS / 3))
  const before = await foregroundP99(pause(RUN_MS))
  const loadedBackup = kvctl('backup create loaded --keyspace large --no-protection')
  const during = await foregroundP99(loadedBackup)
  const after = await foregroundP99(pause(RUN_MS))
  remove('loaded')
  report('foreground p99 during a backup / without', during, (before + after) / 2, 'ms')
  console.log(`  without: ${before.toFixed(1)} ms before, ${after.toFixed(1)} ms after`)
  report(
    '  that snapshot / the one on an idle cluster',
    ROWS / (await loadedBackup).seconds,
    ROWS / backup.seconds,
    'rows/s',
  )

  const lag = greatestLagSeconds()
  await foregroundP99(lag)
  report('greatest lag of backup run / its interval', await lag, 10, 's')

  const restore = await kvctl('restore large --keyspace large --into large-copy')
  reportRates('restore / kvctl load', restore, loaded)
  report('memory of a snapshot, all rows / a tenth', backup.mib, smallBackup.mib, 'MiB')
  report('memory of a restore, all rows / a tenth', restore.mib, smallRestore.mib, 'MiB')
} finally {
  await cluster.destroy()
}
