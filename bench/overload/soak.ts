/**
 * Soak test: checks that memory and disk level off, and that garbage collection keeps up. Three
 * real nodes run the mix of `soak/mix.ts` at half of their capacity, for many retention periods.
 *
 * Exits with 1 if a request fails, a node exceeds its memory or the disk space that
 * docs/operations/sizing.md estimates, memory or disk keep growing, or garbage collection lags.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { severalShardsEach } from '../../src/config/initial-shards.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import { pidsOf, startCluster } from '../lib/cluster.ts'
import { parseFlags } from '../lib/flags.ts'
import { startLoad } from '../lib/load.ts'
import { peakMib } from '../lib/process-usage.ts'
import { shown, table } from '../lib/report.ts'
import { mean, percentileMs, sum } from '../lib/statistics.ts'
import { checkTargets, failed } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions, shardsText } from '../publish/settings.ts'
import { diskTargets, estimateDisk } from './soak/disk-formula.ts'
import { Failures } from './soak/failures.ts'
import { KEYSPACES, RETENTION_SECONDS, startMix, type Mix } from './soak/mix.ts'
import { changesTable, scrape } from './soak/node-metrics.ts'
import { chartsOf, observe, type Figure, type Observation } from './soak/observations.ts'

const flags = parseFlags('soak', {
  minutes: [45, 'duration of the load'],
  rate: [0, 'operations per second; 0 = half of the capacity, which is measured first'],
  keys: [100_000, 'distinct keys that are overwritten'],
  valueBytes: [256, 'size of their values'],
  memory: [512, 'the memory setting of each node, in MiB'],
  out: ['data/soak', 'the directory for the charts, and a copy of the page that shows them'],
  publish: [false, 'write the results into docs/performance.md instead'],
})
const OBSERVE_EVERY_MS = 10_000
const CAPACITY_IN_FLIGHT = 256
const CAPACITY_SECONDS = 30
/** The greatest accepted ratio of a mean in the last third to that in the middle third. */
const GROWTH_MAX = 1.15

const pages = new Pages('.', flags.publish ? '.' : flags.out)
const shards = severalShardsEach(3)
const cluster = await startCluster({ shards, flags: ['--memory', `${flags.memory}MiB`] })
const observations: Observation[] = []
const failures = new Failures()
let slowest = { p99Ms: -1, report: 'No interval was observed.' }

/** Measures after one retention, so that the rate includes the cost of garbage collection. */
async function capacityOf({ operation }: Mix): Promise<number> {
  const load = startLoad(operation, { inFlight: CAPACITY_IN_FLIGHT })
  await pause(RETENTION_SECONDS * 1000)
  load.take()
  await pause(CAPACITY_SECONDS * 1000)
  load.stop()
  const { rate } = await load.finished()
  console.log(`capacity: ${shown(rate)} operations per second`)
  return rate
}

async function soak({ operation }: Mix, rate: number): Promise<void> {
  let before = await scrape(cluster)
  const ownLag = monitorEventLoopDelay()
  ownLag.enable()
  const startMs = performance.now()
  const load = startLoad(operation, { rate })
  try {
    for (let ms = OBSERVE_EVERY_MS; ms <= flags.minutes * 60_000; ms += OBSERVE_EVERY_MS) {
      await pause(Math.max(0, startMs + ms - performance.now()))
      const [sample, ownLagMs, time] = [load.take(), ownLag.max / 1e6, new Date().toISOString()]
      ownLag.reset()
      const after = await scrape(cluster)
      if (after.some(({ size }) => size === 0)) failures.add('scrape', 'a node gave no metrics')
      const observation = observe(cluster, ms / 60_000, sample, after)
      observations.push(observation)
      if (observation.p99Ms > slowest.p99Ms) {
        const about =
          `The slowest ten seconds ended at ${time}, after ${shown(observation.minutes)} minutes: ` +
          `p99 ${shown(observation.p99Ms)} ms, longest ${shown(percentileMs(sample.latencies, 100))} ms. ` +
          `The load generator's event loop was late by up to ${shown(ownLagMs)} ms. ` +
          'Counters that are not listed, such as that of elections, did not rise.'
        slowest = { p99Ms: observation.p99Ms, report: `${about}\n\n${changesTable(before, after)}` }
      }
      before = after
      const figures = Object.entries(observation).map(
        ([name, it]) => `${name} ${shown(it as number)}`,
      )
      console.log([...figures, `failed ${failures.count}`].join('  '))
      if (cluster.nodes.some(({ running }) => !running)) throw new Error('a node has exited')
    }
  } finally {
    load.stop()
    ownLag.disable()
    await load.finished()
  }
}

