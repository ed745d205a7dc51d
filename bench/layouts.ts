/**
 * Checks what few shards and gathered leaders gain over release 0.11.2, which has four shards per
 * node and spreads their leaders. Both builds have their defaults, and take turns.
 *
 * The part `throttled` requires root and the `cpu` controller of cgroups v1 or v2.
 */
import { measureLoaded, measureTransfers } from './layouts/rates.ts'
import { measureThrottled, THROTTLED } from './layouts/throttled.ts'
import { STABLE_SECONDS } from './lib/adapt.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { checkTargets, failed, type Target } from './lib/targets.ts'

const PARTS = ['transfers', 'puts', 'others', 'ycsb', 'throttled']

const { parts, ...flags } = parseFlags('layouts', {
  against: ['', 'a built checkout of release 0.11.2'],
  parts: [PARTS, 'the parts to measure; puts, others and ycsb share their loaded clusters'],
  keys: [1_000_000, 'keys of the loaded clusters'],
  rounds: [5, 'runs per build and workload'],
  roundSeconds: [4, 'measured duration of each run'],
  warmUp: [12, 'seconds of load that warm up three new nodes'],
  nodes: [[3, 4, 6], 'sizes of the throttled clusters'],
  workloads: [Object.keys(THROTTLED), 'workloads of the throttled clusters, in order'],
  stable: [
    STABLE_SECONDS,
    'seconds without a split or leader transfer after which placement has adapted',
  ],
})
if (flags.against === '') refuse('--against is required')
if (parts.some((part) => !PARTS.includes(part))) refuse(`--parts must be of: ${PARTS.join(', ')}`)
if (flags.workloads.some((name) => !Object.hasOwn(THROTTLED, name))) {
  refuse(`--workloads must be of: ${Object.keys(THROTTLED).join(', ')}`)
}
if (![flags.keys, flags.rounds, ...flags.nodes].every(Number.isInteger)) {
  refuse('--keys, --rounds and --nodes must be whole numbers')
}

const requirements: Target[] = []

/** Prints the verdicts at once, so that they survive a run that is cut short. */
async function measure(measured: Promise<readonly Target[]>): Promise<void> {
  const found = await measured.catch(failed)
  if (found === undefined || found.length === 0) return
  checkTargets({ requirements: found })
  requirements.push(...found)
}

if (parts.includes('transfers')) await measure(measureTransfers(flags))
await measure(measureLoaded(flags, parts))
for (const nodes of parts.includes('throttled') ? flags.nodes : []) {
  await measure(measureThrottled(nodes, flags))
}
console.log(`\nAll parts, after ${Math.round(process.uptime())} s:`)
checkTargets({ requirements })
