/** The workloads of the `contention` benchmark, and the targets for their results. */
import type { Block, Measure } from '../compare/measure.ts'
import { attemptsPerCommit } from '../compare/report.ts'
import type { Counts } from './counts.ts'
import { latenciesOf, median, ratios } from '../../lib/statistics.ts'
import type { Targets } from '../../lib/targets.ts'

/** With small elements, a list of 10,000 has room to grow below the value size limit. */
const APPEND = { workload: 'append', valueBytes: 16, inFlight: 1 } as const

export const MEASURES = {
  alone: { workload: 'rmw', inFlight: 1 },
  automatic: { workload: 'rmw', inFlight: 64 },
  locked: { workload: 'rmw', lock: true, inFlight: 64 },
  transfers: { workload: 'transfer', keys: 10, inFlight: 64 },
  oneShot: { workload: 'transfer-once', keys: 10, inFlight: 64 },
  shortList: { ...APPEND, listLength: 10 },
  longList: { ...APPEND, listLength: 10_000 },
} satisfies Record<string, Measure>

/** What was measured on one build. */
export interface Findings {
  /** Transfers per second right after the start, and later. */
  readonly start: { readonly cold: number; readonly warm: number }
  /** One block per round. */
  readonly blocksOf: (measure: Measure) => readonly Block[]
  readonly counts: Counts
}

/** Counts are requirements. Ratios of times vary with the machine, and are aims. */
export function targetsOf({ start, blocksOf, counts }: Findings): Targets {
  const { alone, automatic, locked, shortList, longList } = MEASURES
  const tail = (measure: Measure): number => {
    const latencies = latenciesOf(blocksOf(measure))
    return latencies.getValueAtPercentile(99) / latencies.mean
  }
  const rateRatio = (measure: Measure, baseline: Measure): number =>
    median(ratios(blocksOf(measure), blocksOf(baseline), ({ rate }) => rate))
  const { slowAttempts, history, scanRequests } = counts
  return {
    requirements: [
      ['one key: attempts per commit', attemptsPerCommit(blocksOf(automatic)), '≤', 2.1],
      ['one key with lock: attempts per commit', attemptsPerCommit(blocksOf(locked)), '≤', 1.05],
      ['slow-txn: attempts', slowAttempts, '≤', 3],
      [`history bytes per append, of ${history.appends}`, history.bytesPerAppend, '≤', 2048],
      ['scan-deleted: requests', scanRequests.limited, '≤', scanRequests.unlimited],
    ],
    aims: [
      ['one key: p99 / mean latency', tail(automatic), '≤', 2.5],
      ['one key with lock: p99 / mean latency', tail(locked), '≤', 2.5],
      ['one key with lock: rate / rate of one caller', rateRatio(locked, alone), '≥', 1.3],
      ['append rate: list of 10,000 / list of 10', rateRatio(longList, shortList), '≥', 0.6],
      ['cold start: rate in the first 5 s / warm rate', start.cold / start.warm, '≥', 0.5],
    ],
  }
}