/** The disk formula's `live + written × retention`, of all keyspaces. */
async function retainedBytes(): Promise<number> {
  const sizes = KEYSPACES.map(async (name) => {
    const show = () => cluster.node(1).admin.call('ShowKeyspace', { name })
    const { keyspace } = await eventually(`keyspace ${name} is shown`, show)
    const { bytes, writtenBytes, writtenSeconds } = keyspace!
    return bytes! + (writtenBytes! / writtenSeconds!) * RETENTION_SECONDS
  })
  return sum(await Promise.all(sizes))
}

/** @param third 0 to 2 */
const observedIn = (third: number): Observation[] =>
  observations.filter((_, at) => Math.floor((at * 3) / observations.length) === third)
const meanOf = (figure: Figure, third: number): number =>
  mean(observedIn(third).map((one) => one[figure]))
const greatest = (figure: Figure): number => Math.max(...observations.map((one) => one[figure]))
const growthOf = (figure: Figure): number => meanOf(figure, 2) / meanOf(figure, 1)

function summary(): string {
  const titles: [string, Figure][] = [
    ['p99 of ten seconds, ms', 'p99Ms'],
    ['resident memory, MiB', 'memoryMib'],
    ['engine, MiB', 'engineMib'],
    ['Raft log, MiB', 'logMib'],
    ['lag of garbage collection, s', 'lagSeconds'],
  ]
  const rows = titles.map(([title, figure]) => {
    return [title, meanOf(figure, 1), meanOf(figure, 2), greatest(figure)]
  })
  return table(['', 'mean, middle third', 'mean, last third', 'greatest'], rows)
}

try {
  const mix = await startMix(cluster, flags, failures)
  const rate = Math.round(flags.rate || (await capacityOf(mix)) / 2)
  // From here on, a step that fails must not take the results so far with it.
  await soak(mix, rate).catch((error: unknown) => {
    failures.add('the run', error)
    cluster.showLogs()
  })
  console.log(`\n${slowest.report}\n`)
  const estimate = estimateDisk((await retainedBytes().catch(failed)) ?? NaN, flags.memory)
  await mix.finish()
  console.log(`${failures.report()}\n`)
  const minutes = shown(observations.at(-1)?.minutes ?? 0)
  const peakMemoryMib = Math.max(...pidsOf(cluster).map(peakMib))
  await pages
    .write(
      'soak',
      conditions(
        shardsText(shards),
        `${KEYSPACES.length} clients`,
        `${shown(rate)} operations a second`,
        `${minutes} min`,
      ),
      summary(),
      `${shown(failures.count)} operations failed. The peak of memory, which includes the measurement ` +
        `of the capacity, was ${shown(peakMemoryMib)} of ${flags.memory} MiB. The ` +
        `[disk formula](operations/sizing.md#plan-the-disk) gives the engine ` +
        `${shown(estimate.engineMib)} MiB, and ${shown(estimate.compactionMib)} MiB more for a compaction.`,
      pages.plot('soak', ...chartsOf(observations)),
    )
    .catch(failed)
  checkTargets({
    requirements: [
      ['failed operations', failures.count, '≤', 0],
      ['peak memory, MiB', peakMemoryMib, '≤', flags.memory],
      ['memory, last third / middle third', growthOf('memoryMib'), '≤', GROWTH_MAX],
      ['disk, last third / middle third', growthOf('diskMib'), '≤', GROWTH_MAX],
      ['engine, last third / middle third', growthOf('engineMib'), '≤', GROWTH_MAX],
      ['greatest lag of garbage collection, s', greatest('lagSeconds'), '≤', 2 * RETENTION_SECONDS],
      ...diskTargets(estimate, observedIn(2)),
    ],
  })
} finally {
  await cluster.destroy()
}
