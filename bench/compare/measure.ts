/** Keeps one store busy for some seconds, and says how fast it was and what that cost. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram, recordMicros } from '../../src/cli/kvbench/histogram.ts'
import { peakMib, spent, waited } from '../idle-share.ts'
import { since, type Lateness } from '../lateness.ts'
import type { System, Workload } from './system.ts'

export interface Measure {
  readonly workload: Workload
  readonly inFlight: number
}

/** A part of a block. */
export interface Slice {
  /** Operations a second. */
  readonly rate: number
  /** Microseconds. */
  readonly p99: number
}

export const SLICE_MS = 250

export interface Block {
  /** Operations a second. */
  readonly rate: number
  /** Microseconds. */
  readonly latencies: Histogram
  /** One for each `SLICE_MS`. */
  readonly slices: readonly Slice[]
  /** Processor time of an operation in microseconds: of all servers, and of the client. */
  readonly serverMicros: number
  readonly clientMicros: number
  /** For so long threads of the servers were ready to run and had no processor. */
  readonly waitedMicros: number
  /** The most that a server has had so far. */
  readonly peakMib: number
  /** Of each server, also while nothing was counted. */
  readonly lateness: readonly Lateness[]
  /** From the first to the last, also those that were not measured. */
  readonly operations: number
}

/**
 * RingKV gathers its engine's writes for two seconds. After that, those of the block before take
 * nothing from this one, and this one's own have begun.
 */
const UNCOUNTED_MS = 2500

/** @throws Error when an operation fails: a benchmark of refusals says nothing */
export async function runBlock(
  system: System,
  { workload, inFlight }: Measure,
  forMs: number,
  uncountedMs = UNCOUNTED_MS,
): Promise<Block> {
  const begin = system.begin(workload)
  if (begin === undefined) throw new Error(`${system.name} has no ${workload}`)
  const lateBefore = (await system.lateness?.()) ?? []
  const latencies = newHistogram()
  let isOver = false
  let failure: Error | undefined
  let operations = 0
  const slots = Array.from(
    { length: inFlight },
    () =>
      new Promise<void>((ended) => {
        let beganMs = 0
        const next = (): void => {
          beganMs = performance.now()
          begin(done)
        }
        const done = (error?: Error): void => {
          failure ??= error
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
  const { measured, slices } = await watch(latencies, forMs)
  const after = costsOf(system)
  const seconds = (performance.now() - startedMs) / 1000
  isOver = true
  await Promise.all(slots)
  if (failure !== undefined) throw failure
  const late = (await system.lateness?.()) ?? []
  const { totalCount } = measured
  return {
    rate: totalCount / seconds,
    latencies: measured,
    slices,
    operations,
    peakMib: Math.max(...system.pids.map(peakMib)),
    lateness: late.map((now, at) => since(lateBefore[at], now)),
    serverMicros: (after.servers - before.servers) / totalCount,
    clientMicros: (after.client - before.client) / totalCount,
    waitedMicros: (after.waited - before.waited) / totalCount,
  }
}

/** What is recorded in `latencies` from now on: all of it, and slice by slice. */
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

/** Microseconds until now. */
function costsOf({ pids }: System): Costs {
  const { user, system } = process.cpuUsage()
  const sumOf = (seconds: (pid: number) => number): number =>
    pids.reduce((sum, pid) => sum + seconds(pid) * 1e6, 0)
  return { servers: sumOf(spent), client: user + system, waited: sumOf(waited) }
}
