/** The rates of three nodes that are not throttled. */
import { runBlock } from '../compare/measure.ts'
import { NO_WORSE, type Target } from '../lib/targets.ts'
import { GETS, measuresOf } from '../publish/comparison.ts'
import { prepare } from '../publish/prepare.ts'
import { loadedKeys, type Settings } from '../publish/settings.ts'
import { ycsbMeasures } from '../publish/ycsb.ts'
import { MANY_SHARDS, TRANSFERS } from '../transfers/measure.ts'
import { Builds, type Turns } from './builds.ts'

/** One leader serves gets at 0.91 of etcd's rate where three leaders reach up to 1.18. */
const GETS_LEAST = 0.77
const READ_ONLY = ['get', 'ycsb-c']

export async function measureTransfers(turns: Turns): Promise<Target[]> {
  const builds = new Builds(turns)
  try {
    const own = await builds.own()
    const many = await builds.own({ shards: MANY_SHARDS })
    const other = await builds.other()
    for (const system of [own, many, other])
      await runBlock(system, TRANSFERS, turns.warmUp * 1000, 0)
    return await builds.compare(TRANSFERS, other, [own, 2.3], [many, 1.4])
  } finally {
    await builds.stop()
  }
}

/** Measures those of the parts `puts`, `others` and `ycsb` that are named. */
export async function measureLoaded(
  settings: Turns & Pick<Settings, 'keys'>,
  parts: readonly string[],
): Promise<Target[]> {
  const keys = loadedKeys(settings)
  const puts = { workload: 'put', inFlight: 16, ...keys } as const
  const others = [...Object.values(measuresOf(settings)), { ...GETS, ...keys }]
  const measures = [
    ...(parts.includes('others')
      ? others.filter(({ inFlight }) => inFlight !== puts.inFlight)
      : []),
    ...(parts.includes('ycsb') ? ycsbMeasures(settings) : []),
  ]
  if (measures.length === 0 && !parts.includes('puts')) return []
  const builds = new Builds(settings)
  const targets: Target[] = []
  try {
    const [own, other] = [await builds.own(), await builds.other()]
    const many = parts.includes('puts') ? await builds.own({ shards: MANY_SHARDS }) : undefined
    await prepare([own, other, ...(many === undefined ? [] : [many])], settings)
    if (many !== undefined)
      targets.push(...(await builds.compare(puts, other, [own, 1.6], [many, 1.2])))
    for (const measure of measures) {
      const least = READ_ONLY.includes(measure.workload) ? GETS_LEAST : NO_WORSE
      targets.push(...(await builds.compare(measure, other, [own, least])))
    }
    return targets
  } finally {
    await builds.stop()
  }
}
