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
import { runBlock, type Block, type Measure } from './compare/measure.ts'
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

interface Flags {
  readonly rounds: string
  readonly seconds: string
  readonly only?: string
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
  .option('--only <words>', 'run only workloads with this name prefix, e.g. get or "put, 256"')
  .option('--against <checkout>', 'compare with another built checkout instead of etcd and Redis')
  .option('--reads <how>', '"read-index" disables lease reads, to match etcd')
  .option('--pin-leaders', 'put all RingKV leaders on one node, as etcd has one leader')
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
]
const MEASURES = ALL.filter((measure) => titleOf(measure).startsWith(values.only ?? ''))
const { against, only, reads, pinLeaders = false } = values
if (values.write && (against ?? only ?? reads) !== undefined) {
  program.error('--write requires a full run, without --against, --only or --reads')
}
if (MEASURES.length === 0) program.error(`--only matches none of: ${ALL.map(titleOf).join('; ')}`)
if (!(ROUNDS >= 1 && BLOCK_MS > 0)) program.error('--rounds and --seconds must be above 0')
const FLAGS = reads === undefined ? [] : ['--reads', reads]
const OTHERS =
  against === undefined ? [startEtcd, startRedis] : [() => startOtherBuild(against, pinLeaders)]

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
    for (const start of [() => startRingKv({ flags: FLAGS }, pinLeaders), ...OTHERS]) {
      const system = await start()
      if (system === undefined) continue
      systems.push(system)
      process.stderr.write(`${system.name} has started\n`)
      cold.set(system.name, await runBlock(system, LOAD, COLD_MS, 0))
    }
    const found = await compare(systems)
    report(systems, cold, found)
  } finally {
    for (const system of systems) await system.stop()
  }
}

async function compare(systems: readonly System[]): Promise<readonly WorkloadResults[]> {
  const found = MEASURES.map((measure) => ({ measure, blocks: new Map<string, Block[]>() }))
  for (let round = 0; round < ROUNDS; round++) {
    for (const { measure, blocks } of found) {
      process.stderr.write(`round ${round + 1} of ${ROUNDS}: ${titleOf(measure)}\n`)
      // A system's results depend on its position in the round and on its predecessor, so vary
      // both.
      const first = Math.floor(round / 2) % systems.length
      const turn = [...systems.slice(first), ...systems.slice(0, first)]
      if (round % 2 === 1) turn.reverse()
      for (const system of turn) {
        if (system.begin(measure.workload) === undefined) continue
        const block = await runBlock(system, measure, BLOCK_MS)
        const known = blocks.get(system.name)
        if (known === undefined) blocks.set(system.name, [block])
        else known.push(block)
      }
    }
  }
  return found
}

function report(
  systems: readonly System[],
  cold: ReadonlyMap<string, Block>,
  found: readonly WorkloadResults[],
): void {
  const versions = systems.map(({ name, version }) => `${name} ${version}`).join(', ')
  const layout = pinLeaders ? 'leaders pinned on one node' : 'leaders spread'
  const about = `${versions}; ${layout}; ${machineText()}; ${ROUNDS} ${ROUNDS === 1 ? 'round' : 'rounds'} of ${BLOCK_MS / 1000} s each, ${new Date().toISOString().slice(0, 10)}`
  const others = systems.map(({ name }) => name).filter((name) => name !== 'RingKV')
  const ratios = table(
    ['workload', 'against', 'rate', 'p50', 'p99'],
    found.flatMap((one) =>
      others
        .filter((other) => one.blocks.has(other))
        .map((other) => [
          titleOf(one.measure),
          other,
          ...(['rate', 'p50', 'p99'] as const).map((of) => shownSpread(advantage(one, other, of))),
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
in each of two shards.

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
