/**
 * The keys of a queue that a worker passes over, so that they do not stop the jobs behind them: a
 * value that is not a job, and a job that the cluster refuses to move. Such a job stays where it
 * is, and is tried again, because the limit or quota may be raised.
 */
import { RingKvError, type ErrorCode } from '../../base/errors.ts'
import type { QueueContext } from './queue-keys.ts'

/** The errors that concern one job. */
const REFUSALS: readonly ErrorCode[] = [
  'VALUE_TOO_LARGE',
  'TXN_TOO_LARGE',
  'KEY_INVALID',
  'INVALID_ARGUMENT',
  'QUOTA_EXCEEDED',
  'TYPE_MISMATCH',
]
/** The pause before a job is tried again, which doubles up to the maximum, in milliseconds. */
const PAUSE_MS = 2_000
const PAUSE_MS_MAX = 60_000

interface Version {
  readonly key: string
  readonly timestamp: number
}

interface Obstacle {
  readonly timestamp: number
  readonly pauseMs: number
  readonly untilMs: number
}

export class Obstacles {
  private readonly context: QueueContext
  private readonly known = new Map<string, Obstacle>()

  constructor(context: QueueContext) {
    this.context = context
  }

  has({ key, timestamp }: Version): boolean {
    const obstacle = this.known.get(key)
    return obstacle?.timestamp === timestamp && obstacle.untilMs > this.context.runtime.nowMs()
  }

  /** Rethrows an error that concerns more than this key. */
  add({ key, timestamp }: Version, error: unknown): void {
    if (!(error instanceof RingKvError && REFUSALS.includes(error.code))) throw error
    const { runtime, keys } = this.context
    const last = this.known.get(key)
    const isNew = last?.timestamp !== timestamp
    const pauseMs = isNew ? PAUSE_MS : Math.min(2 * last.pauseMs, PAUSE_MS_MAX)
    this.known.set(key, { timestamp, pauseMs, untilMs: runtime.nowMs() + pauseMs })
    if (!isNew) return
    const message = `the queue "${keys.name}" skips the key "${key}" for now: ${error.message}`
    process.emitWarning(message, { code: 'RINGKV_JOB_SKIPPED' })
  }

  /** The first time after `sinceMs` at which a key is tried again. Forgets keys that are gone. */
  nextMs(sinceMs: number): number {
    let nextMs = Infinity
    for (const [key, { untilMs }] of this.known) {
      if (untilMs > sinceMs) nextMs = Math.min(nextMs, untilMs)
      else if (untilMs < sinceMs - 10 * PAUSE_MS_MAX) this.known.delete(key)
    }
    return nextMs
  }
}
