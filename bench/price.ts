/**
 * Fits a cost model for writes: the CPU time over all nodes per command, per log entry that carries
 * commands, and per wakeup of a node's event loop. Runs with different numbers of shards and puts
 * in flight mix the three in different proportions, so a least-squares fit on relative errors can
 * separate them. It also prints the cost of transactions and of idle nodes.
 *
 * The results are only comparable between builds on the same machine at about the same time.
 * `node-cost` measures the same work without disks and networks.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Matrix, solve } from 'ml-matrix'
import { runBlock, titleOf, type Measure } from './compare/measure.ts'
import { startRingKv, type RingKvSystem } from './compare/ringkv.ts'
import { parseFlags } from './lib/flags.ts'
import { cpuShares, wakeupCount } from './lib/process-usage.ts'
import { table } from './lib/report.ts'
import { sum } from './lib/statistics.ts'

const { seconds, shards: SHARDS } = parseFlags('price', {
  seconds: [8, 'measured duration of each run'],
  shards: [[12, 32, 128], 'shards of each cluster'],
})
const PUTS_IN_FLIGHT = [1, 16, 256, 1024]
/** Time for startup to finish and shards to hibernate, in milliseconds. */
const SETTLE_MS = 20_000
const IDLE_SECONDS = 20
const WARM_UP_MS = 15_000
const OTHERS: readonly Measure[] = [
  { workload: 'get', inFlight: 256 },
  { workload: 'txn', inFlight: 256 },
  { workload: 'txn2', inFlight: 256 },
]

interface Run {
  readonly measure: Measure
  readonly shards: number
  /** CPU time per operation over all nodes, in microseconds. */
  readonly micros: number
  readonly entries: number
  readonly wakes: number
}

async function run(system: RingKvSystem, measure: Measure, shards: number): Promise<Run> {
  const woken = (): number => sum(system.pids.map(wakeupCount))
  const [before, wokenBefore] = [await system.entries(), woken()]
  const { serverMicros, operations } = await runBlock(system, measure, seconds * 1000)
  const entries = ((await system.entries()) - before) / operations
  return {
    measure,
    shards,
    micros: serverMicros,
    entries,
    wakes: (woken() - wokenBefore) / operations,
  }
}

const runs: Run[] = []
const idle: string[] = []
for (const shards of SHARDS) {
  const system = await startRingKv({ shards })
  try {
    await pause(SETTLE_MS)
    const share = sum(await cpuShares(system.pids, IDLE_SECONDS))
    idle.push(`${(share * 100).toFixed(1)} % with ${shards} shards`)
    await runBlock(system, { workload: 'put', inFlight: 256 }, WARM_UP_MS)
    const puts = PUTS_IN_FLIGHT.map((inFlight): Measure => ({ workload: 'put', inFlight }))
    for (const measure of [...puts, ...(shards === SHARDS[0] ? OTHERS : [])]) {
      runs.push(await run(system, measure, shards))
    }
  } finally {
    await system.stop()
  }
}

const puts = runs.filter(({ measure }) => measure.workload === 'put')
const work = new Matrix(puts.map((one) => [1, one.entries, one.wakes].map((n) => n / one.micros)))
const prices = solve(work, Matrix.ones(puts.length, 1))
const worst = work.mmul(prices).sub(1).abs().max()
const [command, entry, wake] = prices.to1DArray().map(Math.round)
const rows = runs.map((it) => [titleOf(it.measure), it.shards, it.micros, it.entries, it.wakes])
console.log('per operation, summed over all nodes\n')
console.log(table(['work', 'shards', 'µs', 'entries', 'wakeups'], rows))
console.log(
  `\n${command} µs per command, ${entry} µs per entry, ${wake} µs per wakeup; ` +
    `maximum error of the fit ${Math.round(worst * 100)}%`,
)
console.log(`three idle nodes, share of one core: ${idle.join(', ')}`)
