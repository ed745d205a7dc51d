/**
 * Keeps the hot paths from getting dearer unnoticed. It counts the steps that the code in src/
 * takes for an operation under a simulated load: calls of functions, and rounds of loops. The count
 * is the same on every machine, however busy. Exit code 1 if one is more than 5 % off steps.json.
 *
 *   npm run check:steps
 *   npm run check:steps -- --write     records the counts; the commit says why they have changed
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { Session } from 'node:inspector/promises'
import { setFlagsFromString } from 'node:v8'
import { startLoad } from './simulated-load.ts'

const RECORD = 'bench/steps.json'
const TOLERANCE = 0.05
const IN_FLIGHT = 16
const KEYS = 1_000
/** As long as engine writes gather, so that each shard's is counted. */
const PERIOD_MS = 2_000
const SOURCES = new URL('../src/', import.meta.url).href
const TWINS = `${SOURCES}storage/memory/`

// Optimised code does not count all its calls, and when it is made is a matter of chance.
setFlagsFromString('--no-turbofan')
setFlagsFromString('--no-maglev')
const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })

/** Since the last call. */
async function takeSteps(): Promise<number> {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  return result
    .filter(({ url }) => url.startsWith(SOURCES) && !url.startsWith(TWINS))
    .flatMap(({ functions }) => functions)
    .reduce((sum, each) => sum + stepsOf(each), 0)
}

/** As often as its busiest block ran: that is the function itself, or the body of a loop. */
function stepsOf({ ranges }: Profiler.FunctionCoverage): number {
  return Math.max(...ranges.map(({ count }) => count))
}

const counted: Record<string, number> = {}
for (const workload of ['put', 'get', 'txn', 'txn2'] as const) {
  const pass = await startLoad(workload, IN_FLIGHT, KEYS)
  await pass(PERIOD_MS)
  await takeSteps()
  const { done } = await pass(PERIOD_MS)
  counted[workload] = Math.round((await takeSteps()) / done)
}
if (process.argv.includes('--write')) writeFileSync(RECORD, `${JSON.stringify(counted, null, 2)}\n`)
const recorded = JSON.parse(readFileSync(RECORD, 'utf8')) as Record<string, number>
for (const [workload, steps] of Object.entries(counted)) {
  const expected = recorded[workload] ?? 0
  const isNear = Math.abs(steps - expected) < TOLERANCE * expected
  const advice = isNear ? '' : ': if that is meant, run "npm run check:steps -- --write"'
  console.log(`${workload}: ${steps} steps, recorded ${expected}${advice}`)
  if (!isNear) process.exitCode = 1
}
process.exit()
