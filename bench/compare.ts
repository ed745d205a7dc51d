/**
 * Compares RingKV with etcd (three members) and Redis (one server that syncs every write) on one
 * machine. The systems take turns of a few seconds, so that background load affects all of them
 * equally. The results are the ratios within each round, reported as median and range.
 *
 * Systems that are not on the PATH are skipped. An etcd older than 3.5 is refused.
 */
import { installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { isContended, runBlock, runRounds, titleOf } from './compare/measure.ts'
import type { Block, Measure, WorkloadResults } from './compare/measure.ts'
import { startRedis } from './compare/redis.ts'
import { ratesTable, ratiosTable } from './compare/report.ts'
import { startOtherBuild, startRingKv } from './compare/ringkv.ts'
import type { System } from './compare/system.ts'
import { p99Of } from './lib/event-loop-lag.ts'
import { parseFlags, refuse } from './lib/flags.ts'
import { machineText, shown, table } from './lib/report.ts'
import { median } from './lib/statistics.ts'

const flags = parseFlags('compare', {
  rounds: [6, 'runs per system and workload'],
  seconds: [4, 'measured duration of each run'],
  only: [[''], 'prefixes of workloads, such as get or "put, 256"; "contended": rmw and transfers'],
  against: ['', 'another built checkout to compare with, instead of etcd and Redis'],
  reads: ['', '"read-index" disables lease reads, to match etcd'],
  pinLeaders: [false, 'gather all RingKV leaders on one node for every workload, not only puts'],
})
const COLD_MS = 10_000
const LOAD: Measure = { workload: 'put', inFlight: 256 }
const TRANSFERS: Measure = { workload: 'transfer', keys: 10_000, inFlight: 64 }
/** A second cluster, with all leaders on one node as in etcd. It runs only the puts. */
const GATHERED = 'RingKV gathered'
const ALL: readonly Measure[] = [
  { workload: 'put', inFlight: 1 },
  { workload: 'put', inFlight: 16 },
  LOAD,
  { workload: 'put', inFlight: 1024 },
  { workload: 'get', inFlight: 1 },
  { workload: 'get', inFlight: 256 },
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
]
const { rounds, seconds, against, only, reads, pinLeaders } = flags
const MEASURES = ALL.filter((measure) => only.some((words) => matches(measure, words)))
for (const words of only) {
  if (ALL.some((measure) => matches(measure, words))) continue
  refuse(`--only "${words}" matches none of: ${ALL.map(titleOf).join('; ')}`)
}
if (against === '' && installedEtcd() === undefined) console.error('etcd is not installed: skipped')
const FLAGS = reads === '' ? [] : ['--reads', reads]
const OTHERS =
  against === '' ? [startEtcd, startRedis] : [() => startOtherBuild(against, pinLeaders)]

function matches(measure: Measure, words: string): boolean {
  return words === 'contended' ? isContended(measure) : titleOf(measure).startsWith(words)
}

async function startGathered(): Promise<System | undefined> {
  const hasPuts = MEASURES.some(({ workload }) => workload === 'put')
  if (pinLeaders || against !== '' || !hasPuts) return undefined
  const system = await startRingKv({ flags: FLAGS }, true)
  const begin: System['begin'] = (workload) =>
    workload === 'put' ? system.begin(workload) : undefined
  return { ...system, name: GATHERED, begin }
}

/** Warms up the client in this process, so that cold-start figures measure only the server. */
async function warmUpClient(): Promise<void> {
  const system = await startRingKv()
  await runBlock(system, LOAD, 3_000).finally(() => system.stop())
}

async function main(): Promise<void> {
  await warmUpClient()
  const systems: System[] = []
  const cold = new Map<string, Block>()
  try {
    for (const start of [
      () => startRingKv({ flags: FLAGS }, pinLeaders),
      startGathered,
      ...OTHERS,
    ]) {
      const system = await start()
      if (system === undefined) continue
      systems.push(system)
      process.stderr.write(`${system.name} has started\n`)
      cold.set(system.name, await runBlock(system, LOAD, COLD_MS, 0))
      // Puts do not warm up the code of transactions. Only RingKV compiles its code as it runs.
      const needsWarmUp = MEASURES.some(isContended) && system.leaders !== undefined
      if (needsWarmUp && system.name !== GATHERED) await runBlock(system, TRANSFERS, COLD_MS, 0)
    }
    const found = await runRounds(systems, MEASURES, flags)
    report(systems, cold, found, await layoutOf(systems))
  } finally {
    for (const system of systems) await system.stop()
  }
}

/** The number of shards that each node leads at the end of the run. */
async function layoutOf(systems: readonly System[]): Promise<string> {
  const layouts: string[] = []
  for (const { name, leaders } of systems) {
    if (leaders !== undefined) layouts.push(`${(await leaders()).join('/')} in ${name}`)
  }
  return `leaders per node ${layouts.join(', ')}`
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
  const about = `${versions}; ${layout}; ${machineText()}; ${rounds} × ${seconds} s, ${date}`
  const warm = found.find(({ measure }) => measure === LOAD)
  const starts = table(
    ['store', 'first 10 s, puts/s', 'relative to warm rate'],
    [...cold].map(([name, { rate }]) => {
      const later = warm?.blocks.get(name)
      const share = later && rate / median(later.map((block) => block.rate))
      return [name, rate, share ?? '']
    }),
  )
  console.log(resultsOf(about, found, starts))
  const own = found.flatMap(({ blocks }) => blocks.get('RingKV')!)
  console.log(`Peak memory per node: ${shown(Math.max(...own.map((block) => block.peakMib)))} MiB`)
  const lags = warm?.blocks.get('RingKV')!.flatMap(({ lateness }) => lateness)
  if (lags) console.log(`Event-loop delay with 256 puts in flight: p99 ≤ ${p99Of(lags)} ms`)
}

/** Formats the results of a run as Markdown. */
function resultsOf(about: string, found: readonly WorkloadResults[], starts: string): string {
  return `${about}.

${ratesTable(found)}

_Servers_ and _client_ are CPU time. _Waited_ is the time for which server threads were runnable but
had no core. _txn_ reads and writes two keys of one shard in a single request; _txn2_ writes one key
in each of two shards. _Attempts_ are per commit.

### Ratios

A ratio above 1 means that RingKV was better. Each is the median of the per-round ratios, with their
range in parentheses, so it can differ from the table above.

${ratiosTable(found)}

### Cold start

Puts with 256 in flight, immediately after startup.

${starts}
`
}

await main()
