/**
 * Measures hot keys, long lists and scans behind deleted keys on three nodes, and compares the
 * results with their targets. With `--against`, a cluster of another build takes turns with it.
 *
 *   npm run bench:contention -- --help
 */
import { Command } from 'commander'
import { inTurns, runBlock, type Block, type Measure } from './compare/measure.ts'
import { machineText, ratesTable, type WorkloadResults } from './compare/report.ts'
import { startOtherBuild, startRingKv, type RingKvSystem } from './compare/ringkv.ts'
import { count, prepareCounts } from './contention/counts.ts'
import { MEASURES, targetsTable, type Findings } from './contention/targets.ts'
import { NODE_FLAG, runOnShippedNode } from './shipped-node.ts'

interface Flags {
  readonly rounds?: string
  readonly seconds: string
  readonly against?: string
  readonly node?: string
}

const program = new Command('npm run bench:contention --')
  .description('Measures contended transactions, list edits and scans against their targets.')
  .option('--rounds <count>', 'number of runs per workload (default: 3, or 2 with --against)')
  .option('--seconds <count>', 'measured duration of each run', '3')
  .option('--against <checkout>', 'also measure another built checkout, in turns')
  .option(...NODE_FLAG)
const { against, node, ...flags } = program.parse().opts<Flags>()
const ROUNDS = Number(flags.rounds ?? (against === undefined ? 3 : 2))
const BLOCK_MS = Number(flags.seconds) * 1000
if (!(Number.isInteger(ROUNDS) && ROUNDS >= 1 && BLOCK_MS > 0)) {
  program.error('--rounds and --seconds must be above 0')
}
await runOnShippedNode(program, node)

/** The unmeasured start of a run, in milliseconds. It lets the queues reach their length. */
const UNCOUNTED_MS = 1000
/** The cold start: length of its two measured windows, and of the load between them, in ms. */
const WINDOW_MS = 5000
const WARM_UP_MS = 4 * BLOCK_MS
/** The client needs as long as a node to reach its rate; less would slow the first cluster. */
const CLIENT_WARM_UP_MS = 20_000
const SPREAD_TRANSFERS: Measure = { workload: 'transfer', keys: 10_000, inFlight: 64 }

/** Warms up the client in this process, so that the cold start measures only the nodes. */
async function warmUpClient(): Promise<void> {
  const system = await startRingKv()
  await runBlock(system, SPREAD_TRANSFERS, CLIENT_WARM_UP_MS, 0).finally(() => system.stop())
}

async function coldStart(system: RingKvSystem): Promise<Findings['start']> {
  process.stderr.write(`${system.name}: cold start\n`)
  const cold = await runBlock(system, SPREAD_TRANSFERS, WINDOW_MS, 0)
  const warm = await runBlock(system, SPREAD_TRANSFERS, WINDOW_MS, WARM_UP_MS)
  return { cold: cold.rate, warm: warm.rate }
}

async function runRounds(systems: readonly RingKvSystem[]): Promise<WorkloadResults[]> {
  const found = Object.values(MEASURES).map((measure) => ({
    measure,
    blocks: new Map(systems.map(({ name }): [string, Block[]] => [name, []])),
  }))
  for (let round = 0; round < ROUNDS; round++) {
    process.stderr.write(`round ${round + 1} of ${ROUNDS}\n`)
    for (const { measure, blocks } of found) {
      for (const system of inTurns(systems, round)) {
        blocks.get(system.name)!.push(await runBlock(system, measure, BLOCK_MS, UNCOUNTED_MS))
      }
    }
  }
  return found
}

async function measureAll(systems: RingKvSystem[]): Promise<void> {
  const starts: Findings['start'][] = []
  for (const start of [startRingKv, ...(against ? [() => startOtherBuild(against)] : [])]) {
    const system = await start()
    systems.push(system)
    starts.push(await coldStart(system))
    await prepareCounts(system)
  }
  const found = await runRounds(systems)
  const findings: Findings[] = []
  for (const [i, system] of systems.entries()) {
    const { name } = system
    process.stderr.write(`${name}: counts\n`)
    const blocksOf = (wanted: Measure) =>
      found.find(({ measure }) => measure === wanted)!.blocks.get(name)!
    findings.push({ name, start: starts[i]!, blocksOf, counts: await count(system) })
  }
  const versions = systems.map(({ name, version }) => `${name} ${version}`).join(', ')
  console.log(`${versions}; ${machineText()}; ${ROUNDS} × ${BLOCK_MS / 1000} s per workload`)
  console.log(`\n${ratesTable(found)}\n\n${targetsTable(findings)}`)
}

await warmUpClient()
const running: RingKvSystem[] = []
try {
  await measureAll(running)
} finally {
  for (const system of running) await system.stop()
}
