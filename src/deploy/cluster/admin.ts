/** The Admin service as deployment commands use it, with retries. */
import { systemClock, systemScheduler, type Clock, type Scheduler } from '../../base/clock.ts'
import { ERROR_TABLE, RingKvError } from '../../base/errors.ts'
import { sleep } from '../../base/sleep.ts'

/** The `exit` value in ERROR_TABLE of transient errors. */
const UNAVAILABLE = 5
const RETRY_TIMEOUT_MS = 120_000
const RETRY_INTERVAL_MS = 500

interface RetryOptions {
  readonly time?: Clock & Scheduler
  /** Called before each pause. It may throw to stop the retries. */
  readonly onRetry?: (error: RingKvError) => void
}

/** Whether the error is transient, as when no node responds. */
export function isUnavailable(error: unknown): boolean {
  return error instanceof RingKvError && ERROR_TABLE[error.code].exit === UNAVAILABLE
}

/**
 * Retries `call` while the cluster is unavailable, as leaders change when nodes join and leave. Use
 * it only for idempotent requests. Throws other errors immediately, and unavailability after two
 * minutes.
 */
export async function withRetries<Result>(
  call: () => Promise<Result>,
  { time = { ...systemClock, ...systemScheduler }, onRetry }: RetryOptions = {},
): Promise<Result> {
  const giveUpAt = time.monotonicMs() + RETRY_TIMEOUT_MS
  for (;;) {
    try {
      return await call()
    } catch (error) {
      if (!isUnavailable(error) || time.monotonicMs() > giveUpAt) throw error
      onRetry?.(error as RingKvError)
    }
    await sleep(time, RETRY_INTERVAL_MS)
  }
}
