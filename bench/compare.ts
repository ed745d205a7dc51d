/**
 * Compares RingKV with etcd (three members) and Redis (one server that syncs every write) on one
 * machine. The systems take turns of a few seconds, so that background load affects all of them
 * equally. The results are the ratios within each round, reported as median and range.
 *
 *   npm run bench:compare -- --help
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Command } from 'commander'
import { startEtcd } from './compare/etcd.ts'
import { goalsTable } from './compare/goals.ts'
import { inTurns, isContended, runBlock, type Block, type Measure } from './compare/measure.ts'
import { startRedis } from './compare/redis.ts'
import {
  advantage,
  htmlPage,
  latencyFigure,
  machineText,
  ratesTable,
  shownSpread,
  spreadOf,
  startFigure,
  table,
  timeFigure,
  titleOf,
  type WorkloadResults,
} from './compare/report.ts'
import { startOtherBuild, startRingKv } from './compare/ringkv.ts'
import type { System } from './compare/system.ts'
import { NODE_FLAG, runOnShippedNode } from './shipped-node.ts'

interface Flags {
  readonly rounds: string
  readonly seconds: string
  readonly only?: readonly string[]
  readonly node?: string
  readonly against?: string
  readonly reads?: string
  readonly pinLeaders?: true
  readonly html?: string
  readonly write?: true
}

const program = new Command('npm run bench:compare --')
  .description(
    'Compares RingKV with etcd and Redis. Systems that are not installed are skipped: ' +
      'apt-get install etcd-server redis-server',
  )
  .option('--rounds <count>', 'number of runs per system and workload', '6')
  .option('--seconds <count>', 'measured duration of each run', '4')
  .option(
    '--only <words...>',
    'run only workloads with one of these name prefixes, e.g. get or "put, 256"; "contended" ' +
      'selects rmw and the transfers',
  )
  .option('--against <checkout>', 'compare with another built checkout instead of etcd and Redis')
  .option('--reads <how>', '"read-index" disables lease reads, to match etcd')
  .option(
    '--pin-leaders',
    'gather all RingKV leaders on one node for every workload, not only puts',
  )
  .option(...NODE_FLAG)
  .option('--html <file>', 'also write a report with plots')
  .option('--write', 'also update the comparison in docs/performance.md')
const values = program.parse().opts<Flags>()
const ROUNDS = Number(values.rounds)
const BLOCK_MS = Number(values.seconds) * 1000
const COLD_MS = 10_000
const PAGE = 'docs/performance.md'
const START_MARKER = '<!-- bench:compare start -->'
const END_MARKER = '<!-- bench:compare end -->'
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
const { against, only, reads, pinLeaders = false } = values
const MEASURES = ALL.filter((measure) => only?.some((words) => matches(measure, words)) ?? true)
if (values.write && (against ?? only ?? reads) !== undefined) {
  program.error('--write requires a full run, without --against, --only or --reads')
}
for (const words of only ?? []) {
  if (ALL.some((measure) => matches(measure, words))) continue
  program.error(`--only "${words}" matches none of: ${ALL.map(titleOf).join('; ')}`)
}
if (!(ROUNDS >= 1 && BLOCK_MS > 0)) program.error('--rounds and --seconds must be above 0')
await runOnShippedNode(program, values.node)
const FLAGS = reads === undefined ? [] : ['--reads', reads]
const OTHERS =
  against === undefined ? [startEtcd, startRedis] : [() => startOtherBuild(against, pinLeaders)]

function matches(measure: Measure, words: string): boolean {
  return words === 'contended' ? isContended(measure) : titleOf(measure).startsWith(words)
}

async function startGathered(): Promise<System | undefined> {
  const hasPuts = MEASURES.some(({ workload }) => workload === 'put')
  if (pinLeaders || against !== undefined || !hasPuts) return undefined
  const system = await startRingKv({ flags: FLAGS }, true)
  const begin: System['begin'] = (workload) =>
    workload === 'put' ? system.begin(workload) : undefined
  return { ...system, name: GATHERED, begin }
}

/** Warms up the client in this process, so that cold-start figures measure only the server. */
async function warmUpClient(): Promise<void> {
  const system = await startRingKv()
  await runBlock(system, LOAD, 3_000)
  await system.stop()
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
    const found = await compare(systems)
    report(systems, cold, found, await layoutOf(systems))
  } finally {
    for (const system of systems) await system.stop()
  }
}

