/**
 * Measures the figures of docs/performance.md and of the README, and writes them between the
 * markers of those pages. Each part is written as soon as it is measured, and can be run alone.
 *
 * The comparison and YCSB share one cluster, whose keys are loaded once. Needs `etcd` on the PATH.
 */
import { spawnSync } from 'node:child_process'
import { startEtcd } from './compare/etcd.ts'
import { runBlock } from './compare/measure.ts'
import { startRingKv, type RingKvSystem } from './compare/ringkv.ts'
import type { LoadableSystem } from './compare/system.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { shown } from './lib/report.ts'
import { publishComparison } from './publish/comparison.ts'
import { publishCost } from './publish/cost.ts'
import { Pages } from './publish/pages.ts'
import { failed, loadedKeys, type Settings } from './publish/settings.ts'
import { publishYcsb } from './publish/ycsb.ts'

const PARTS = ['comparison', 'ycsb', 'cost']
/** The defaults, which are also the least that the repository's pages may be measured with. */
const LEAST = { keys: 1_000_000, seconds: 10, warmUp: 12 }

const { parts, into, ...flags } = parseFlags('publish', {
  parts: [PARTS, 'the parts to measure'],
  keys: [LEAST.keys, 'keys of the comparison and of YCSB'],
  seconds: [LEAST.seconds, 'measured duration of each run'],
  warmUp: [LEAST.warmUp, 'seconds of load that warm up three new nodes'],
  rounds: [2, 'runs per store and workload in the comparison'],
  shards: [[12, 48, 384], 'shard counts for the cost on three nodes'],
  nodes: [[3, 6, 9], 'node counts for the cost with the default number of shards'],
  into: ['', 'write copies of the pages into this directory, and leave the repository unchanged'],
})
const settings: Settings = flags
if (parts.some((part) => !PARTS.includes(part))) refuse(`--parts must be of: ${PARTS.join(', ')}`)
if (![flags.keys, flags.rounds, ...flags.shards, ...flags.nodes].every(Number.isInteger)) {
  refuse('--keys, --rounds, --shards and --nodes must be whole numbers')
}
const isTrial =
  flags.keys < LEAST.keys || flags.seconds < LEAST.seconds || flags.warmUp < LEAST.warmUp
if (isTrial && into === '') refuse('a run with less than the default size needs --into')
if (parts.includes('comparison') && spawnSync('etcd', ['--version']).status !== 0) {
  refuse('the comparison needs etcd: apt-get install etcd-server')
}
const pages = new Pages('.', into || '.')

async function step(title: string, work: () => Promise<unknown>): Promise<void> {
  console.error(`${shown(Math.round(process.uptime()))} s: ${title}`)
  await work()
}

/** V8 optimizes the code of each workload separately, in the nodes and in this client. */
async function warmUp(system: LoadableSystem): Promise<void> {
  const [keys, ms] = [loadedKeys(settings), settings.warmUp * 1000]
  await runBlock(system, { workload: 'mixed', inFlight: 256, ...keys }, ms, 0)
  await runBlock(system, { workload: 'transfer', inFlight: 64 }, ms, 0)
}

async function publishComparisonWith(ringKv: RingKvSystem): Promise<void> {
  const etcd = (await startEtcd())!
  try {
    await step('loading etcd', () => etcd.load(settings.keys))
    await step('comparison', () => publishComparison(ringKv, etcd, settings, pages))
  } finally {
    await etcd.stop()
  }
}

async function publishLoaded(): Promise<void> {
  const ringKv = await startRingKv()
  try {
    await step('loading RingKV', () => ringKv.load(settings.keys))
    await step('warming up', () => warmUp(ringKv))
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
if (parts.includes('cost')) await step('cost', () => publishCost(settings, pages)).catch(failed)
console.error(
  `${shown(Math.round(process.uptime()))} s: ${process.exitCode ? 'incomplete' : 'done'}`,
)
