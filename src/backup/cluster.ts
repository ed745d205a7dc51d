/** The connection of backup and restore to a cluster, which outlasts elections and restarts. */
import { backoffMs } from '../base/backoff.ts'
import { RingKvError, type ErrorCode } from '../base/errors.ts'
import { SeededRandom } from '../base/random.ts'
import type { AdminTransport } from '../client/api/backup-client.ts'
import { checkInterrupted, sleep, type Runtime } from './runtime.ts'

/** How long one call is retried, in milliseconds. */
const PATIENCE_MS = 120_000
const BACKOFF_MS = { first: 50, max: 2000 }

/**
 * Makes the transports retry transient failures, which is safe because all backup calls are
 * idempotent. Nothing is retried until a call has succeeded, so a wrong address fails quickly.
 */
export function withRetries(
  transports: readonly AdminTransport[],
  runtime: Runtime,
): AdminTransport[] {
  const jitter = new SeededRandom(runtime.clock.wallMicros())
  let wasReached = false
  return transports.map((transport) => ({
    close: () => transport.close(),
    async call(name, request) {
      const deadlineMs = runtime.clock.monotonicMs() + PATIENCE_MS
      for (let attempt = 1; ; attempt++) {
        checkInterrupted(runtime)
        try {
          const response = await transport.call(name, request)
          wasReached = true
          return response
        } catch (error) {
          const isTransient = error instanceof RingKvError && error.retry !== 'no'
          if (!isTransient || !wasReached || runtime.clock.monotonicMs() > deadlineMs) throw error
        }
        await sleep(runtime, backoffMs(attempt, BACKOFF_MS.first, BACKOFF_MS.max, jitter))
      }
    },
  }))
}

export function hasCode(error: unknown, ...codes: ErrorCode[]): error is RingKvError {
  return error instanceof RingKvError && codes.includes(error.code)
}
