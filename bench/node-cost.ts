/**
 * What one operation costs three nodes and a client together in JavaScript: everything but gRPC,
 * disk and RocksDB, in one process and on simulated time, so that other programs disturb it little
 * and the same work is done every time. For comparing builds, not for predicting rates: here nobody
 * switches between processes, and packets are objects.
 *
 * Run with `node scripts/run-compiled.mjs bench/node-cost.ts WORKLOAD [IN_FLIGHT] [SECONDS]`, the
 * workloads of `kvbench`; prints microseconds of processor time per operation: of the whole, and
 * the least of any tenth. It is worth a `--cpu-prof`.
 */
import { WORKLOADS } from '../src/cli/kvbench/plan.ts'
import { startLoad } from './simulated-load.ts'

const WARM_UP_MS = 4_000
const KEYS = 10_000
const SLICES = 10

const workload = WORKLOADS.find((name) => name === process.argv[2])
const inFlight = Number(process.argv[3] ?? 256)
const seconds = Number(process.argv[4] ?? 10)
if (workload === undefined) throw new Error(`which workload: ${WORKLOADS.join(', ')}?`)

const pass = await startLoad(workload, inFlight, KEYS)
await pass(WARM_UP_MS)
const costs: number[] = []
let [total, all, lost] = [0, 0, 0]
for (let slice = 0; slice < SLICES; slice++) {
  const usage = process.cpuUsage()
  const passed = await pass((seconds * 1000) / SLICES)
  const { user, system } = process.cpuUsage(usage)
  total += user + system
  all += passed.done
  lost += passed.lost
  costs.push((user + system) / passed.done)
}
console.log(
  `${workload}, ${inFlight} in flight: ${(total / all).toFixed(1)} us an operation, ` +
    `least ${Math.min(...costs).toFixed(1)}; ${all} in ${seconds} simulated seconds, ${lost} lost`,
)
process.exit()
