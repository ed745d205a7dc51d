/** Measures the round-trip table on real nodes. */
import { setTimeout as pause } from 'node:timers/promises'
import { SeededRandom } from '../../../src/base/random.ts'
import {
  medianRoundTrips,
  OPERATION_NAMES,
  ROUND_TRIPS_MAX,
  startOtherPuts,
  type Condition,
  type Link,
  type OperationName,
} from '../../../test/cluster/rig/round-trips.ts'
import { installedEtcd } from '../compare/etcd-cluster.ts'
import { startLoad } from '../../lib/load.ts'
import { table } from '../../lib/report.ts'
import type { Target } from '../../lib/targets.ts'
import { SlowLinks } from './slow-links.ts'
import { withEtcd, withRingKv, type Store } from './stores.ts'

export const ROUND_TRIP_DEFAULTS = { roundTripMs: 80, samples: 15, warmUp: 8 }
type Options = typeof ROUND_TRIP_DEFAULTS
type Medians = Record<Condition, Partial<Record<OperationName, number>>>

const CONDITIONS = ['quiet', 'busy'] as const
const WARM_UP_CALLERS = 8

/** etcd is left out if it is not installed. */
export async function measureRoundTrips(
  options: Options,
): Promise<{ readonly table: string; readonly requirements: Target[] }> {
  const { roundTripMs } = options
  const version = installedEtcd()
  const random = new SeededRandom(1)
  const link: Link = { roundTripMs, random, pause, nowMs: () => performance.now() }
  const links = new SlowLinks(roundTripMs)
  const measure = (store: Store): Promise<Medians> => mediansOf(store, link, options)
  try {
    const own = await withRingKv(links, random, measure)
    const stores = new Map([['RingKV', own]])
    if (version !== undefined) stores.set(`etcd ${version}`, await withEtcd(links, random, measure))
    const rows = OPERATION_NAMES.map((name) => [
      name,
      ...[...stores.values()].map((medians) =>
        CONDITIONS.flatMap((condition) => medians[condition][name]?.toFixed(1) ?? []).join(' / '),
      ),
    ])
    const requirements = OPERATION_NAMES.flatMap((name) =>
      CONDITIONS.map((condition): Target => {
        return [
          `${name}, ${condition}`,
          own[condition][name]!,
          '≤',
          ROUND_TRIPS_MAX[name][condition],
        ]
      }),
    )
    return { table: table(['round trips, quiet / busy', ...stores.keys()], rows), requirements }
  } finally {
    links.close()
  }
}

async function mediansOf(store: Store, link: Link, { samples, warmUp }: Options): Promise<Medians> {
  const { operations, raftGroups, put } = store
  const names = OPERATION_NAMES.filter((name) => name in operations)
  const medians: Medians = { quiet: {}, busy: {} }
  const measure = async (condition: Condition): Promise<void> => {
    for (const name of names)
      medians[condition][name] = await medianRoundTrips(link, operations[name]!, condition, samples)
  }
  // The busy series comes first, because it also warms up the nodes.
  const stop = startOtherPuts(link, raftGroups, put)
  try {
    const inTurn = (index: number) => operations[names[index % names.length]!]!()
    const load = startLoad(inTurn, { inFlight: WARM_UP_CALLERS })
    await pause(warmUp * 1000)
    load.stop()
    await load.finished()
    await measure('busy')
  } finally {
    await stop()
  }
  await measure('quiet')
  return medians
}