async function compare(systems: readonly System[]): Promise<readonly WorkloadResults[]> {
  const found = MEASURES.map((measure) => ({ measure, blocks: new Map<string, Block[]>() }))
  for (let round = 0; round < ROUNDS; round++) {
    for (const { measure, blocks } of found) {
      process.stderr.write(`round ${round + 1} of ${ROUNDS}: ${titleOf(measure)}\n`)
      for (const system of inTurns(systems, round)) {
        if (system.begin(measure.workload) === undefined) continue
        const same = system.ignoresLock && withoutLock(found, measure)?.blocks.get(system.name)
        const block = same?.[round] ?? (await runBlock(system, measure, BLOCK_MS))
        const known = blocks.get(system.name)
        if (known === undefined) blocks.set(system.name, [block])
        else known.push(block)
      }
    }
  }
  return found
}

/** The results of the same workload without `lock`, if `measure` has it. */
function withoutLock(found: readonly WorkloadResults[], measure: Measure) {
  const title = titleOf({ ...measure, lock: false })
  return measure.lock ? found.find((other) => titleOf(other.measure) === title) : undefined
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
  const about = `${versions}; ${layout}; ${machineText()}; ${ROUNDS} ${ROUNDS === 1 ? 'round' : 'rounds'} of ${BLOCK_MS / 1000} s each, ${new Date().toISOString().slice(0, 10)}`
  const others = systems.map(({ name }) => name).filter((name) => !name.startsWith('RingKV'))
  const pairs = ['RingKV', GATHERED].flatMap((own) => others.map((other) => [own, other] as const))
  const ratios = table(
    ['workload', 'stores', 'rate', 'p50', 'p99'],
    found.flatMap((one) =>
      pairs
        .filter((pair) => pair.every((name) => one.blocks.has(name)))
        .map(([own, other]) => [
          titleOf(one.measure),
          `${own} / ${other}`,
          ...(['rate', 'p50', 'p99'] as const).map((of) =>
            shownSpread(advantage(one, other, of, own)),
          ),
        ]),
    ),
  )
  const warm = found.find(({ measure }) => measure === LOAD)
  const starts = table(
    ['store', 'first 10 s, puts/s', 'relative to warm rate'],
    [...cold].map(([name, { rate }]) => {
      const later = warm?.blocks.get(name)
      const share = later && rate / spreadOf(later.map((block) => block.rate)).median
      return [name, Math.round(rate).toLocaleString('en'), share?.toFixed(2) ?? '']
    }),
  )
  console.log(
    `${about}\n\n${ratesTable(found)}\n\nRatios (above 1, RingKV is better):\n\n${ratios}`,
  )
  console.log(`\nPuts after a cold start, 256 in flight:\n\n${starts}`)
  const goals = goalsTable(found, cold.get('RingKV')!.rate)
  console.log(`\nGoals:\n\n${goals}`)
  const results = resultsOf(about, found, ratios, starts)
  if (values.html !== undefined) {
    const figures = found.flatMap((one) => [latencyFigure(one), timeFigure(one)])
    const text = `# Benchmarks\n\n${results}\n### Goals\n\n${goals}\n`
    mkdirSync(dirname(values.html), { recursive: true })
    writeFileSync(values.html, htmlPage(text, [...figures, startFigure(cold)]))
  }
  if (values.write) writeResults(results)
}

/** Replaces the text between the two markers of the performance page. */
function writeResults(results: string): void {
  const page = readFileSync(PAGE, 'utf8')
  const [start, end] = [page.indexOf(START_MARKER), page.indexOf(END_MARKER)]
  if (start < 0 || end < start) throw new Error(`${PAGE} lacks ${START_MARKER} or ${END_MARKER}`)
  writeFileSync(PAGE, `${page.slice(0, start)}${START_MARKER}\n\n${results}\n${page.slice(end)}`)
  console.log(`\nUpdated ${PAGE}. Run npm run format before committing it.`)
}

/** Formats the results of a run as Markdown. */
function resultsOf(
  about: string,
  found: readonly WorkloadResults[],
  ratios: string,
  starts: string,
): string {
  return `${about}.

${ratesTable(found)}

_Servers_ and _client_ are CPU time. _Waited_ is the time for which server threads were runnable but
had no core. _txn_ reads and writes two keys of one shard in a single request; _txn2_ writes one key
in each of two shards. _Attempts_ are per commit.

### Ratios

A ratio above 1 means that RingKV was better. Each is the median of the per-round ratios, with their
range in parentheses, so it can differ from the table above.

${ratios}

### Cold start

Puts with 256 in flight, immediately after startup.

${starts}
`
}

await main()
