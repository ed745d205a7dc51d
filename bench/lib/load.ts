/** The load loop of the benchmarks. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import { newHistogram, recordMicros } from '../../src/cli/kvbench/histogram.ts'

/** @param attempts the attempts of a transaction; 1 by default */
export type Done = (error?: Error, attempts?: number) => void

/** Starts the operation with this serial number, and calls `done` later, when it completes. */
export type StartOperation = (done: Done, index: number) => void

/**
 * A closed loop keeps `inFlight` operations running, up to `count` in total. It fails with the
 * first error, because throughput that includes rejections is meaningless. An open loop starts
 * `rate` operations per second, times each from when it was due, and collects the errors.
 */
type Pace = { readonly inFlight: number; readonly count?: number } | { readonly rate: number }

/** The operations that completed in a period. */
export interface Sample {
  /** Operations per second. */
  readonly rate: number
  readonly latencies: Histogram
  readonly attempts: number
  readonly errors: readonly Error[]
}

const TICK_MS = 2

export class Load {
  /** The number of operations started so far. */
  started = 0
  private period = newPeriod()
  private limit = Infinity
  private running = 0
  private failure: Error | undefined
  private onIdle: (() => void) | undefined
  private readonly start: StartOperation
  private readonly timer: NodeJS.Timeout | undefined

  constructor(start: StartOperation, pace: Pace) {
    this.start = start
    if ('rate' in pace) {
      const { fromMs } = this.period
      const dueMs = (): number => fromMs + (this.started * 1000) / pace.rate
      this.timer = setInterval(() => {
        for (const nowMs = performance.now(); dueMs() <= nowMs;) this.issue(dueMs())
      }, TICK_MS)
    } else {
      this.limit = pace.count ?? Infinity
      while (this.started < Math.min(pace.inFlight, this.limit)) this.issue(performance.now())
    }
  }

  /** Returns what has completed since the previous call. Throws if a closed loop has failed. */
  take(): Sample {
    if (this.failure !== undefined) throw this.failure
    const { fromMs, ...counted } = this.period
    this.period = newPeriod()
    const seconds = (this.period.fromMs - fromMs) / 1000
    return { ...counted, rate: counted.latencies.totalCount / seconds }
  }

  /** Starts no further operations. */
  stop(): void {
    clearInterval(this.timer)
    this.limit = 0
  }

  /** Waits for the last operation after `stop` or `count`, and returns the last sample. */
  async finished(): Promise<Sample> {
    if (this.running > 0) await new Promise<void>((resolve) => (this.onIdle = resolve))
    return this.take()
  }

  private issue(dueMs: number): void {
    this.running++
    this.start(
      (error, attempts = 1) => {
        const nowMs = performance.now()
        recordMicros(this.period.latencies, (nowMs - dueMs) * 1000)
        this.period.attempts += attempts
        if (this.timer === undefined) {
          this.failure ??= error
          if (this.failure === undefined && this.started < this.limit) this.issue(nowMs)
        } else if (error !== undefined) this.period.errors.push(error)
        if (--this.running === 0) this.onIdle?.()
      },
      this.started++,
    )
  }
}

function newPeriod() {
  const errors: Error[] = []
  return { latencies: newHistogram(), fromMs: performance.now(), attempts: 0, errors }
}

type Operation = (index: number) => Promise<unknown>

export function startLoad(operation: Operation, pace: Pace): Load {
  return new Load((done, index) => void operation(index).then(() => done(), done), pace)
}

/**
 * Runs a load, and includes the operations that are in flight at its end.
 * @param until a number of seconds, or the work that the load accompanies
 */
export async function runLoad(
  operation: Operation,
  pace: Pace,
  until: number | Promise<unknown>,
): Promise<Sample> {
  const load = startLoad(operation, pace)
  await (typeof until === 'number' ? pause(until * 1000) : until).finally(() => load.stop())
  return load.finished()
}
