/**
 * Measures hot keys, long lists and scans behind deleted keys on three nodes, and compares the
 * results with their targets. With `--against`, a cluster of another build takes turns with it.
 */
import { runBlock, runRounds, type Measure } from './compare/measure.ts'
import { ratesTable } from './compare/report.ts'
import { startOtherBuild, startRingKv, type RingKvSystem } from './compare/ringkv.ts'
import { count, prepareCounts } from './contention/counts.ts'
import { measureOverload } from './contention/overload.ts'
import { MEASURES, targetsOf, type Findings } from './contention/targets.ts'
import { parseFlags } from '../lib/flags.ts'
import { checkTargets, targetsTable } from '../lib/targets.ts'

const { against, overload, ...flags } = parseFlags('contention', {
  rounds: [3, 'runs per workload'],
  seconds: [3, 'measured duration of each run'],
  against: ['', 'another built checkout to measure in turns'],
  overload: [false, 'measure only one key at three times its capacity'],
})

/** The unmeasured start of a run, in milliseconds. It lets the queues reach their length. */
const UNCOUNTED_MS = 1000
/** The cold start: length of its two measured windows, and of the load between them, in ms. */
const WINDOW_MS = 5000
const WARM_UP_MS = 4 * flags.seconds * 1000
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

async function measureAll(systems: RingKvSystem[]): Promise<void> {
  const starts: Findings['start'][] = []
  for (const start of [startRingKv, ...(against ? [() => startOtherBuild(against)] : [])]) {
    const system = await start()
    systems.push(system)
    starts.push(await coldStart(system))
    await prepareCounts(system)
  }
  const found = await runRounds(systems, Object.values(MEASURES), flags, UNCOUNTED_MS)
  console.log(ratesTable(found))
  for (const [i, system] of systems.entries()) {
    const blocksOf = (wanted: Measure) =>
      found.find(({ measure }) => measure === wanted)!.blocks.get(system.name)!
    const targets = targetsOf({ start: starts[i]!, blocksOf, counts: await count(system) })
    console.log(`\n${system.name} ${system.version}`)
    // The other build is only there for reference.
    if (i === 0) checkTargets(targets)
    else console.log(`\n${targetsTable(targets)}`)
  }
}

if (overload) checkTargets(await measureOverload())
else {
  await warmUpClient()
  const running: RingKvSystem[] = []
  try {
    await measureAll(running)
  } finally {
    for (const system of running) await system.stop()
  }
}
