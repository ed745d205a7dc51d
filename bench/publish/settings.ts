/** What the parts of the `publish` benchmark share. */
import { VERSION } from '../../src/base/version.ts'
import type { RingKvSystem } from '../comparison/compare/ringkv.ts'
import type { Variant } from '../comparison/compare/system.ts'
import { machineText, shown } from '../lib/report.ts'
import { sum } from '../lib/statistics.ts'

/** The flags of the benchmark. Times are in seconds. */
export interface Settings {
  readonly keys: number
  readonly seconds: number
  readonly warmUp: number
  readonly rounds: number
  readonly roundSeconds: number
  readonly shards: readonly number[]
  readonly nodes: readonly number[]
}

/** The unmeasured start of each run, in milliseconds: the delay of RingKV's engine writes. */
export function uncountedMs({ warmUp }: Pick<Settings, 'warmUp'>): number {
  return Math.min(2000, warmUp * 1000)
}

/** Makes a workload use the keys that `LoadableSystem.load` has written. */
export function loadedKeys({ keys }: Pick<Settings, 'keys'>): Variant {
  return { keys, partitioned: true }
}

/** The line above a table: what was measured, where and when. */
export function conditions(...facts: readonly string[]): string {
  const date = new Date().toISOString().slice(0, 10)
  return `${[`RingKV ${VERSION}`, ...facts, machineText(), date].join('; ')}.`
}

/** The data and layout of a loaded cluster now. Shards may have split since it started. */
export async function layoutOf(
  system: RingKvSystem,
  { keys }: Pick<Settings, 'keys'>,
): Promise<string> {
  const led = (await system.leaders()).filter((count) => count > 0)
  const leaders = led.length === 1 ? 'one node' : `${led.length} nodes`
  return `${shown(keys)} keys in ${shardsText(sum(led))}, led by ${leaders}`
}

export function shardsText(count: number): string {
  return count === 1 ? 'one shard' : `${count} shards`
}
