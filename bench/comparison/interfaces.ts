/**
 * Times the interfaces other than the SDK on three nodes: kvctl, the Python client, unary gRPC and
 * HTTP. Each has a small and a large input. RingKV takes turns with etcd, or with another build.
 * A wrong result fails the run.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { ETCD_NEEDED, installedEtcd } from './compare/etcd-cluster.ts'
import { inTurns } from './compare/measure.ts'
import { startEtcdStore } from './interfaces/etcd.ts'
import { startRingKvStore } from './interfaces/ringkv.ts'
import { LARGE, ROWS, titleOf, type Row } from './interfaces/rows.ts'
import type { Store, Turn } from './interfaces/store.ts'
import { parseFlags, refuse } from '../lib/flags.ts'
import { cpuSeconds } from '../lib/process-usage.ts'
import { shown, shownSpread, table } from '../lib/report.ts'
import { median, ratios, sum } from '../lib/statistics.ts'
import { checkTargets, type Target } from '../lib/targets.ts'
import { Pages } from '../publish/pages.ts'
import { conditions } from '../publish/settings.ts'

const { rounds, warmUp, only, against, publish } = parseFlags('interfaces', {
  rounds: [3, 'turns per store and row'],
  warmUp: [3, 'seconds of each row that warm up the nodes'],
  only: [[''], 'prefixes of rows, such as kvctl or "gRPC get"'],
  against: ['', 'another built checkout to compare with, instead of etcd'],
  publish: [false, 'write the table into docs/performance.md'],
})
const selected = ROWS.filter((row) => only.some((words) => titleOf(row).startsWith(words)))
for (const words of only) {
  if (selected.some((row) => titleOf(row).startsWith(words))) continue
  refuse(`--only "${words}" matches none of: ${ROWS.map(titleOf).join('; ')}`)
}
if (!Number.isInteger(rounds)) refuse('--rounds must be a whole number')
if (publish && (against !== '' || selected.length < ROWS.length))
  refuse('--publish needs all rows beside etcd: omit --only and --against')
if (against === '' && installedEtcd() === undefined) refuse(ETCD_NEEDED)
const pages = publish ? new Pages('.', '.') : undefined

interface Result {
  /** Units of the row per second. */
  readonly rate: number
  /** CPU time of all servers per unit. */
  readonly serverMicros: number
}

async function measure(row: Row, store: Store, turn: Turn): Promise<Result> {
  const serverSeconds = (): number => sum(store.system.pids.map(cpuSeconds))
  const before = serverSeconds()
  const { seconds, check } = await turn()
  if (row.writes) await pause(store.writeDelayMs)
  const serverMicros = ((serverSeconds() - before) * 1e6) / row.units
  await check?.()
  return { rate: row.units / seconds, serverMicros }
}

/** The results of each store, by round. A store that lacks the interface has none. */
async function runRow(row: Row, stores: readonly Store[]): Promise<Result[][]> {
  const runs: { store: Store; turn: Turn | undefined; results: Result[] }[] = []
  for (const store of stores) {
    const turn = await row.prepare(store)
    runs.push({ store, turn, results: [] })
    // Only RingKV compiles its code as it runs.
    const untilMs = performance.now() + (store.system.leaders ? warmUp * 1000 : 0)
    // A node caches a range at its second read, so all measured scans and counts are repeated ones.
    if (row.unit === 'key' && !row.writes) await turn?.()
    do await turn?.()
    while (turn !== undefined && performance.now() < untilMs)
  }
  if (row.writes) await pause(stores[0]!.writeDelayMs)
  for (let round = 0; round < rounds; round++) {
    for (const { store, turn, results } of inTurns(runs, round))
      if (turn !== undefined) results.push(await measure(row, store, turn))
  }
  return runs.map(({ results }) => results)
}

function cellsOf(row: Row, [own, other]: Result[][]): string[] {
  const both = (figure: keyof Result): string[] =>
    [own!, other!].map((all) => (all.length > 0 ? shown(median(all.map((it) => it[figure]))) : ''))
  const ratio = other!.length > 0 ? shownSpread(ratios(own!, other!, ({ rate }) => rate)) : ''
  return [row.name, row.input, row.unit, ...both('rate'), ratio, ...both('serverMicros')]
}

const stores: Store[] = []
try {
  stores.push(await startRingKvStore())
  stores.push(await (against === '' ? startEtcdStore() : startRingKvStore(against)))
  for (const store of stores) {
    for (const data of new Set(selected.flatMap(({ data }) => data ?? []))) await store.load(data)
    // A bulk load enlarges a buffer that etcd's reads copy.
    await store.system.restart()
  }
  const cells = new Map<Row, string[]>()
  const aims: Target[] = []
  for (const row of selected.toSorted((a, b) => stageOf(a) - stageOf(b))) {
    const results = await runRow(row, stores)
    cells.set(row, cellsOf(row, results))
    console.error(`${Math.round(process.uptime())} s: ${cells.get(row)!.join(' | ')}`)
    if (against !== '' || row.aim === undefined) continue
    const ratio = median(ratios(results[0]!, results[1]!, ({ rate }) => rate))
    aims.push([`${titleOf(row)}: rate / etcd's`, ratio, '≥', row.aim])
  }
  const { name, version } = stores[1]!.system
  const about = conditions(`${name} ${version}`, 'one client', `${rounds} rounds`)
  const titles = ['interface', 'input', 'unit', 'RingKV, per s', `${name}, per s`, 'ratio']
  const costs = ['RingKV, server µs', `${name}, server µs`]
  const results = table(
    [...titles, ...costs],
    selected.map((row) => cells.get(row)!),
  )
  if (pages === undefined) console.log(`${about}\n\n${results}`)
  else await pages.write('interfaces', about, results)
  if (aims.length > 0) checkTargets({ aims })
} finally {
  for (const { system } of stores) await system.stop()
}

/** Writes slow down etcd's later reads, and imports and large values leave work behind. */
function stageOf({ writes, data }: Row): number {
  if (!writes) return 0
  if (data === undefined) return 2
  return data === LARGE ? 3 : 1
}
