/**
 * Runs a workload against one system for a block of a few seconds, and measures throughput, latency
 * and resource usage.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram, recordMicros } from '../../src/cli/kvbench/histogram.ts'
import { peakMib, cpuSeconds, runQueueSeconds } from '../process-usage.ts'
import { since, type LagHistogram } from '../event-loop-lag.ts'
import type { System, Variant, Workload } from './system.ts'

export interface Measure extends Variant {
  readonly workload: Workload
  readonly inFlight: number
}

/** Whether the callers of a workload compete for the same keys in transactions. */
export function isContended({ workload }: Measure): boolean {
  return workload === 'rmw' || workload === 'transfer' || workload === 'transfer-once'
}

/**
 * The order of the systems in a round. A system's results depend on its position and on its
 * predecessor, so both vary.
 */
export function inTurns<Item>(systems: readonly Item[], round: number): Item[] {
  const first = Math.floor(round / 2) % systems.length
  const turn = [...systems.slice(first), ...systems.slice(0, first)]
  return round % 2 === 1 ? turn.reverse() : turn
}

/** The measurements of one interval of a block. */
export interface Slice {
  /** Operations per second. */
  readonly rate: number
  /** The 99th percentile of latency, in microseconds. */
  readonly p99: number
}

export const SLICE_MS = 250

export interface Block {
  /** Operations per second. */
  readonly rate: number
  /**
   * Latencies, in microseconds. For a contended workload they include the transactions that were in
   * flight at the end, since a starving transaction would otherwise not show.
   */
  readonly latencies: Histogram
  /** Total number of attempts of the operations in `latencies`. */
  readonly attempts: number
  /** One slice per `SLICE_MS`. */
  readonly slices: readonly Slice[]
  /** CPU time per operation in microseconds, of all servers together and of the client. */
  readonly serverMicros: number
  readonly clientMicros: number
  /** Time that server threads spent runnable but waiting for a CPU, in microseconds. */
  readonly waitedMicros: number
  /** The highest peak resident memory of any server so far, in MiB. */
  readonly peakMib: number
  /** Event-loop lag of each server, including the unmeasured warm-up. */
  readonly lateness: readonly LagHistogram[]
  /** Total number of operations, including those that were not measured. */
  readonly operations: number
}

/**
 * The unmeasured start of a block, in milliseconds. RingKV batches engine writes for two seconds;
 * after that, the previous block's writes have finished and this block's have started.
 */
const UNCOUNTED_MS = 2500

/**
 * @throws Error if an operation fails, because throughput that includes rejections is meaningless
 */
export async function runBlock(
  system: System,
  measure: Measure,
  forMs: number,
  uncountedMs = UNCOUNTED_MS,
): Promise<Block> {
  const { workload, inFlight } = measure
  const begin = system.begin(workload, measure)
  if (begin === undefined) throw new Error(`${system.name} has no ${workload}`)
  const lateBefore = (await system.lateness?.()) ?? []
  const latencies = newHistogram()
  let isOver = false
  let failure: Error | undefined
  let operations = 0
  let attempts = 0
  const slots = Array.from(
    { length: inFlight },
    () =>
      new Promise<void>((ended) => {
        let beganMs = 0
        const next = (): void => {
          beganMs = performance.now()
          begin(done)
        }
        const done = (error?: Error, tries = 1): void => {
          failure ??= error
          attempts += tries
          operations++
          recordMicros(latencies, (performance.now() - beganMs) * 1000)
          if (isOver || failure !== undefined) ended()
          else next()
        }
        next()
      }),
  )
  await pause(uncountedMs)
  const startedMs = performance.now()
  const before = costsOf(system)
  attempts = 0
  const { measured, slices } = await watch(latencies, forMs)
  const { totalCount } = measured
  const attemptsInTime = attempts
  latencies.reset()
  const after = costsOf(system)
  const seconds = (performance.now() - startedMs) / 1000
  isOver = true
  await Promise.all(slots)
  if (failure !== undefined) {
    throw new Error(`${system.name} failed in ${JSON.stringify(measure)}`, { cause: failure })
  }
  const late = (await system.lateness?.()) ?? []
  if (isContended(measure)) measured.add(latencies)
  return {
    rate: totalCount / seconds,
    latencies: measured,
    attempts: isContended(measure) ? attempts : attemptsInTime,
    slices,
    operations,
    peakMib: Math.max(...system.pids.map(peakMib)),
    lateness: late.map((now, at) => since(lateBefore[at], now)),
    serverMicros: (after.servers - before.servers) / totalCount,
    clientMicros: (after.client - before.client) / totalCount,
    waitedMicros: (after.waited - before.waited) / totalCount,
  }
}

/** Collects what is recorded in `latencies` from now on, in total and per slice. */
async function watch(
  latencies: Histogram,
  forMs: number,
): Promise<{ readonly measured: Histogram; readonly slices: Slice[] }> {
  const measured = newHistogram()
  const slices: Slice[] = []
  const startedMs = performance.now()
  for (let untilMs = SLICE_MS; untilMs < forMs + SLICE_MS; untilMs += SLICE_MS) {
    const fromMs = performance.now()
    latencies.reset()
    await pause(Math.max(0, startedMs + untilMs - fromMs))
    const rate = (1000 * latencies.totalCount) / (performance.now() - fromMs)
    slices.push({ rate, p99: latencies.getValueAtPercentile(99) })
    measured.add(latencies)
  }
  return { measured, slices }
}

interface Costs {
  readonly servers: number
  readonly client: number
  readonly waited: number
}

/** Cumulative CPU usage so far, in microseconds. */
function costsOf({ pids }: System): Costs {
  const { user, system } = process.cpuUsage()
  const sumOf = (seconds: (pid: number) => number): number =>
    pids.reduce((sum, pid) => sum + seconds(pid) * 1e6, 0)
  return { servers: sumOf(cpuSeconds), client: user + system, waited: sumOf(runQueueSeconds) }
}
