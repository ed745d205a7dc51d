/**
 * Caches one query, so that any number of browser tabs cost the cluster the same, and the last
 * result can still be shown while the cluster is down.
 */
import { systemClock, systemScheduler, type Clock } from '../../base/clock.ts'
import { inTime } from '../../base/sleep.ts'
import type { Reply } from '../api/routes.ts'
import { failureOf } from './replies.ts'

/** How long `soon` waits for a query, in milliseconds. */
const SOON_MS = 300
/** After these errors, the user must no longer see the earlier result. */
const DENIALS = ['PERMISSION_DENIED', 'UNAUTHENTICATED']

export class Cached<Data> {
  private readonly query: () => Promise<Data>
  private readonly lifeMs: () => number
  private readonly clock: Clock
  private reply: Reply<Data> = {}
  private expiresAtMs = -Infinity
  private refreshing: Promise<void> | undefined

  constructor(lifeMs: () => number, query: () => Promise<Data>, clock = systemClock) {
    this.query = query
    this.lifeMs = lifeMs
    this.clock = clock
  }

  /** Never rejects. */
  async get(): Promise<Reply<Data>> {
    if (this.clock.monotonicMs() >= this.expiresAtMs) {
      await (this.refreshing ??= this.refresh().finally(() => (this.refreshing = undefined)))
    }
    return this.reply
  }

  /** The current data, or the earlier data if the query is slow; undefined if it has failed. */
  async soon(): Promise<Data | undefined> {
    await inTime(systemScheduler, SOON_MS, this.get())
    return this.reply.failure === undefined ? this.reply.data : undefined
  }

  private async refresh(): Promise<void> {
    try {
      this.reply = { data: await this.query(), readAt: this.clock.wallMicros() }
    } catch (error) {
      const failure = failureOf(error)
      this.reply = DENIALS.includes(failure.code) ? { failure } : { ...this.reply, failure }
    }
    this.expiresAtMs = this.clock.monotonicMs() + this.lifeMs()
  }
}
