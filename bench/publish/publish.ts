/**
 * Measures the figures of docs/performance.md and of the README, and writes them between the
 * markers of those pages. Each part is written as soon as it is measured, and can be run alone.
 *
 * The comparison and YCSB share one cluster, whose keys are loaded once. All parts but YCSB and
 * the cost need etcd 3.5 or newer on the PATH.
 */
import { ETCD_NEEDED, installedEtcd } from '../comparison/compare/etcd-cluster.ts'
import { startEtcd } from '../comparison/compare/etcd.ts'
import { startRingKv, type RingKvSystem } from '../comparison/compare/ringkv.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { shown } from '../lib/report.ts'
import { failed } from '../lib/targets.ts'
import { publishComparison, publishMemory, publishSizes } from './comparison.ts'
import { publishCost } from './cost.ts'
import { Pages } from './pages.ts'
import { prepare, step } from './prepare.ts'
import type { Settings } from './settings.ts'
import { publishRoundTrips, publishSales, publishTransfers } from './transactions.ts'
import { publishYcsb } from './ycsb.ts'

const ETCD_PARTS = ['comparison', 'memory', 'transfers', 'sales', 'round-trips', 'sizes']
const PARTS = [...ETCD_PARTS, 'ycsb', 'cost']
/** The defaults, which are also the least that the repository's pages may be measured with. */
const LEAST = { keys: 1_000_000, seconds: 10, warmUp: 12, rounds: 5, roundSeconds: 5, samples: 15 }

const { parts, into, ...flags } = parseFlags('publish', {
  parts: [PARTS, 'the parts to measure'],
  keys: [LEAST.keys, 'keys of the parts comparison, memory and ycsb'],
  seconds: [LEAST.seconds, 'measured duration of each run of YCSB and of the cost'],
  warmUp: [LEAST.warmUp, 'seconds of load that warm up three new nodes'],
  rounds: [LEAST.rounds, 'runs per store and workload in the comparisons with etcd'],
  roundSeconds: [LEAST.roundSeconds, 'measured duration of each of those'],
  samples: [LEAST.samples, 'runs of each operation for the round trips'],
  shards: [[12, 48, 384], 'further shard counts for the cost on three nodes'],
  nodes: [[3, 6], 'node counts for the cost with the default number of shards'],
  into: ['', 'write copies of the pages into this directory, and leave the repository unchanged'],
})
const settings: Settings = flags
if (parts.some((part) => !PARTS.includes(part))) refuse(`--parts must be of: ${PARTS.join(', ')}`)
if (
  ![flags.keys, flags.rounds, flags.samples, ...flags.shards, ...flags.nodes].every(
    Number.isInteger,
  )
) {
  refuse('--keys, --rounds, --samples, --shards and --nodes must be whole numbers')
}
const isTrial = Object.entries(LEAST).some(
  ([name, least]) => flags[name as keyof typeof LEAST] < least,
)
if (isTrial && into === '') refuse('a run with less than the default size needs --into')
if (parts.some((part) => ETCD_PARTS.includes(part)) && installedEtcd() === undefined)
  refuse(ETCD_NEEDED)
const pages = new Pages('.', into || '.')

async function publishComparisonWith(ringKv: RingKvSystem): Promise<void> {
  const etcd = (await startEtcd())!
  try {
    await prepare([etcd], settings)
    await step('comparison', () => publishComparison(ringKv, etcd, settings, pages))
  } finally {
    await etcd.stop()
  }
}

async function publishLoaded(): Promise<void> {
  const ringKv = await startRingKv({ shards: 'default' })
  try {
    await prepare([ringKv], settings)
    // YCSB comes first, so that its scans do not depend on whether the comparison has run.
    if (parts.includes('ycsb')) {
      await step('YCSB', () => publishYcsb(ringKv, settings, pages)).catch(failed)
    }
    if (parts.includes('comparison')) await publishComparisonWith(ringKv)
  } finally {
    await ringKv.stop()
  }
}

if (parts.includes('comparison') || parts.includes('ycsb')) await publishLoaded().catch(failed)
if (parts.includes('memory'))
  await step('equal memory', () => publishMemory(settings, pages)).catch(failed)
if (parts.includes('transfers'))
  await step('transfers', () => publishTransfers(settings, pages)).catch(failed)
if (parts.includes('sales')) await step('sales', () => publishSales(settings, pages)).catch(failed)
if (parts.includes('round-trips'))
  await step('round trips', () => publishRoundTrips(flags.samples, settings, pages)).catch(failed)
if (parts.includes('cost')) await step('cost', () => publishCost(settings, pages)).catch(failed)
// Last, because the disk is still busy with its gigabytes afterward.
if (parts.includes('sizes')) await step('sizes', () => publishSizes(settings, pages)).catch(failed)
console.error(
  `${shown(Math.round(process.uptime()))} s: ${process.exitCode ? 'incomplete' : 'done'}`,
)
