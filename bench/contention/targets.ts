/** The workloads of `bench:contention`, and the targets for their results. */
import type { Block, Measure } from '../compare/measure.ts'
import { attemptsPerCommit, latenciesOf, spreadOf, table } from '../compare/report.ts'
import type { Counts } from './counts.ts'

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
  readonly name: string
  /** Transfers per second right after the start, and later. */
  readonly start: { readonly cold: number; readonly warm: number }
  /** One block per round. */
  readonly blocksOf: (measure: Measure) => readonly Block[]
  readonly counts: Counts
}

interface Target {
  readonly title: string
  readonly kind: 'limit' | 'goal'
  readonly bound: readonly ['≤' | '≥', number]
  /** @param other the build of `--against`, if any */
  readonly value: (own: Findings, other: Findings | undefined) => number | undefined
  /** The figures behind the value. */
  readonly detail?: (own: Findings) => string
}

const { alone, automatic, locked, oneShot, shortList, longList } = MEASURES

const TARGETS: readonly Target[] = [
  limit('one key, 64 callers: p99 / mean', 2.5, (own) => tailOf(own.blocksOf(automatic))),
  limit('the same with lock', 2.5, (own) => tailOf(own.blocksOf(locked))),
  limit('one key, 64 callers: attempts per commit', 2.1, (own) =>
    attemptsPerCommit(own.blocksOf(automatic)),
  ),
  limit('the same with lock', 1.05, (own) => attemptsPerCommit(own.blocksOf(locked))),
  limit('100 ms transaction beside increments: attempts', 3, ({ counts }) => counts.slowAttempts),
  {
    ...limit('history bytes per append to 5,000 × 100 bytes', 2048, ({ counts }) => {
      return counts.history.bytesPerAppend
    }),
    detail: ({ counts }) => `${counts.history.appends} appends`,
  },
  {
    ...limit('requests behind 5,000 deleted keys: limit 1 / none', 1, ({ counts }) => {
      return counts.scanRequests.limited / counts.scanRequests.unlimited
    }),
    detail: ({ counts }) => `${counts.scanRequests.limited} / ${counts.scanRequests.unlimited}`,
  },
  goal('rate on one key: 64 callers with lock / one caller', 1.3, (own) =>
    rateRatio(own.blocksOf(locked), own.blocksOf(alone)),
  ),
  goal('one-shot transfers among 10 keys / other build', 2.5, (own, other) =>
    other === undefined ? undefined : rateRatio(own.blocksOf(oneShot), other.blocksOf(oneShot)),
  ),
  goal('append rate: list of 10,000 / list of 10', 0.6, (own) =>
    rateRatio(own.blocksOf(longList), own.blocksOf(shortList)),
  ),
  {
    ...goal('transfers: first 5 s / warm', 0.5, ({ start }) => start.cold / start.warm),
    detail: ({ start }) => `${Math.round(start.cold)} / ${Math.round(start.warm)}`,
  },
]

/** A Markdown table with a column per build. "Met" refers to the first build. */
export function targetsTable(builds: readonly Findings[]): string {
  const [first, other] = builds
  const rows = TARGETS.map(({ title, kind, bound: [relation, bound], value, detail }) => {
    const measured = value(first!, other)
    const isMet =
      measured !== undefined && (relation === '≤' ? measured <= bound : measured >= bound)
    const cells = builds.map(
      (own) => shown(value(own, other)) + (detail ? ` (${detail(own)})` : ''),
    )
    const met = measured === undefined ? '' : isMet ? 'yes' : '**no**'
    return [title, `${kind} ${relation} ${bound}`, ...cells, met]
  })
  return table(['metric', 'target', ...builds.map(({ name }) => name), 'met'], rows)
}

function limit(title: string, most: number, value: Target['value']): Target {
  return { title, kind: 'limit', bound: ['≤', most], value }
}

function goal(title: string, least: number, value: Target['value']): Target {
  return { title, kind: 'goal', bound: ['≥', least], value }
}

function tailOf(blocks: readonly Block[]): number {
  const latencies = latenciesOf(blocks)
  return latencies.getValueAtPercentile(99) / latencies.mean
}

/** The median of the ratios within each round. */
function rateRatio(blocks: readonly Block[], baseline: readonly Block[]): number {
  return spreadOf(blocks.map(({ rate }, round) => rate / baseline[round]!.rate)).median
}

function shown(value: number | undefined): string {
  if (value === undefined) return 'needs --against'
  if (value === Infinity) return 'never'
  return value < 100 ? value.toFixed(2) : Math.round(value).toLocaleString('en')
}
