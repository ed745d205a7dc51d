/**
 * Soak test: checks that memory and disk level off, and that garbage collection keeps up. Three
 * real nodes run the mix of `soak/mix.ts` at half of their capacity, for many retention periods.
 *
 * Exits with 1 if a request fails, a node exceeds its memory or the disk space that
 * docs/operations/sizing.md estimates, memory or disk keep growing, or garbage collection lags.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { severalShardsEach } from '../src/config/initial-shards.ts'
import { pidsOf, startCluster } from './lib/cluster.ts'
import { parseFlags } from './lib/flags.ts'
import { startLoad } from './lib/load.ts'
import { peakMib } from './lib/process-usage.ts'
import { shown, table } from './lib/report.ts'
import { mean, sum } from './lib/statistics.ts'
import { checkTargets } from './lib/targets.ts'
import { Pages } from './publish/pages.ts'
import { conditions, shardsText } from './publish/settings.ts'
import { KEYSPACES, RETENTION_SECONDS, startMix, type Mix } from './soak/mix.ts'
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
const MIB = 2 ** 20
const OBSERVE_EVERY_MS = 10_000
const ERRORS_SHOWN = 10
const CAPACITY_IN_FLIGHT = 256
const CAPACITY_SECONDS = 30
/** The greatest accepted ratio of a mean in the last third to that in the middle third. */
const GROWTH_MAX = 1.15
/** The default of `logMax`. */
const LOG_MAX_MIB = 512

const pages = new Pages('.', flags.publish ? '.' : flags.out)
const shards = severalShardsEach(3)
const cluster = await startCluster({ shards, flags: ['--memory', `${flags.memory}MiB`] })
const observations: Observation[] = []
let failures = 0

function record(errors: readonly Error[]): void {
  failures += errors.length
  for (const message of new Set(errors.slice(0, ERRORS_SHOWN).map(String))) console.error(message)
}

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
  const startMs = performance.now()
  const load = startLoad(operation, { rate })
  for (let ms = OBSERVE_EVERY_MS; ms <= flags.minutes * 60_000; ms += OBSERVE_EVERY_MS) {
    await pause(Math.max(0, startMs + ms - performance.now()))
    const sample = load.take()
    const observation = await observe(cluster, ms / 60_000, sample)
    observations.push(observation)
    record(sample.errors)
    const figures = Object.entries(observation).map(
      ([name, it]) => `${name} ${shown(it as number)}`,
    )
    console.log([...figures, `failed ${failures}`].join('  '))
  }
  load.stop()
  record((await load.finished()).errors)
}

/** The formula of docs/operations/sizing.md, without `diskReserve`, which must stay free. */
async function estimatedDiskMib(): Promise<number> {
  const sizes = KEYSPACES.map(async (name) => {
    const { keyspace } = await cluster.node(1).admin.call('ShowKeyspace', { name })
    const { bytes, writtenBytes, writtenSeconds } = keyspace!
    return bytes! + (writtenBytes! / writtenSeconds!) * RETENTION_SECONDS
  })
  return (sum(await Promise.all(sizes)) * 2) / MIB + LOG_MAX_MIB
}

/** @param third 0 to 2; by default, the whole run */
function valuesOf(figure: Figure, third?: number): number[] {
  const isIn = (_: unknown, at: number): boolean =>
    third === undefined || Math.floor((at * 3) / observations.length) === third
  return observations.filter(isIn).map((one) => one[figure])
}

const greatest = (figure: Figure): number => Math.max(...valuesOf(figure))
const growthOf = (figure: Figure): number => mean(valuesOf(figure, 2)) / mean(valuesOf(figure, 1))

function summary(): string {
  const titles: [string, Figure][] = [
    ['p99 of ten seconds, ms', 'p99Ms'],
    ['resident memory, MiB', 'memoryMib'],
    ['engine and Raft log, MiB', 'diskMib'],
    ['engine, MiB', 'engineMib'],
    ['lag of garbage collection, s', 'lagSeconds'],
  ]
  const rows = titles.map(([title, figure]) => {
    return [title, mean(valuesOf(figure, 1)), mean(valuesOf(figure, 2)), greatest(figure)]
  })
  return table(['', 'mean, middle third', 'mean, last third', 'greatest'], rows)
}

try {
  const mix = await startMix(cluster, flags)
  const rate = Math.round(flags.rate || (await capacityOf(mix)) / 2)
  await soak(mix, rate)
  const estimateMib = await estimatedDiskMib()
  record(await mix.finish())
  const peakMemoryMib = Math.max(...pidsOf(cluster).map(peakMib))
  await pages.write(
    'soak',
    conditions(shardsText(shards), `${shown(rate)} operations a second`, `${flags.minutes} min`),
    summary(),
    `${shown(failures)} operations failed. The peak of memory, which includes the measurement ` +
      `of the capacity, was ${shown(peakMemoryMib)} of ${flags.memory} MiB. The ` +
      `[disk formula](operations/sizing.md#plan-the-disk) gives ${shown(estimateMib)} MiB, ` +
      'without `diskReserve`.',
    pages.plot('soak', ...chartsOf(observations)),
  )
  checkTargets({
    requirements: [
      ['failed operations', failures, '≤', 0],
      ['peak memory, MiB', peakMemoryMib, '≤', flags.memory],
      ['memory, last third / middle third', growthOf('memoryMib'), '≤', GROWTH_MAX],
      ['disk, last third / middle third', growthOf('diskMib'), '≤', GROWTH_MAX],
      ['engine, last third / middle third', growthOf('engineMib'), '≤', GROWTH_MAX],
      ['greatest lag of garbage collection, s', greatest('lagSeconds'), '≤', 2 * RETENTION_SECONDS],
      [
        'disk in the last third / formula',
        Math.max(...valuesOf('diskMib', 2)) / estimateMib,
        '≤',
        1,
      ],
    ],
  })
} finally {
  await cluster.destroy()
}
