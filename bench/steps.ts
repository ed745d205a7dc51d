/**
 * A deterministic performance regression check for the hot paths. It counts the steps (function
 * calls and loop iterations) that the code in src/ executes per operation under a simulated load.
 * The count does not depend on the machine or its load. Exits with 1 if a count differs from
 * steps.json by more than 5%, or if the work on a document grows faster than its size.
 *
 *   npm run check:steps
 *   npm run check:steps -- --write     records new counts; explain the change in the commit
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { setFlagsFromString } from 'node:v8'
import type { Workload } from '../src/cli/kvbench/plan.ts'
import { LARGEST_BYTES, OPERATIONS, operationsAt, SMALL_BYTES } from './documents/operations.ts'
import { startSimulatedLoad } from './lib/simulated-load.ts'
import { checkTargets, type Target } from './lib/targets.ts'

const RECORD = 'bench/steps.json'
const TOLERANCE = 0.05
const IN_FLIGHT = 16
const KEYS = 1_000
/** Matches the batching delay of engine writes, so that every shard's write is counted. */
const PERIOD_MS = 2_000
const CASES: readonly { workload: Workload; shards?: number; warmUpMs?: number }[] = [
  { workload: 'put' },
  { workload: 'get' },
  { workload: 'txn' },
  { workload: 'txn2' },
  // Few commands share an entry here, so the cost of entries, ticks and heartbeats shows.
  { workload: 'put', shards: 384, warmUpMs: 300 },
]
const SOURCES = new URL('../src/', import.meta.url).href

// Optimized code does not count all calls, and the moment of optimization is nondeterministic.
setFlagsFromString('--no-turbofan')
setFlagsFromString('--no-maglev')
const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })

/** Returns the steps executed since the previous call. */
async function takeSteps(): Promise<number> {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return result
    .filter(({ url }) => url.startsWith(SOURCES))
    .flatMap(({ functions }) => functions)
    .reduce((sum, each) => sum + stepsOf(each), 0)
}

/** The execution count of the function's hottest block: the function itself, or a loop body. */
function stepsOf({ ranges }: Profiler.FunctionCoverage): number {
  return Math.max(...ranges.map(({ count }) => count))
}

const counted: Record<string, number> = {}
for (const { workload, shards, warmUpMs = PERIOD_MS } of CASES) {
  const { pass } = await startSimulatedLoad(workload, IN_FLIGHT, KEYS, shards)
  await pass(warmUpMs)
  await takeSteps()
  const { done } = await pass(PERIOD_MS)
  const name = shards === undefined ? workload : `${workload}, ${shards} shards`
  counted[name] = Math.round((await takeSteps()) / done)
}
if (process.argv.includes('--write')) writeFileSync(RECORD, `${JSON.stringify(counted, null, 2)}\n`)
const recorded = JSON.parse(readFileSync(RECORD, 'utf8')) as Record<string, number>
const requirements: Target[] = []
for (const [workload, steps] of Object.entries(counted)) {
  const expected = recorded[workload] ?? 0
  const change = Math.abs(steps / expected - 1)
  const advice =
    change <= TOLERANCE ? '' : ': if this is intended, run "npm run check:steps -- --write"'
  console.log(`${workload}: ${steps} steps, recorded ${expected}${advice}`)
  requirements.push([`${workload}: change of the steps`, change, '≤', TOLERANCE])
}
for (const name of OPERATIONS) {
  const steps: number[] = []
  for (const bytes of [SMALL_BYTES, LARGEST_BYTES]) {
    const run = operationsAt(bytes)[name]
    await takeSteps()
    run()
    steps.push(await takeSteps())
  }
  const growthOverLinear = steps[1]! / steps[0]! / (LARGEST_BYTES / SMALL_BYTES)
  const title = `${name}: steps per byte, 1 MiB / 100 KiB`
  requirements.push([title, growthOverLinear, '≤', 1 + TOLERANCE])
}
checkTargets({ requirements })
process.exit()
