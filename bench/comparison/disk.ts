/**
 * Compares RingKV with etcd when the data is larger than the memory. The three
 * servers of each store start in one cgroup, which limits their memory and page cache together.
 *
 * Requires etcd 3.5 or newer on the PATH, and without `--page-cache` also root and the `memory`
 * controller of cgroups v1 or v2.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { ETCD_NEEDED, installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { inTurns, runBlock, titleOf, type Block, type Measure } from './compare/measure.ts'
import { startOtherBuild, startRingKv } from './compare/ringkv.ts'
import type { LoadableSystem } from './compare/system.ts'
import { Cgroup } from '../lib/cgroup.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { diskReadBytes, settled } from '../lib/process-usage.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios, sum } from '../lib/statistics.ts'
import { checkTargets, NO_WORSE, type Target } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions } from '../publish/settings.ts'

const flags = parseFlags('disk', {
  keys: [340_000, 'keys to load'],
  valueBytes: [3_000, 'size of each value'],
  mib: [512, 'memory and page cache per server'],
  pageCache: [
    false,
    'keep all files in the page cache, so that only the caches of the stores miss',
  ],
  rounds: [4, 'runs per store and workload'],
  seconds: [5, 'measured duration of each run'],
  against: ['', 'another built checkout to compare with; without --publish, instead of etcd'],
  publish: [false, 'write the table into docs/performance.md'],
})
const needsEtcd = flags.publish || flags.against === ''
if (flags.publish && flags.pageCache) refuse('--publish needs a limited page cache')
if (needsEtcd && installedEtcd() === undefined) refuse(ETCD_NEEDED)

const MIB = 2 ** 20
/** A large value takes a second lookup, which is the price of puts that do not read it. */
const UNCACHED_GETS_MIN = 0.75
const WARM_UP_MS = 10_000
const { keys, valueBytes } = flags
const PUTS: Measure = { workload: 'put', inFlight: 256, keys, valueBytes, partitioned: true }
const GETS: Measure = { ...PUTS, workload: 'get' }

/** etcd keeps its log in memory until a snapshot. Its default of 100,000 entries does not fit. */
process.env.ETCD_SNAPSHOT_COUNT = '5000'
/** Go collects garbage earlier as it nears this limit. */
process.env.GOMEMLIMIT = `${Math.round(0.6 * flags.mib)}MiB`

interface Turn extends Block {
  readonly diskKib: number
}

/** Pages that are cached already would not count against the limit. */
function evictFromPageCache(directory: string): void {
  execFileSync('sync', ['--file-system', directory])
  const evict = ['dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none']
  execFileSync('find', [directory, '-type', 'f', '-exec', ...evict, ';'])
}

/** A kernel may reclaim idle pages even if memory is free. */
function fillPageCache(directory: string): void {
  // It fails if a compaction deletes a file meanwhile, and still reads the others.
  spawnSync('find', [directory, '-type', 'f', '-exec', 'cat', '{}', '+'], { stdio: 'ignore' })
}

async function prepare(system: LoadableSystem): Promise<void> {
  console.error(`loading ${system.name}`)
  await system.load(keys, valueBytes)
  // The load's large entries leave the log, so that a restart does not read them again.
  await runBlock(system, PUTS, WARM_UP_MS / 2, 0)
  await settled(system.pids)
  let group: Cgroup | undefined
  await system.restart(() => {
    if (flags.pageCache) return
    evictFromPageCache(system.directory)
    group = Cgroup.limitMemory(process.pid, 3 * flags.mib * MIB)
  })
  group?.release(process.pid)
  for (const measure of [PUTS, GETS]) await runBlock(system, measure, WARM_UP_MS, 0)
  await settled(system.pids)
}

async function takeTurn(system: LoadableSystem, measure: Measure): Promise<Turn> {
  const readBytes = (): number => sum(system.pids.map(diskReadBytes))
  if (flags.pageCache) fillPageCache(system.directory)
  const before = readBytes()
  const block = await runBlock(system, measure, flags.seconds * 1000)
  console.error(`${titleOf(measure)}, ${system.name}: ${shown(block.rate)}/s`)
  const diskKib = (readBytes() - before) / block.operations / 1024
  // Its compactions would take the disk from the next turn.
  await settled(system.pids)
  return { ...block, diskKib }
}

/** Resolves with the turns of each system. */
async function measureAll(systems: readonly LoadableSystem[], measure: Measure): Promise<Turn[][]> {
  const turns = systems.map((): Turn[] => [])
  for (let round = 0; round < flags.rounds; round++) {
    for (const system of inTurns(systems, round)) {
      turns[systems.indexOf(system)]!.push(await takeTurn(system, measure))
    }
  }
  return turns
}

function rowOf({ workload }: Measure, turns: readonly [Turn[], Turn[]]): string[] {
  const both = (figure: (turn: Turn) => number): string =>
    turns.map((each) => shown(Math.round(median(each.map(figure))))).join(' / ')
  return [
    workload,
    both(({ rate }) => rate),
    shownSpread(ratios(...turns, ({ rate }) => rate)),
    turns.map((each) => shown(percentileMs(latenciesOf(each), 99))).join(' / '),
    both(({ serverMicros }) => serverMicros),
    both(({ diskKib }) => diskKib),
  ]
}

const options = { shards: 'default', flags: ['--memory', `${flags.mib}MiB`] } as const
const starts = [
  () => startRingKv(options),
  ...(needsEtcd ? [startEtcd] : []),
  ...(flags.against === '' ? [] : [() => startOtherBuild(flags.against, false, options)]),
]
const systems: LoadableSystem[] = []
try {
  for (const start of starts) {
    systems.push((await start())!)
    await prepare(systems.at(-1)!)
  }
  const measured = new Map<Measure, Turn[][]>()
  for (const measure of [PUTS, GETS]) measured.set(measure, await measureAll(systems, measure))
  const size = `${shown(Math.round((keys * valueBytes) / MIB))} MiB of values in ${flags.mib} MiB${flags.pageCache ? ' and the page cache' : ''}`
  const titles = ['ops/s', 'ratio', 'p99 ms', 'server CPU µs/op', 'KiB read from disk per op']
  for (const [at, { name, version }] of [...systems.entries()].slice(1)) {
    const about = conditions(
      `${name} ${version}`,
      size,
      `one client with ${PUTS.inFlight} in flight`,
      `${flags.rounds} × ${flags.seconds} s`,
    )
    const rows = [...measured].map(([measure, turns]) => rowOf(measure, [turns[0]!, turns[at]!]))
    const results = table([`RingKV / ${name}`, ...titles], rows)
    if (flags.publish && at === 1) await new Pages('.', '.').write('disk', about, results)
    else console.log(`${about}\n\n${results}\n`)
  }
  const requirements = [...measured].map(([{ workload }, turns]): Target => {
    const ratio = median(ratios(turns[0]!, turns.at(-1)!, ({ rate }) => rate))
    return [
      `${workload}: rate / the other build's`,
      ratio,
      '≥',
      workload === 'get' ? UNCACHED_GETS_MIN : NO_WORSE,
    ]
  })
  if (flags.against !== '') checkTargets({ requirements })
} finally {
  for (const system of systems) await system.stop()
}
