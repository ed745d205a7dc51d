/**
 * Measures the JavaScript CPU cost of one operation across three nodes and a client, excluding
 * gRPC, disk and RocksDB. Everything runs in one process on simulated time, so every run does the
 * same work and other programs have little effect. Use it to compare builds, not to predict
 * throughput: there are no context switches, and packets are passed as objects.
 *
 * It prints CPU microseconds per operation, for the whole run and for its fastest tenth.
 */
import { WORKLOADS } from '../src/cli/kvbench/plan.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { startSimulatedLoad } from './lib/simulated-load.ts'

const WARM_UP_MS = 4_000
const KEYS = 10_000
const SLICES = 10

const { inFlight, seconds, ...flags } = parseFlags('node-cost', {
  workload: ['put', 'a kvbench workload'],
  inFlight: [256, 'concurrent operations'],
  seconds: [10, 'simulated duration'],
})
const workload = WORKLOADS.find((name) => name === flags.workload)
if (workload === undefined) refuse(`--workload must be one of: ${WORKLOADS.join(', ')}`)

const { pass } = await startSimulatedLoad(workload, inFlight, KEYS)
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
