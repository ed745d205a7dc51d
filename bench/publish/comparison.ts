/** The comparison with etcd: its tables, the plot of latencies, and the README's table. */
import { percentileChart } from '../../src/cli/kvbench/chart.ts'
import { installedEtcd } from '../comparison/compare/etcd-cluster.ts'
import { startEtcd } from '../comparison/compare/etcd.ts'
import { getsFirst, runGroups } from '../comparison/compare/groups.ts'
import {
  isContended,
  LARGER,
  runBlock,
  runRounds,
  sizeText,
  type Block,
  type Measure,
  type WorkloadResults,
} from '../comparison/compare/measure.ts'
import { attemptsPerCommit } from '../comparison/compare/report.ts'
import { startRingKv, type RingKvSystem } from '../comparison/compare/ringkv.ts'
import { KEYS, type System } from '../comparison/compare/system.ts'
import { settled } from '../lib/process-usage.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios } from '../lib/statistics.ts'
import type { Pages } from './pages.ts'
import { prepare, step } from './prepare.ts'
import { conditions, layoutOf, loadedKeys, uncountedMs, type Settings } from './settings.ts'

const PLOTTED_IN_FLIGHT = 256
const CLIENTS = { inFlight: 256, ownClients: true } as const
/** etcd keeps its log in memory, where a round of large puts adds up to 1 GB per member. */
const LARGER_GROUP_ROUNDS = 2
/** About what a member of etcd uses in the comparison. */
const ETCD_MEMORY = '1434MiB'
const ONE_CLIENT = 'one client unless stated'

type Timed = Pick<Block, 'rate' | 'latencies'>

interface Row<Run = Block> {
  readonly title: string
  readonly own: readonly Run[]
  readonly etcd: readonly Run[]
}

interface Result extends Row {
  readonly measure: Measure
}

export const GETS: Measure = { workload: 'get', inFlight: 256 }

export function measuresOf(settings: Pick<Settings, 'keys'>): Record<string, Measure> {
  const keys = loadedKeys(settings)
  return {
    'Put, 1 in flight': { workload: 'put', inFlight: 1, ...keys },
    'Put, 16 in flight': { workload: 'put', inFlight: 16, ...keys },
    'Put, 256 in flight': { workload: 'put', inFlight: 256, ...keys },
    'Read-modify-write of one key, 64 callers': { workload: 'rmw', inFlight: 64 },
  }
}

function comparedOf(settings: Settings): Record<string, Measure> {
  const keys = loadedKeys(settings)
  return {
    'Get, 256 in flight': { ...GETS, ...keys },
    ...measuresOf(settings),
    'Get, 256 clients': { workload: 'get', ...CLIENTS, ...keys },
    'Put, 256 clients': { workload: 'put', ...CLIENTS, ...keys },
    'Transfer, 256 clients': { workload: 'transfer', ...CLIENTS, keys: KEYS },
  }
}

/** The rows that have been measured so far. */
function resultsOf(titled: Record<string, Measure>, found: readonly WorkloadResults[]): Result[] {
  return Object.entries(titled).flatMap(([title, measure]) => {
    const blocks = found.find((one) => one.measure === measure)?.blocks
    return blocks ? [{ title, measure, own: blocks.get('RingKV')!, etcd: blocks.get('etcd')! }] : []
  })
}

function roundsText(results: readonly Result[], { roundSeconds }: Settings): string {
  return `${Math.min(...results.map(({ own }) => own.length))} × ${roundSeconds} s`
}

/** Writes the results after each round. */
export async function publishComparison(
  ringKv: RingKvSystem,
  etcd: System,
  settings: Settings,
  pages: Pages,
): Promise<void> {
  const titled = comparedOf(settings)
  const turns = { rounds: settings.rounds, seconds: settings.roundSeconds }
  const done: WorkloadResults[] = []
  const afterRound = (found: readonly WorkloadResults[]): Promise<void> =>
    write(resultsOf(titled, [...done, ...found]), ringKv, etcd, settings, pages)
  for (const stage of getsFirst(Object.values(titled)))
    done.push(...(await runRounds([ringKv, etcd], stage, turns, uncountedMs(settings), afterRound)))
}

/** Measures the larger values on clusters of their own, and writes the results after each group. */
export async function publishSizes(settings: Settings, pages: Pages): Promise<void> {
  const titleOf = ({ workload, valueBytes, inFlight }: Measure): string =>
    `${workload === 'put' ? 'Put' : 'Get'} of ${sizeText(valueBytes!)}, ${inFlight} in flight`
  const titled = Object.fromEntries(LARGER.map((measure) => [titleOf(measure), measure]))
  const keys = LARGER.map(
    ({ keys, valueBytes }) => `${shown(keys!)} keys of ${sizeText(valueBytes!)}`,
  )
  const facts = [`etcd ${installedEtcd()!}`, [...new Set(keys)].join(', or '), 'one client']
  await runGroups(LARGER, {
    starts: [() => startRingKv({ shards: 'default' }), startEtcd],
    rounds: settings.rounds,
    groupRounds: LARGER_GROUP_ROUNDS,
    seconds: settings.roundSeconds,
    uncountedMs: uncountedMs(settings),
    // Larger values spend most of their time in native code, which needs no warm-up.
    warmUp: settings.warmUp / 3,
    afterGroup: async (found) => {
      const results = resultsOf(titled, found)
      const about = conditions(...facts, roundsText(results, settings))
      await pages.write('sizes', about, comparisonTable(results), costTable(results))
      await pages.writeHeadline(results.map(headlineRow))
    },
  })
}

