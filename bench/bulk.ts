/**
 * Benchmarks a large data set. Three real nodes are loaded with more rows than their caches hold.
 * The benchmark then scans all rows, reads random keys and hot keys, and puts 1 MiB values. It
 * prints the throughput and the nodes' resource usage for each phase.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../src/base/random.ts'
import { pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { runLoad, startLoad, type Sample } from './lib/load.ts'
import { cpuSeconds, residentMib } from './lib/process-usage.ts'
import { shown } from './lib/report.ts'
import { sum } from './lib/statistics.ts'

const { rows, seconds } = parseFlags('bulk', {
  rows: [500_000, 'rows of 1 KiB'],
  seconds: [8, 'duration of each phase of gets or large puts'],
})
/** A value's type and length count toward the 1 MiB limit. */
const LARGE_VALUE = Buffer.alloc(2 ** 20 - 16, 'v')
const HOT_KEYS = Math.min(10_000, rows)
/** Time for engine writes and compactions to finish, in milliseconds. */
const SETTLE_MS = 20_000

const random = new SeededRandom(1)
const cluster = await startCluster()
const pids = pidsOf(cluster)
const keyOf = (row: number): string => `row/${String(row).padStart(9, '0')}`

/** Prints the operations per second, and the CPU time per operation over all nodes. */
async function measure(title: string, run: () => Promise<Sample | number>): Promise<number> {
  const [before, fromMs] = [sum(pids.map(cpuSeconds)), performance.now()]
  const result = await run()
  const count = typeof result === 'number' ? result : result.latencies.totalCount
  const rate = count / ((performance.now() - fromMs) / 1000)
  const micros = ((sum(pids.map(cpuSeconds)) - before) * 1e6) / count
  console.log(`${title.padEnd(34)} ${shown(rate).padStart(9)}/s  ${shown(micros).padStart(7)} µs`)
  return rate
}

async function settle(): Promise<void> {
  const memory = (): string => pids.map(residentMib).map(shown).join(', ')
  console.log(`node memory under load: ${memory()} MiB`)
  await pause(SETTLE_MS)
  console.log(`node memory after the load: ${memory()} MiB`)
}

try {
  const kv = await cluster.connect()
  const put = (row: number) => kv.put(keyOf(row), Buffer.alloc(1024, random.integer(1, 255)))
  await measure('put all rows', () => startLoad(put, { inFlight: 256, count: rows }).finished())
  await settle()
  await measure('scan all rows', async () => {
    let found = 0
    for await (const entry of kv.scan()) if (entry.keyBytes.length > 0) found++
    if (found !== rows) throw new Error(`the scan found ${found} rows of ${rows}`)
    return found
  })
  const gets = (keys: number) =>
    runLoad(() => kv.get(keyOf(random.integer(0, keys - 1))), { inFlight: 256 }, seconds)
  await gets(HOT_KEYS)
  const hotRate = await measure('get, hot keys', () => gets(HOT_KEYS))
  const uniformRate = await measure('get, all keys', () => gets(rows))
  console.log(`read throughput, all keys / hot keys: ${shown(uniformRate / hotRate)}`)
  const largePuts = (keys: number) =>
    runLoad((index) => kv.put(`large/${index % keys}`, LARGE_VALUE), { inFlight: 16 }, seconds)
  await measure('put, 1 MiB, new keys', () => largePuts(Infinity))
  await measure('put, 1 MiB, overwrites', () => largePuts(100))
  await settle()
} finally {
  await cluster.destroy()
}
