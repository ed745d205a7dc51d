/**
 * What writing costs: processor time of all nodes for each command, for each entry of a log that
 * carries commands, and for each turn that begins by waking a node. Runs with several numbers of
 * shards and of puts in flight mix the three differently, so least squares can tell them apart.
 * Each run counts by its relative error. Also prints what transactions and idle nodes cost.
 *
 *   npm run bench:price -- --seconds 8
 *
 * Prices are for comparing builds on one machine in one hour. `bench/node-cost.ts` counts the same
 * work without disks and networks.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Matrix, solve } from 'ml-matrix'
import { runBlock, type Measure } from './compare/measure.ts'
import { machineText, table, titleOf } from './compare/report.ts'
import { startRingKv, type RingKvSystem } from './compare/ringkv.ts'
import { idleShare, wakes } from './idle-share.ts'

const { values } = parseArgs({ options: { seconds: { type: 'string', default: '8' } } })
const RUN_MS = Number(values.seconds) * 1000
const SHARDS = [12, 32, 128]
const PUTS_IN_FLIGHT = [1, 16, 256, 1024]
/** Shards sleep then, and the start is over. */
const SETTLE_MS = 20_000
const WARM_UP_MS = 15_000
const OTHERS: readonly Measure[] = [
  { workload: 'get', inFlight: 256 },
  { workload: 'txn', inFlight: 256 },
  { workload: 'txn2', inFlight: 256 },
]

interface Run {
  readonly measure: Measure
  readonly shards: number
  /** Processor time of all nodes for one operation. */
  readonly micros: number
  readonly entries: number
  readonly wakes: number
}

async function run(system: RingKvSystem, measure: Measure, shards: number): Promise<Run> {
  const woken = (): number => system.pids.reduce((sum, pid) => sum + wakes(pid), 0)
  const [before, wokenBefore] = [await system.entries(), woken()]
  const { serverMicros, operations } = await runBlock(system, measure, RUN_MS)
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
const rows: string[][] = []
const idle: string[] = []
for (const shards of SHARDS) {
  const system = await startRingKv({ shards })
  try {
    await pause(SETTLE_MS)
    const share = system.pids.length * (await idleShare(system.pids))
    idle.push(`${(share * 100).toFixed(1)} % with ${shards} shards`)
    await runBlock(system, { workload: 'put', inFlight: 256 }, WARM_UP_MS)
    const puts = PUTS_IN_FLIGHT.map((inFlight): Measure => ({ workload: 'put', inFlight }))
    for (const measure of [...puts, ...(shards === SHARDS[0] ? OTHERS : [])]) {
      const one = await run(system, measure, shards)
      runs.push(one)
      rows.push([
        titleOf(measure),
        String(shards),
        one.micros.toFixed(1),
        one.entries.toFixed(2),
        one.wakes.toFixed(2),
      ])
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
console.log(`${machineText()}; for each operation, on all nodes\n`)
console.log(table(['work', 'shards', 'µs', 'entries', 'wakes'], rows))
console.log(
  `\na command ${command} µs, an entry ${entry} µs, a wake ${wake} µs; ` +
    `the runs are off by ${Math.round(worst * 100)} % at most`,
)
console.log(`three idle nodes, of one core: ${idle.join(', ')}`)