/** Measures small puts on clusters of their own, where RingKV may use as much memory as etcd. */
export async function publishMemory(settings: Settings, pages: Pages): Promise<void> {
  await using started = new AsyncDisposableStack()
  const options = { shards: 'default', flags: ['--memory', ETCD_MEMORY] } as const
  const ringKv = started.adopt(await startRingKv(options), ({ stop }) => stop())
  const etcd = started.adopt((await startEtcd())!, ({ stop }) => stop())
  // The load fills RingKV's cache, which a restart would empty.
  await Promise.all([
    step('loading RingKV', () => ringKv.load(settings.keys)),
    prepare([etcd], settings),
  ])
  await settled(ringKv.pids)
  const title = 'Put, 256 in flight'
  const puts = measuresOf(settings)[title]!
  await runBlock(ringKv, puts, settings.warmUp * 1000, 0)
  const turns = { rounds: settings.rounds, seconds: settings.roundSeconds }
  const found = await runRounds([ringKv, etcd], [puts], turns, uncountedMs(settings))
  const results = resultsOf({ [title]: puts }, found)
  const facts = [`\`memory\` of ${ETCD_MEMORY}`, await layoutOf(ringKv, settings), 'one client']
  const peaks = both(results[0]!, (blocks) => blocks.at(-1)!.peakMib)
  await pages.write(
    'memory',
    conditions(`etcd ${etcd.version}`, ...facts, roundsText(results, settings)),
    comparisonTable(results),
    costTable(results),
    `The largest server's resident memory peaked at ${peaks} MiB.`,
  )
}

async function write(
  results: readonly Result[],
  ringKv: RingKvSystem,
  etcd: System,
  settings: Settings,
  pages: Pages,
): Promise<void> {
  const plotted = results.filter(
    ({ measure }) => measure.inFlight === PLOTTED_IN_FLIGHT && !measure.ownClients,
  )
  const chart = percentileChart(
    `Latency by percentile with ${PLOTTED_IN_FLIGHT} in flight`,
    plotted.flatMap((result) => [
      [`${result.measure.workload}, RingKV`, latenciesOf(result.own)] as const,
      [`${result.measure.workload}, etcd`, latenciesOf(result.etcd)] as const,
    ]),
  )
  const rounds = roundsText(results, settings)
  await pages.write(
    'comparison',
    conditions(`etcd ${etcd.version}`, await layoutOf(ringKv, settings), ONE_CLIENT, rounds),
    comparisonTable(results),
    costTable(results),
    pages.plot('latency', chart),
  )
  await pages.writeHeadline(results.map(headlineRow))
}

function both<Run>({ own, etcd }: Row<Run>, figure: (blocks: readonly Run[]) => number): string {
  return `${shown(figure(own))} / ${shown(figure(etcd))}`
}

function comparisonTable(results: readonly Result[]): string {
  const rows = results.map((result) => [
    result.title,
    both(result, rateOf),
    ratioOf(result),
    ...[50, 99].map((at) => both(result, (blocks) => percentileMs(latenciesOf(blocks), at))),
  ])
  return table(['RingKV / etcd', 'ops/s', 'ratio', 'p50 ms', 'p99 ms'], rows)
}

/** Shows where the time goes, and whether a client rather than its servers limits a rate. */
function costTable(results: readonly Result[]): string {
  const rows = results.map((result) => [
    result.title,
    ...(['serverMicros', 'clientMicros'] as const).map((cost) =>
      both(result, (blocks) => Math.round(median(blocks.map((block) => block[cost])))),
    ),
    isContended(result.measure)
      ? [result.own, result.etcd].map((blocks) => attemptsPerCommit(blocks).toFixed(1)).join(' / ')
      : '',
  ])
  const titles = ['server CPU µs/op', 'client CPU µs/op']
  if (results.some(({ measure }) => isContended(measure))) titles.push('attempts per commit')
  return table(['RingKV / etcd', ...titles], rows)
}

/** Has no rates: a median of ratios is not the ratio of the median rates, and would seem wrong. */
export function headlineRow(result: Row<Timed>): string[] {
  return [
    result.title,
    ratioOf(result),
    both(result, (blocks) => percentileMs(latenciesOf(blocks), 99)),
  ]
}

function ratioOf({ own, etcd }: Row<Timed>): string {
  return shownSpread(ratios(own, etcd, ({ rate }) => rate))
}

function rateOf(blocks: readonly Block[]): number {
  return Math.round(median(blocks.map(({ rate }) => rate)))
}
