/** The connection of backup and restore to a cluster, which outlasts elections and restarts. */
import { backoffMs } from '../base/backoff.ts'
import { RingKvError } from '../base/errors.ts'
import { SeededRandom } from '../base/random.ts'
import { type RateLimit } from '../base/rate-limit.ts'
import type { AdminTransport, BackupClient } from '../client/api/admin/backup-client.ts'
import { type Repository } from './repository/repository.ts'
import { checkInterrupted, sleep, type Progress, type Runtime } from './runtime.ts'

/** How long one call is retried, in milliseconds. */
const RETRY_FOR_MS = 120_000
const BACKOFF_MS = { first: 50, max: 2000 }

/** What copying rows between a cluster and a repository needs, in either direction. */
export interface TransferContext {
  readonly repository: Repository
  readonly client: BackupClient
  readonly runtime: Runtime
  readonly progress: Progress
  readonly rate: RateLimit
  readonly workers: number
}

/**
 * Makes the transports retry transient failures, which is safe because all backup calls are
 * idempotent. Each retry uses the next transport, since a node that responds may be cut off from
 * its peers. Until a call has succeeded only two are tried, so a wrong address fails quickly.
 */
export function withRetries(
  transports: readonly AdminTransport[],
  runtime: Runtime,
): AdminTransport[] {
  const jitter = new SeededRandom(runtime.clock.wallMicros())
  let wasReached = false
  return transports.map((transport, first) => ({
    close: () => transport.close(),
    async call(name, request) {
      const deadlineMs = runtime.clock.monotonicMs() + RETRY_FOR_MS
      for (let attempt = 1; ; attempt++) {
        checkInterrupted(runtime)
        try {
          const response = await transports[(first + attempt - 1) % transports.length]!.call(
            name,
            request,
          )
          wasReached = true
          return response
        } catch (error) {
          const isTransient = error instanceof RingKvError && error.retry !== 'no'
          const mayRetry = wasReached || (attempt === 1 && transports.length > 1)
          if (!isTransient || !mayRetry || runtime.clock.monotonicMs() > deadlineMs) throw error
        }
        await sleep(runtime, backoffMs(attempt, BACKOFF_MS.first, BACKOFF_MS.max, jitter))
      }
    },
  }))
}
