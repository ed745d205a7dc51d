/**
 * Measures the JavaScript CPU cost of one operation across three nodes and a client, excluding
 * gRPC, disk and RocksDB. Everything runs in one process on simulated time, so every run does the
 * same work and other programs have little effect. Use it to compare builds, not to predict
 * throughput: there are no context switches, and packets are passed as objects.
 *
 * Run with `node scripts/run-compiled.mjs bench/node-cost.ts WORKLOAD [IN_FLIGHT] [SECONDS]`, where
 * WORKLOAD is a `kvbench` workload. It prints CPU microseconds per operation, for the whole run and
 * for its fastest tenth. It is also a good target for `--cpu-prof`.
 */
import { WORKLOADS } from '../src/cli/kvbench/plan.ts'
import { startLoad } from './simulated-load.ts'

const WARM_UP_MS = 4_000
const KEYS = 10_000
const SLICES = 10

const workload = WORKLOADS.find((name) => name === process.argv[2])
const inFlight = Number(process.argv[3] ?? 256)
const seconds = Number(process.argv[4] ?? 10)
if (workload === undefined) throw new Error(`specify a workload: ${WORKLOADS.join(', ')}`)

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
  `${workload}, ${inFlight} in flight: ${(total / all).toFixed(1)} µs per operation, ` +
    `best ${Math.min(...costs).toFixed(1)}; ${all} in ${seconds} simulated seconds, ${lost} aborted`,
)
process.exit()
