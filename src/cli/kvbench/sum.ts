/** Adds up the runs of several generators, as if they had been the workers of one. */
import { usageError } from '../../base/exit.ts'
import { addTo } from '../../base/maps.ts'
import {
  decodeInterval,
  encodeInterval,
  INTERVAL_MS,
  sumOfIntervals,
  type EncodedInterval,
} from './intervals.ts'
import { describePart, WORK_PARAMETERS, type RunRecord, type SavedRun } from './saved-run.ts'

type Property = readonly [name: string, valueOf: (run: SavedRun) => string | number | boolean]

const SHARED: readonly Property[] = [
  ...WORK_PARAMETERS.map(([key, flag]): Property => [flag, ({ plan }) => plan[key] ?? 'unset']),
  ['the kind of load', ({ plan }) => (plan.rate > 0 ? '--rate' : '--in-flight')],
  [
    'the measured time',
    ({ results }) => `${Math.max(...results.map((each) => each.measuredMs)) / 1000} s`,
  ],
  ['the number of parts', ({ sources }) => sources[0]!.part?.of ?? 'no --part'],
]

/** Throws a usage error if the runs do not fit together. */
export function sumOfRuns(runs: readonly SavedRun[]): RunRecord {
  for (const [at, later] of runs.entries()) {
    for (const earlier of runs.slice(0, at)) {
      const reason = mismatchOf(earlier, later)
      if (reason) throw usageError(`cannot add up ${earlier.name} and ${later.name}: ${reason}`)
    }
  }
  const seconds = new Map<number, EncodedInterval[]>()
  for (const each of runs.flatMap(({ intervals }) => intervals)) addTo(seconds, each.startMs, each)
  const total = (of: (run: SavedRun) => number) => runs.reduce((sum, run) => sum + of(run), 0)
  const { date, machine, plan } = runs[0]!
  // All generators watched the same cluster, but not all may have had the permission.
  const { cluster, events } = runs.find((run) => run.events.problem === undefined) ?? runs[0]!
  const [rate, inFlight] = [total((run) => run.plan.rate), total((run) => run.plan.inFlight)]
  return {
    date,
    machine,
    cluster,
    events,
    plan: { ...plan, rate, inFlight, part: undefined },
    workers: total(({ workers }) => workers),
    sources: runs.flatMap(({ sources }) => sources),
    results: runs.flatMap(({ results }) => results),
    intervals: [...seconds.values()].map((same) =>
      encodeInterval(sumOfIntervals(same.map(decodeInterval))),
    ),
  }
}

function mismatchOf(a: SavedRun, b: SavedRun): string | undefined {
  if (a.search ?? b.search) return 'a search with --max-p99 can only be compared'
  for (const [name, valueOf] of SHARED) {
    if (valueOf(a) !== valueOf(b)) return `they differ in ${name}: ${valueOf(a)} and ${valueOf(b)}`
  }
  if ('id' in a.cluster && 'id' in b.cluster && a.cluster.id !== b.cluster.id)
    return 'they measured different clusters'
  for (const { id, part } of a.sources) {
    if (b.sources.some((other) => other.id === id)) return 'one run would count twice'
    if (part && b.sources.some((other) => other.part?.number === part.number))
      return `both have --part ${describePart(part)}`
  }
  const apartMs = Math.abs(a.intervals[0]!.dateMs - b.intervals[0]!.dateMs)
  if (apartMs <= INTERVAL_MS) return undefined
  return `they started ${(apartMs / 1000).toFixed(1)} s apart; give all generators the same --start-at and --warm-up`
}
