/** The table of the YCSB core workloads. */
import { YCSB_ZIPF } from '../../src/cli/kvbench/ycsb.ts'
import { runBlock, type Measure } from '../comparison/compare/measure.ts'
import type { RingKvSystem } from '../comparison/compare/ringkv.ts'
import { table } from '../lib/report.ts'
import { percentileMs } from '../lib/statistics.ts'
import type { Pages } from './pages.ts'
import { conditions, layoutOf, loadedKeys, uncountedMs, type Settings } from './settings.ts'

const IN_FLIGHT = 256
const MIXES = [
  ['ycsb-a', '50% reads, 50% updates'],
  ['ycsb-b', '95% reads, 5% updates'],
  ['ycsb-c', 'reads only'],
  ['ycsb-d', '95% reads of recent keys, 5% inserts'],
  ['ycsb-e', '95% short scans, 5% inserts'],
  ['ycsb-f', '50% reads, 50% read-modify-writes'],
] as const

export function ycsbMeasures(settings: Pick<Settings, 'keys'>): Measure[] {
  const common = { inFlight: IN_FLIGHT, zipf: YCSB_ZIPF, ...loadedKeys(settings) }
  return MIXES.map(([workload]) => ({ workload, ...common }))
}

export async function publishYcsb(
  system: RingKvSystem,
  settings: Settings,
  pages: Pages,
): Promise<void> {
  const rows: (string | number)[][] = []
  for (const [at, measure] of ycsbMeasures(settings).entries()) {
    const [workload, mix] = MIXES[at]!
    const block = await runBlock(system, measure, settings.seconds * 1000, uncountedMs(settings))
    const latencies = [50, 99].map((at) => percentileMs(block.latencies, at))
    rows.push([`\`${workload}\``, mix, block.rate, ...latencies, Math.round(block.serverMicros)])
  }
  await pages.write(
    'ycsb',
    conditions(
      await layoutOf(system, settings),
      `one client with ${IN_FLIGHT} in flight`,
      `${settings.seconds} s`,
    ),
    table(['workload', 'operations', 'ops/s', 'p50 ms', 'p99 ms', 'CPU µs/op'], rows),
  )
}
