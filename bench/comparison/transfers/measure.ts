/** Measures transfers in three layouts of their keys, in alternating rounds with etcd. */
import { SeededRandom } from '../../../src/base/random.ts'
import { pairPicker } from '../../../src/cli/kvbench/keys.ts'
import { startEtcd } from '../compare/etcd.ts'
import { runBlock, runRounds, type Block, type Measure } from '../compare/measure.ts'
import { startRingKv, type RingKvSystem } from '../compare/ringkv.ts'
import type { System } from '../compare/system.ts'
import type { StartOperation } from '../../lib/load.ts'
import { shown, shownSpread, table } from '../../lib/report.ts'
import { latenciesOf, median, percentileMs, ratios } from '../../lib/statistics.ts'
import { shardsText, uncountedMs, type Settings } from '../../publish/settings.ts'

const ACCOUNTS = 10_000
const ACCOUNTS_PER_TAG = 100
/** What three nodes had by default before release 0.12.0, and so what upgraded clusters have. */
export const MANY_SHARDS = 12
export const TRANSFERS: Measure = { workload: 'transfer', keys: ACCOUNTS, inFlight: 64 }
const TRANSFERS_TITLE = 'Transfer among 10,000 accounts, 64 callers'

/** The rounds of one layout, and those of etcd. */
export interface Layout {
  readonly name: string
  readonly own: readonly Block[]
  readonly etcd: readonly Block[]
}

export type Rounds = Pick<Settings, 'rounds' | 'roundSeconds' | 'warmUp'>
type WarmedUp = <Started extends System>(system: Started) => Promise<Started>

/** Needs etcd. Returns the default layout, and many shards with any keys and with one tag. */
export function measureTransfers(settings: Rounds): Promise<Layout[]> {
  return measureLayouts(TRANSFERS, settings, async (warmedUp) => {
    const sharded = await warmedUp(await startRingKv({ shards: MANY_SHARDS }))
    const standard = await warmedUp(await startRingKv({ shards: 'default' }))
    const { shards } = await standard.admin.call('Status')
    const tagged = { ...sharded, begin: () => withinTags(sharded) }
    await runBlock(tagged, TRANSFERS, settings.warmUp * 500, 0)
    return [
      { ...standard, name: `The default, ${shardsText(shards)}` },
      { ...sharded, name: `${MANY_SHARDS} shards, any two keys` },
      { ...tagged, name: `${MANY_SHARDS} shards, two keys with one \`{tag}\`` },
    ]
  })
}

/** @param start passes each cluster that it starts through `warmedUp`, which also stops it later */
export async function measureLayouts(
  measure: Measure,
  settings: Rounds,
  start: (warmedUp: WarmedUp) => Promise<System[]>,
): Promise<Layout[]> {
  const started: System[] = []
  const warmedUp: WarmedUp = async (system) => {
    started.push(system)
    await runBlock(system, measure, settings.warmUp * 1000, 0)
    return system
  }
  try {
    const layouts = await start(warmedUp)
    const etcd = await warmedUp((await startEtcd())!)
    const turns = { rounds: settings.rounds, seconds: settings.roundSeconds }
    const [found] = await runRounds([...layouts, etcd], [measure], turns, uncountedMs(settings))
    const { blocks } = found!
    return layouts.map(({ name }) => ({
      name,
      own: blocks.get(name)!,
      etcd: blocks.get(etcd.name)!,
    }))
  } finally {
    for (const system of started) await system.stop()
  }
}

/** The transaction of `kvbench transfer`, between two accounts that share a tag. */
function withinTags({ kv }: RingKvSystem): StartOperation {
  const random = new SeededRandom(1)
  const pickPair = pairPicker(ACCOUNTS_PER_TAG, 0, random)
  return (done) => {
    const tag = random.integer(1, ACCOUNTS / ACCOUNTS_PER_TAG)
    const [from, to] = pickPair().map((at) => `bench:{${tag}}:account:${at}`) as [string, string]
    let attempts = 0
    kv.transact(async (tx) => {
      attempts++
      const [source = 0n, target = 0n] = await Promise.all([tx.getInt(from), tx.getInt(to)])
      tx.put(from, source - 1n)
      tx.put(to, target + 1n)
    }).then(() => done(undefined, attempts), done)
  }
}

/** The figure relative to etcd's, in each round. */
export function relative({ own, etcd }: Layout, figure: 'rate' | 'serverMicros'): number[] {
  return ratios(own, etcd, (block) => block[figure])
}

export function transfersTable(layouts: readonly Layout[], title = TRANSFERS_TITLE): string {
  const rows = layouts.map((layout) => [
    layout.name,
    ...[layout.own, layout.etcd].map((blocks) =>
      Math.round(median(blocks.map(({ rate }) => rate))),
    ),
    shownSpread(relative(layout, 'rate')),
    [layout.own, layout.etcd]
      .map((blocks) => shown(percentileMs(latenciesOf(blocks), 99)))
      .join(' / '),
    shownSpread(relative(layout, 'serverMicros')),
  ])
  return table(
    [title, 'RingKV', 'etcd', 'Ratio', 'p99 ms, RingKV / etcd', "Server CPU / etcd's"],
    rows,
  )
}
