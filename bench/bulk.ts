/**
 * Benchmarks a large data set. Three real nodes are loaded with more rows than their caches hold.
 * The benchmark then scans all rows, reads random keys and hot keys, and puts 1 MiB values. It
 * prints the throughput and the nodes' resource usage for each phase.
 *
 *   npm run bench:bulk -- --rows 500000 --seconds 8
 */
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SeededRandom } from '../src/base/random.ts'
import { defaultInitialShards } from '../src/config/initial-shards.ts'
import type { RingKvClient } from '../src/client/index.ts'
import { Cluster } from '../test/e2e/harness/real-cluster.ts'
import { residentMib, cpuSeconds } from './process-usage.ts'

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '500000' },
    seconds: { type: 'string', default: '8' },
  },
})
const ROWS = Number(values.rows)
const RUN_MS = Number(values.seconds) * 1000
const ROW_BYTES = 1024
const MIB = 2 ** 20
/** Bytes reserved for a value's type and length, which count toward the 1 MiB limit. */
const VALUE_HEADER_BYTES = 16
const IN_FLIGHT = 256
const LARGE_IN_FLIGHT = 16
const HOT_KEYS = 10_000
/** Time for engine writes and compactions to finish, in milliseconds. */
const SETTLE_MS = 20_000

const random = new SeededRandom(1)
const cluster = await Cluster.start({ shards: defaultInitialShards(3) })
const pids = cluster.nodes.map((node) => node.process!.pid)

const keyOf = (row: number): string => `row/${String(row).padStart(9, '0')}`
const anyOf = (rows: number): string => keyOf(random.integer(0, rows - 1))

/** Calls `next` with `inFlight` concurrent calls until it returns undefined. */
async function keepBusy(inFlight: number, next: () => Promise<unknown> | undefined): Promise<void> {
  const one = async (): Promise<void> => {
    for (let call = next(); call !== undefined; call = next()) await call
  }
  await Promise.all(Array.from({ length: inFlight }, one))
}

/** Prints the operations per second, and the CPU time per operation over all nodes. */
async function measure(title: string, run: () => Promise<number>): Promise<number> {
  const [before, fromMs] = [used(), performance.now()]
  const count = await run()
  const rate = count / ((performance.now() - fromMs) / 1000)
  const micros = ((used() - before) * 1e6) / count
  const amount = rate >= 1000 ? Math.round(rate).toLocaleString('en') : rate.toFixed(1)
  console.log(`${title.padEnd(34)} ${amount.padStart(9)}/s  ${micros.toFixed(0).padStart(7)} µs`)
  return rate
}

function used(): number {
  return pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
}

async function forAWhile(inFlight: number, begin: () => Promise<unknown>): Promise<number> {
  const endMs = performance.now() + RUN_MS
  let count = 0
  await keepBusy(inFlight, () => {
    if (performance.now() >= endMs) return undefined
    count++
    return begin()
  })
  return count
}

function printMemory(when: string): void {
  const sizes = pids.map((pid) => `${residentMib(pid).toFixed(0)} MiB`)
  console.log(`node memory ${when}: ${sizes.join(', ')}`)
}

async function main(kv: RingKvClient): Promise<void> {
  await measure('put all rows, 1 KiB', async () => {
    let row = 0
    await keepBusy(IN_FLIGHT, () => {
      if (row >= ROWS) return undefined
      return kv.put(keyOf(row++), Buffer.alloc(ROW_BYTES, random.integer(1, 255)))
    })
    return ROWS
  })
  printMemory('under load')
  await pause(SETTLE_MS)
  printMemory('after the load')
  await measure('scan all rows', async () => {
    let rows = 0
    for await (const entry of kv.scan()) if (entry.keyBytes.length > 0) rows++
    if (rows !== ROWS) throw new Error(`the scan found ${rows} rows of ${ROWS}`)
    return rows
  })
  const hot = (): Promise<number> => forAWhile(IN_FLIGHT, () => kv.get(anyOf(HOT_KEYS)))
  await hot()
  const hotRate = await measure('get, hot keys', hot)
  const uniformRate = await measure('get, all keys', () =>
    forAWhile(IN_FLIGHT, () => kv.get(anyOf(ROWS))),
  )
  console.log(`read throughput, all keys / hot keys: ${(uniformRate / hotRate).toFixed(2)}`)
  let large = 0
  const value = Buffer.alloc(MIB - VALUE_HEADER_BYTES, 'v')
  await measure('put, 1 MiB, new keys', () =>
    forAWhile(LARGE_IN_FLIGHT, () => kv.put(`large/${large++}`, value)),
  )
  await measure('put, 1 MiB, overwrites', () =>
    forAWhile(LARGE_IN_FLIGHT, () => kv.put(`large/${large++ % 100}`, value)),
  )
  printMemory('under load')
  await pause(SETTLE_MS)
  printMemory('after the load')
}

try {
  await main(await cluster.connect())
} finally {
  await cluster.destroy()
}
