/**
 * Compares RingKV with etcd (three members) and Redis (one server that syncs every write) on one
 * machine. The systems take turns of a few seconds, so that background load affects all of them
 * equally. The results are the ratios within each round, reported as median and range.
 *
 * Each group of rounds has new clusters, which are loaded with the same keys. Copies of one data
 * directory would keep the newer of two builds at the cluster version of the older one.
 *
 * Systems that are not on the PATH are skipped. An etcd older than 3.5 is refused.
 */
import { installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { runGroups } from './compare/groups.ts'
import { isContended, LARGER, runBlock, titleOf } from './compare/measure.ts'
import type { Block, Measure, WorkloadResults } from './compare/measure.ts'
import { startRedis } from './compare/redis.ts'
import { ratesTable, ratiosTable } from './compare/report.ts'
import { startOtherBuild, startRingKv } from './compare/ringkv.ts'
import { sdkOf } from './compare/sdk.ts'
import type { System } from './compare/system.ts'
import { p99Of } from '../lib/event-loop-lag.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { machineText, shown, table } from '../lib/report.ts'
import { median } from '../lib/statistics.ts'

const flags = parseFlags('compare', {
  rounds: [6, 'runs per system and workload'],
  groupRounds: [2, 'rounds before the clusters are replaced by new ones'],
  warmUp: [8, 'seconds of each workload that warm up new nodes'],
  defaultShards: [false, 'leave the number of shards to the nodes, instead of four per node'],
  seconds: [4, 'measured duration of each run'],
  only: [[''], 'prefixes of workloads, such as get or "put, 256"; "contended": rmw and transfers'],
  against: ['', 'another built checkout to compare with, instead of etcd and Redis'],
  reads: ['', '"read-index" disables lease reads, to match etcd'],
  pinLeaders: [false, 'gather all RingKV leaders on one node for every workload, not only puts'],
})
const COLD_MS = 10_000
const LOADED = { partitioned: true }
const CLIENTS = { inFlight: 256, ownClients: true } as const
const LOAD: Measure = { workload: 'put', inFlight: 256, ...LOADED }
const TRANSFERS: Measure = { workload: 'transfer', keys: 10_000, inFlight: 64 }
/** A second cluster, with all leaders on one node as in etcd. It runs only the puts. */
const GATHERED = 'RingKV gathered'
const ALL: readonly Measure[] = [
  { workload: 'put', inFlight: 1, ...LOADED },
  { workload: 'put', inFlight: 16, ...LOADED },
  LOAD,
  { workload: 'put', inFlight: 1024, ...LOADED },
  { workload: 'get', inFlight: 1, ...LOADED },
  { workload: 'get', inFlight: 256, ...LOADED },
  { workload: 'txn', inFlight: 256 },
  { workload: 'txn2', inFlight: 1 },
  { workload: 'txn2', inFlight: 256 },
  { workload: 'rmw', inFlight: 1 },
  { workload: 'rmw', inFlight: 64 },
  { workload: 'rmw', lock: true, inFlight: 64 },
  { workload: 'transfer', keys: 10, inFlight: 64 },
  { workload: 'transfer', keys: 10, lock: true, inFlight: 64 },
  TRANSFERS,
  { workload: 'transfer-once', keys: 10, inFlight: 64 },
  { workload: 'put', ...CLIENTS, ...LOADED },
  { workload: 'get', ...CLIENTS, ...LOADED },
  { ...TRANSFERS, ...CLIENTS },
  ...LARGER,
]
const { rounds, seconds, against, only, reads, pinLeaders } = flags
const MEASURES = ALL.filter((measure) => only.some((words) => matches(measure, words)))
for (const words of only) {
  if (ALL.some((measure) => matches(measure, words))) continue
  refuse(`--only "${words}" matches none of: ${ALL.map(titleOf).join('; ')}`)
}
if (against === '' && installedEtcd() === undefined) console.error('etcd is not installed: skipped')
if (![rounds, flags.groupRounds].every(Number.isInteger))
  refuse('--rounds and --group-rounds must be whole numbers')
if (flags.defaultShards && MEASURES.some(({ workload }) => workload === 'txn2'))
  refuse('txn2 needs several shards: leave it out with --only, or omit --default-shards')
const SHARDS = flags.defaultShards ? ({ shards: 'default' } as const) : {}
const OPTIONS = { ...SHARDS, flags: reads === '' ? [] : ['--reads', reads] }
const otherSdk = against === '' ? undefined : await sdkOf(against)
const OTHERS =
  against === ''
    ? [startGathered, startEtcd, startRedisFor]
    : [() => startOtherBuild(against, pinLeaders, SHARDS, otherSdk)]

function matches(measure: Measure, words: string): boolean {
  return words === 'contended' ? isContended(measure) : titleOf(measure).startsWith(words)
}

function hasSmallPuts(measures: readonly Measure[]): boolean {
  return measures.some(({ workload, valueBytes }) => workload === 'put' && !valueBytes)
}

/** Redis is not loaded, so it runs only beside the puts that write its keys. */
async function startRedisFor(measures: readonly Measure[]): Promise<System | undefined> {
  return hasSmallPuts(measures) ? startRedis() : undefined
}

async function startGathered(measures: readonly Measure[]): Promise<System | undefined> {
  if (pinLeaders || flags.defaultShards || !hasSmallPuts(measures)) return undefined
  const system = await startRingKv(OPTIONS, true)
  const begin: System['begin'] = (workload, variant) =>
    workload === 'put' ? system.begin(workload, variant) : undefined
  return { ...system, name: GATHERED, begin }
}

/** Warms up the client in this process, so that cold-start figures measure only the server. */
async function warmUpClient(): Promise<void> {
  const system = await startRingKv()
  await runBlock(system, LOAD, 3_000).finally(() => system.stop())
}

async function main(): Promise<void> {
  if (against === '' && hasSmallPuts(MEASURES)) await warmUpClient()
  const cold = new Map<string, Block>()
  await runGroups(MEASURES, {
    ...flags,
    starts: [() => startRingKv(OPTIONS, pinLeaders), ...OTHERS],
    afterLoad: async (system, measures) => {
      if (against === '' && hasSmallPuts(measures))
        cold.set(system.name, await runBlock(system, LOAD, COLD_MS, 0))
    },
    afterGroup: async (found, systems) => {
      const isComplete = ({ blocks }: WorkloadResults) => blocks.get('RingKV')!.length === rounds
      if (found.length === MEASURES.length && found.every(isComplete))
        report(systems, cold, found, await layoutOf(systems))
      else console.error(`\nSo far:\n${ratiosTable(found)}\n`)
    },
  })
}

/** Says which SDK drives the other build. */
function clientText(): string[] {
  if (against === '') return []
  return [otherSdk ? 'each build with its own SDK' : "both builds with this checkout's SDK"]
}

/** The number of shards that each node leads at the end of the run. */
async function layoutOf(systems: readonly System[]): Promise<string> {
  const layouts: string[] = []
  for (const { name, leaders } of systems) {
    if (leaders !== undefined) layouts.push(`${(await leaders()).join(' + ')} in ${name}`)
  }
  return `shards led by each node: ${layouts.join(', ')}`
}

function report(
  systems: readonly System[],
  cold: ReadonlyMap<string, Block>,
  found: readonly WorkloadResults[],
  layout: string,
): void {
  const versions = systems
    .filter(({ name }) => name !== GATHERED)
    .map(({ name, version }) => `${name} ${version}`)
    .join(', ')
  const date = new Date().toISOString().slice(0, 10)
  const turns = `${rounds} × ${seconds} s, on new clusters every ${flags.groupRounds} rounds`
  const about = [versions, ...clientText(), layout, machineText(), turns, date].join('; ')
  const warm = found.find(({ measure }) => measure === LOAD)
  const starts = table(
    ['store', 'first 10 s, puts/s', 'relative to warm rate'],
    [...cold].map(([name, { rate }]) => {
      const later = warm?.blocks.get(name)
      const share = later && rate / median(later.map((block) => block.rate))
      return [name, rate, share ?? '']
    }),
  )
  console.log(resultsOf(about, found))
  if (cold.size > 0) console.log(`### Cold start\n\nPuts with 256 in flight.\n\n${starts}\n`)
  const own = found.flatMap(({ blocks }) => blocks.get('RingKV')!)
  console.log(`Peak memory per node: ${shown(Math.max(...own.map((block) => block.peakMib)))} MiB`)
  const lags = warm?.blocks.get('RingKV')!.flatMap(({ lateness }) => lateness)
  if (lags) console.log(`Event-loop delay with 256 puts in flight: p99 ≤ ${p99Of(lags)} ms`)
}

/** Formats the results of a run as Markdown. */
function resultsOf(about: string, found: readonly WorkloadResults[]): string {
  return `${about}.

${ratesTable(found)}

_Servers_ and _client_ are CPU time. _Waited_ is the time for which server threads were runnable but
had no core. _txn_ reads and writes two keys of one shard in a single request; _txn2_ writes one key
in each of two shards. _Attempts_ are per commit. There is one client unless a row says otherwise.

### Ratios

A ratio above 1 means that RingKV was better. Each is the median of the per-round ratios, with their
range in parentheses, so it can differ from the table above.

${ratiosTable(found)}
`
}

await main()
