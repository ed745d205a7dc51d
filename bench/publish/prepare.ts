/** Loads stores with keys and warms them up, before they are measured. */
import { runBlock } from '../comparison/compare/measure.ts'
import type { LoadableSystem } from '../comparison/compare/system.ts'
import { settled } from '../lib/process-usage.ts'
import { shown } from '../lib/report.ts'
import { loadedKeys, type Settings } from './settings.ts'

type Preparation = Pick<Settings, 'keys' | 'warmUp'>

export async function step(title: string, work: () => Promise<unknown>): Promise<void> {
  console.error(`${shown(Math.round(process.uptime()))} s: ${title}`)
  await work()
}

/** The restart matters to etcd: a bulk load enlarges a buffer that its reads copy. */
export async function prepare(
  systems: readonly LoadableSystem[],
  settings: Preparation,
): Promise<void> {
  for (const system of systems) {
    await step(`loading ${system.name}`, () => system.load(settings.keys))
    await step('restarting', () => system.restart())
  }
  await step('settling', () => Promise.all(systems.map(({ pids }) => settled(pids))))
  for (const system of systems)
    await step(`warming up ${system.name}`, () => warmUp(system, settings))
}

/** Fills the caches. RingKV also runs the writes, since V8 optimizes each workload separately. */
async function warmUp(system: LoadableSystem, settings: Preparation): Promise<void> {
  const [keys, ms] = [loadedKeys(settings), settings.warmUp * 1000]
  const isRingKv = system.leaders !== undefined
  if (isRingKv) await runBlock(system, { workload: 'put', inFlight: 256, ...keys }, ms, 0)
  await runBlock(system, { workload: 'get', inFlight: 256, ...keys }, ms / 2, 0)
  if (isRingKv) await runBlock(system, { workload: 'transfer', inFlight: 64 }, ms, 0)
}
