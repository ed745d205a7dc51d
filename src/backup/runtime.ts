/** What backup and restore take from their process, so that tests can simulate it. */
import type { Clock, Scheduler } from '../base/clock.ts'
import { RateLimit } from '../base/rate-limit.ts'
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

/** @param bytesPerSecond 0 = unlimited */
export function rateLimitOf(runtime: Runtime, bytesPerSecond: number): RateLimit {
  return new RateLimit(runtime.clock, (ms) => sleep(runtime, ms), bytesPerSecond)
}
