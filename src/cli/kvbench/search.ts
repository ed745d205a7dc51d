/**
 * Searches for the highest rate within a latency limit. It doubles the rate until a step fails,
 * bisects, and confirms the result in a longer run.
 */
import type { ErrorCode } from '../../base/errors.ts'
import type { GeneratorSummary } from './generator.ts'
import type { LatencyMs } from './histogram.ts'
import type { TimelineEvent } from './periods.ts'
import type { BenchPlan } from './plan.ts'

/** The bisection ends when its bounds differ by this share. */
const PRECISION = 0.05
/** A confirmation lasts this many times as long as a step. */
const CONFIRMATION_FACTOR = 3
/** The backlog grows if this share of the offered operations does not complete within a step. */
const SHORTFALL_MAX = 0.02
/** A step lasts for at least this many operations. One that completes none reads as a backlog. */
const OPERATIONS_MIN = 3
/** The errors that no lower rate avoids. */
const PERMANENT: readonly ErrorCode[] = [
  'DISK_FULL',
  'INVALID_ARGUMENT',
  'KEY_INVALID',
  'KEYSPACE_UNKNOWN',
  'PERMISSION_DENIED',
  'QUOTA_EXCEEDED',
  'TXN_TOO_LARGE',
  'TYPE_MISMATCH',
  'UNIMPLEMENTED',
  'VALUE_TOO_LARGE',
]

export type Failure = 'generator' | 'errors' | 'backlog' | 'latency'

/** The part of a run's summary by which it is judged. */
interface Measured {
  readonly operationsPerSecond: number
  readonly latencyWithFailedMs: LatencyMs
  readonly errors: Readonly<Record<string, number>>
  readonly generator: GeneratorSummary
  readonly events?: readonly TimelineEvent[]
}

export interface Step extends Required<Measured> {
  readonly rate: number
  readonly durationMs: number
  readonly verdict: 'passed' | Failure
}

export interface Search {
  readonly maxP99Ms: number
  /** The confirmed rate; null if there is none. */
  readonly rate: number | null
  /** Why the next higher rate failed. */
  readonly limitedBy: Failure | 'interrupted'
  readonly steps: readonly Step[]
}

type Load = Pick<BenchPlan, 'rate' | 'durationMs'>

interface SearchPlan {
  /** The load of the first step. */
  readonly first: Load
  readonly maxP99Ms: number
  readonly workers: number
}

/** @param measure runs an open loop; resolves to undefined if it was interrupted */
export async function searchRate(
  { first, maxP99Ms, workers }: SearchPlan,
  measure: (load: Load) => Promise<Measured | undefined>,
  onStep: (step: Step) => void,
): Promise<Search> {
  const steps: Step[] = []
  const loads = loadsToTry(first)
  let limitedBy: Failure = 'latency'
  let next = loads.next(false)
  while (!next.done) {
    const { rate, durationMs } = next.value
    const load = {
      rate,
      durationMs: Math.max(durationMs, Math.ceil((1000 * OPERATIONS_MIN) / rate)),
    }
    const measured = await measure(load)
    if (measured === undefined) return { maxP99Ms, rate: null, limitedBy: 'interrupted', steps }
    const { operationsPerSecond, latencyWithFailedMs, errors, generator, events = [] } = measured
    const figures = { operationsPerSecond, latencyWithFailedMs, errors, generator, events }
    const verdict = verdictOf({ ...load, ...figures }, maxP99Ms, workers)
    steps.push({ ...load, verdict, ...figures })
    onStep(steps.at(-1)!)
    // The latest failure is the closest to the result.
    if (verdict !== 'passed') limitedBy = verdict
    if (PERMANENT.some((code) => code in errors)) return { maxP99Ms, rate: null, limitedBy, steps }
    next = loads.next(verdict === 'passed')
  }
  return { maxP99Ms, rate: next.value, limitedBy, steps }
}

/** Yields each load, receives whether it passed, and returns the confirmed rate. */
function* loadsToTry({ rate, durationMs }: Load): Generator<Load, number | null, boolean> {
  let passed = 0
  /** The rates above it that have failed once, in descending order. */
  const failed: number[] = []
  for (;;) {
    const isRepeat = rate === failed.at(-1)
    if (yield { rate, durationMs }) {
      passed = rate
      if (isRepeat) failed.pop()
    } else if (isRepeat) break
    else failed.push(rate)
    const bound = failed.at(-1)
    if (bound === undefined) rate = 2 * passed
    // The final bound must fail again, or a cold cluster or one pause would decide the result.
    else if (bound - passed <= Math.max(1, passed * PRECISION)) rate = bound
    else rate = Math.floor((passed + bound) / 2)
  }
  for (let cut = PRECISION; passed > 0; cut = Math.min(0.5, 2 * cut)) {
    if (yield { rate: passed, durationMs: CONFIRMATION_FACTOR * durationMs }) return passed
    passed = Math.floor(passed * (1 - cut))
  }
  return null
}

function verdictOf(step: Load & Measured, maxP99Ms: number, workers: number): Step['verdict'] {
  if (Object.keys(step.errors).length > 0) return 'errors'
  // One operation of each worker can fall on either side of each end of the measured time.
  const leastRate = step.rate * (1 - SHORTFALL_MAX) - (2000 * workers) / step.durationMs
  const keptUp = step.operationsPerSecond > Math.max(0, leastRate)
  // A slow generator only adds latency, so a step that passes in spite of it is valid.
  if (keptUp && step.latencyWithFailedMs['p99']! <= maxP99Ms) return 'passed'
  if (step.generator.isLimit) return 'generator'
  return keptUp ? 'latency' : 'backlog'
}
