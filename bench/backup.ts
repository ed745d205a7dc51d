/**
 * Benchmarks backup and restore on three real nodes, each figure as a ratio within this run. The
 * rows are 1 KiB of random text. A tenth of them is also backed up, verified and restored alone, to
 * compare kvctl's memory.
 *
 * Periods of `--seconds` without and with a backup alternate for `--rounds`, under an open-loop
 * foreground load of `--rate` requests per second, half of them writes.
 */
import { randomBytes } from 'node:crypto'
import { appendFileSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../src/base/random.ts'
import { parseMoment } from '../src/syntax/times.ts'
import { Child } from '../test/e2e/harness/child.ts'
import { eventually } from '../test/e2e/harness/eventually.ts'
import { kvctlProgram } from '../test/e2e/harness/program.ts'
import { pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { runLoad, type Sample } from './lib/load.ts'
import { cpuSeconds, peakMib } from './lib/process-usage.ts'
import { shown } from './lib/report.ts'
import { percentileMs, sum } from './lib/statistics.ts'

const flags = parseFlags('backup', {
  rows: [1_000_000, 'rows of 1 KiB'],
  rounds: [3, 'pairs of periods without and with a backup'],
  seconds: [10, 'duration of each period'],
  rate: [200, 'foreground requests per second'],
})
const ROWS = flags.rows
/** Time for engine writes and compactions to finish before a measurement, in milliseconds. */
const SETTLE_MS = Math.min(10_000, ROWS / 20)
/** The default interval between segments, and how many of them the lag is observed for. */
const SEGMENT_SECONDS = 10
const SEGMENTS = 3

const random = new SeededRandom(1)
const cluster = await startCluster()
const client = await cluster.connect()

const keyOf = (row: number): string => `row/${String(row).padStart(9, '0')}`
const newValue = (): string => randomBytes(768).toString('base64')
const remove = (name: string): void =>
  rmSync(join(cluster.directory, name), { recursive: true, force: true })

function directoryBytes(name: string): number {
  const path = join(cluster.directory, name)
  if (!existsSync(path)) return 0
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0)
}

function spawn(line: string): Child {
  const environment = { RINGKV_ENDPOINTS: cluster.endpoints.join(',') }
  return new Child(kvctlProgram(), line.split(' '), { cwd: cluster.directory, environment })
}

/** The duration of a step, and the CPU time that the nodes and their client spent on it. */
interface Cost {
  readonly seconds: number
  readonly cpu: number
  /** The client's part of `cpu`. */
  readonly clientCpu: number
}

/** The cost of a kvctl command, and its peak resident memory. */
type CommandCost = Cost & { readonly mib: number }

const nodesCpu = (): number => sum(pidsOf(cluster).map(cpuSeconds))

/** Returns a function that gives the cost since this call, from the client's CPU time. */
function startCost(): (clientCpu: number) => Cost {
  const [startMs, startCpu] = [performance.now(), nodesCpu()]
  return (clientCpu) => {
    const seconds = (performance.now() - startMs) / 1000
    return { seconds, cpu: nodesCpu() - startCpu + clientCpu, clientCpu }
  }
}

async function kvctl(line: string): Promise<CommandCost> {
  const cost = startCost()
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
  return { ...cost(cpu), mib }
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

async function scan(keyspace: string, expectedRows: number): Promise<Cost> {
  const [cost, startCpu] = [startCost(), cpuSeconds(process.pid)]
  const rows = client.scan({ keyspace })
  let count = 0
  while ((await rows.next()).done !== true) count++
  if (count !== expectedRows) throw new Error(`the scan returned ${count} rows`)
  return cost(cpuSeconds(process.pid) - startCpu)
}

/** Runs the foreground load. A request that times out counts with the time that it took. */
function foreground(until: number | Promise<unknown>): Promise<Sample> {
  const request = (index: number) => {
    const [key, options] = [keyOf(random.integer(0, ROWS - 1)), { keyspace: 'large' }]
    return index % 2 === 0 ? client.get(key, options) : client.put(key, newValue(), options)
  }
  return runLoad(request, { rate: flags.rate }, until)
}

/** Continues a snapshot for one period, or until it is complete. */
async function snapshotForPeriod(): Promise<void> {
  const child = spawn('backup create busy --keyspace large --no-protection')
  await Promise.race([child.exited, pause(flags.seconds * 1000)])
  const wasInterrupted = child.running
  child.signal('SIGTERM')
  const { code } = await child.exited
  if (code !== 0 && !wasInterrupted) throw new Error(`kvctl backup create: ${child.stderr}`)
}

/** The greatest age of the restorable point, which is reached just before a segment is saved. */
async function greatestLagSeconds(): Promise<number> {
  const run = spawn('backup run large -o json')
  const lines = (): string[] => run.stdout.split('\n').slice(0, -1)
  await eventually('the backup has caught up', () => lines().length > 0 || !run.running, 600_000)
  let lagMs = 0
  while (run.running && lines().length <= SEGMENTS) {
    const { to, at } = JSON.parse(lines().at(-1)!) as { to?: string; at: string }
    await pause(20)
    lagMs = Math.max(lagMs, Date.now() - parseMoment(to ?? at) / 1000)
  }
  if (!run.running) throw new Error(`kvctl backup run: ${run.stderr}`)
  run.signal('SIGTERM')
  await run.exited
  return lagMs / 1000
}

function report(title: string, a: number, b: number, unit: string): void {
  console.log(`${title.padEnd(44)} ${shown(a)} / ${shown(b)} ${unit} = ${(a / b).toFixed(2)}`)
}

function reportRates(title: string, rows: number, a: Cost, b: Cost): void {
  report(title, rows / a.seconds, rows / b.seconds, 'rows/s')
  report('  per second of CPU', rows / a.cpu, rows / b.cpu, 'rows')
  report('  CPU time of the client alone', a.clientCpu, b.clientCpu, 's')
}

async function compareLatencies(idleSnapshot: Cost): Promise<void> {
  await foreground(flags.seconds)
  let seconds = 0
  for (let round = 1; round <= flags.rounds; round++) {
    const { latencies: without } = await foreground(flags.seconds)
    const { latencies: during } = await foreground(snapshotForPeriod())
    seconds += during.totalCount / flags.rate
    const title = `p99 during a backup / without, round ${round}`
    report(title, percentileMs(during, 99), percentileMs(without, 99), 'ms')
    report('  p50', percentileMs(during, 50), percentileMs(without, 50), 'ms')
  }
  // A lower bound: an interruption discards the rows of the unfinished file.
  const rows = (ROWS * directoryBytes('busy')) / directoryBytes('large')
  report('snapshot under this load / idle', rows / seconds, ROWS / idleSnapshot.seconds, 'rows/s')
  remove('busy')
}

try {
  const smallRows = Math.floor(ROWS / 10)
  const smallLoad = await load('small', smallRows)
  const smallScan = await scan('small', smallRows)
  const smallBackup = await kvctl('backup create small --keyspace small --no-protection')
  reportRates('snapshot / SDK scan, a tenth', smallRows, smallBackup, smallScan)
  const smallVerify = await kvctl('backup verify small')
  const smallRestore = await kvctl('restore small --keyspace small --into small-copy')
  reportRates('restore / kvctl load, a tenth', smallRows, smallRestore, smallLoad)

  const loaded = await load('large', ROWS)
  await pause(SETTLE_MS)
  const scanned = await scan('large', ROWS)
  const backup = await kvctl('backup create large --keyspace large')
  reportRates('snapshot / SDK scan', ROWS, backup, scanned)
  report('memory of a snapshot, all rows / a tenth', backup.mib, smallBackup.mib, 'MiB')
  const verify = await kvctl('backup verify large')
  report('memory of verify, all rows / a tenth', verify.mib, smallVerify.mib, 'MiB')

  await compareLatencies(backup)

  const restore = await kvctl('restore large --keyspace large --into large-copy')
  reportRates('restore / kvctl load', ROWS, restore, loaded)
  report('memory of a restore, all rows / a tenth', restore.mib, smallRestore.mib, 'MiB')

  const lag = greatestLagSeconds()
  await foreground(lag)
  report('greatest lag of backup run / its interval', await lag, SEGMENT_SECONDS, 's')
} finally {
  await cluster.destroy()
}
