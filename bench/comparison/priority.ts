/**
 * Writes come first: the latency of small puts at fixed times, beside another process that
 * saturates three nodes with scans, gets or uploads, and the rate of that process. RingKV takes
 * turns with etcd, if it is installed, and with another build, against which the requirements are
 * checked.
 */
import { resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { installedEtcd } from './compare/etcd-cluster.ts'
import { startEtcd } from './compare/etcd.ts'
import { inTurns, runBlock } from './compare/measure.ts'
import { startOtherBuild, startRingKv } from './compare/ringkv.ts'
import type { LoadableSystem } from './compare/system.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { settled } from '../lib/process-usage.ts'
import { shown, table } from '../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios } from '../lib/statistics.ts'
import { checkTargets, NO_WORSE, type Target } from '../lib/targets.ts'
import { SCENARIOS, type Scenario } from './priority/loads.ts'
import { Subject, type Run } from './priority/measure.ts'
import { Pages } from '../publish/pages.ts'
import { step } from '../publish/prepare.ts'
import { conditions, loadedKeys } from '../publish/settings.ts'

const flags = parseFlags('priority', {
  keys: [1_000_000, 'keys in each store'],
  rounds: [7, 'runs per store and load'],
  seconds: [4, 'measured duration of each run'],
  only: [[''], `some of ${SCENARIOS.map(({ name }) => name).join(', ')}`],
  against: ['', 'a built checkout of release 0.12.0'],
  publish: [false, 'write the table into docs/performance.md'],
})
/** The share of their rate that readers must keep. */
const READERS_SHARE = 0.7
/** RingKV's turns stay short for this long after a write. */
const AFTER_WRITES_MS = 5000
const WARM_UP_SECONDS = 4

const chosen = SCENARIOS.filter(({ name }) => flags.only.some((each) => [name, ''].includes(each)))
if (chosen.length === 0) refuse('--only names no load')
const pages = flags.publish ? new Pages('.', '.') : undefined
const subjects: Subject[] = []

async function add(
  system: LoadableSystem,
  endpoints: () => readonly string[],
  checkout?: string,
): Promise<Subject> {
  try {
    await step(`loading ${system.name}`, () => system.load(flags.keys))
    await system.restart()
  } catch (error) {
    await system.stop()
    throw error
  }
  const subject = new Subject(system, { endpoints: endpoints(), checkout, keys: flags.keys })
  subjects.push(subject)
  return subject
}

/** The runs of each store, by round. */
async function measure(scenario: Scenario): Promise<Map<Subject, Run[]>> {
  const runs = new Map(subjects.map((subject): [Subject, Run[]] => [subject, []]))
  if (scenario.putsPerSecond === 0) await pause(AFTER_WRITES_MS)
  else if (scenario.beside?.count === undefined)
    for (const subject of subjects) await subject.run(scenario, WARM_UP_SECONDS)
  for (let round = 0; round < flags.rounds; round++)
    for (const subject of inTurns(subjects, round))
      runs.get(subject)!.push(await subject.run(scenario, flags.seconds))
  return runs
}

const latencyOf = (runs: readonly Run[], percentile: number): number =>
  percentileMs(latenciesOf(runs), percentile)

function rowOf({ title, putsPerSecond, beside }: Scenario, stores: readonly Run[][]): string[] {
  const cell = (figure: (runs: Run[]) => number): string =>
    stores.map((runs) => shown(figure(runs))).join(' / ')
  return [
    title,
    ...[50, 99].map((at) => (putsPerSecond > 0 ? cell((runs) => latencyOf(runs, at)) : '')),
    beside ? cell((runs) => median(runs.map(({ rate }) => rate))) : '',
  ]
}

function requirementsOf(scenario: Scenario, own: Run[], other: Run[]): Target[] {
  const { name, required = {}, beside, putsPerSecond } = scenario
  const latencies = Object.entries<number>(required).map(([title, bound]): Target => {
    const at = Number(title.slice(1))
    return [
      `${name}: ${title} / the other's`,
      latencyOf(own, at) / latencyOf(other, at),
      '≤',
      bound,
    ]
  })
  if (beside === undefined) return latencies
  const share = median(ratios(own, other, ({ rate }) => rate))
  const bound = putsPerSecond > 0 ? READERS_SHARE : NO_WORSE
  return [...latencies, [`${name}: rate / the other's`, share, '≥', bound]]
}

function aimsOf({ name, putsPerSecond }: Scenario, own: Run[], etcd: Run[]): Target[] {
  if (putsPerSecond === 0 || name === 'quiet' || name === 'uploads') return []
  return [50, 99].map((at) => {
    return [`${name}: p${at} / etcd's`, latencyOf(own, at) / latencyOf(etcd, at), '≤', 1]
  })
}

try {
  const ringKv = await startRingKv({ shards: 'default' })
  const own = await add(ringKv, () => ringKv.endpoints, resolve('.'))
  const checkout = resolve(flags.against)
  const build = flags.against && (await startOtherBuild(checkout, false, { shards: 'default' }))
  const other = build ? await add(build, () => build.endpoints, checkout) : undefined
  const members = await startEtcd()
  const etcd = members && (await add(members, () => [members.leader]))
  await step('settling', () => Promise.all(subjects.map(({ system }) => settled(system.pids))))
  const warmUp = { workload: 'put', inFlight: 16, ...loadedKeys(flags) } as const
  for (const { system } of subjects) await runBlock(system, warmUp, 2000 * WARM_UP_SECONDS, 0)

  const rows: string[][] = []
  const requirements: Target[] = []
  const aims: Target[] = []
  for (const scenario of chosen) {
    const runs = await measure(scenario)
    const ownRuns = runs.get(own)!
    rows.push(rowOf(scenario, etcd ? [ownRuns, runs.get(etcd)!] : [ownRuns]))
    console.error(rowOf(scenario, [...runs.values()]).join('; '))
    if (other) requirements.push(...requirementsOf(scenario, ownRuns, runs.get(other)!))
    if (etcd) aims.push(...aimsOf(scenario, ownRuns, runs.get(etcd)!))
  }
  const facts = [
    `${shown(flags.keys)} keys`,
    'one client for the puts, and one for the other load unless stated',
    `${flags.rounds} × ${flags.seconds} s`,
  ]
  const about = conditions(...(etcd ? [`etcd ${installedEtcd()}`] : []), ...facts)
  const stores = etcd ? 'RingKV / etcd' : 'RingKV'
  const titles = [`${stores}: 100 puts a second beside`, 'p50 ms', 'p99 ms', 'other load, ops/s']
  if (pages) await pages.write('priority', about, table(titles, rows))
  else console.log(`${about}\n\n${table(titles, rows)}\n`)
  checkTargets({ requirements, aims })
} finally {
  for (const subject of subjects) await subject.stop()
}
