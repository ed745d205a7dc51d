/** What backup and restore take from their process, so that tests can simulate it. */
import type { Clock, Scheduler } from '../base/clock.ts'
import { BackupError } from './errors.ts'

export interface Runtime {
  readonly clock: Clock
  readonly scheduler: Pick<Scheduler, 'after'>
  /** Stops the work at its next step, with an `interrupted` error. */
  readonly signal: AbortSignal
  /** Reports an event that the operator should know of, such as a retry or a gap. */
  readonly notify: (message: string) => void
}

/** Updated by a long operation, for its caller to display. */
export interface Progress {
  step: string
  rows: number
  /** The value that `rows` is expected to reach; undefined if unknown. */
  expectedRows?: number | undefined
}

export function checkInterrupted({ signal }: Runtime): void {
  if (signal.aborted) throw new BackupError('interrupted', 'interrupted')
}

/** Waits for `ms`. Throws as soon as the work is interrupted. */
export async function sleep(runtime: Runtime, ms: number): Promise<void> {
  checkInterrupted(runtime)
  await new Promise<void>((resolve) => {
    const end = (): void => {
      timer.cancel()
      runtime.signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = runtime.scheduler.after(ms, end)
    runtime.signal.addEventListener('abort', end)
  })
  checkInterrupted(runtime)
}

/**
 * Calls `work` for each item, `workers` at a time. After a failure no item is started. The first
 * error is thrown once all calls have ended, so that none outlives the caller.
 */
export async function inParallel<Item>(
  items: Iterable<Item>,
  workers: number,
  work: (item: Item, hasFailed: () => boolean) => Promise<void>,
): Promise<void> {
  const iterator = items[Symbol.iterator]()
  const errors: unknown[] = []
  const hasFailed = (): boolean => errors.length > 0
  const worker = async (): Promise<void> => {
    try {
      while (!hasFailed()) {
        const next = iterator.next()
        if (next.done === true) return
        await work(next.value, hasFailed)
      }
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: workers }, worker))
  if (hasFailed()) throw errors[0]
}

/** Limits the rate of a transfer that several workers share. It has no burst capacity. */
export class RateLimit {
  private readonly runtime: Runtime
  private readonly bytesPerSecond: number
  /** Monotonic time at which all bytes so far are paid for, in milliseconds. */
  private paidMs: number

  /** @param bytesPerSecond 0 = unlimited */
  constructor(runtime: Runtime, bytesPerSecond: number) {
    this.runtime = runtime
    this.bytesPerSecond = bytesPerSecond
    this.paidMs = runtime.clock.monotonicMs()
  }

  /** The size of one request: `preferred`, or less if that would make a low rate bursty. */
  stepBytes(preferred: number): number {
    if (this.bytesPerSecond === 0) return preferred
    return Math.min(preferred, Math.ceil(this.bytesPerSecond / 4))
  }

  /** Waits until these bytes fit the rate. */
  async take(bytes: number): Promise<void> {
    if (this.bytesPerSecond === 0) return
    const nowMs = this.runtime.clock.monotonicMs()
    const costMs = (bytes / this.bytesPerSecond) * 1000
    // The time that the transfer of these bytes took counts toward their cost.
    this.paidMs = Math.max(this.paidMs + costMs, nowMs)
    if (this.paidMs > nowMs) await sleep(this.runtime, this.paidMs - nowMs)
  }
}
