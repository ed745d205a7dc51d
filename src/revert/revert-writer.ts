/**
 * Applies the steps of a revert. Each is a transaction on one key that writes only if the key has
 * no version after the plan's timestamp. A tombstone is such a version, so a key that was created
 * and deleted again is skipped too.
 */
import { hasCode, RingKvError, type ErrorCode } from '../base/errors.ts'
import { inParallel } from '../base/parallel.ts'
import { transactOnce } from '../client/api/transactions/transact-once.ts'
import type { KeyedEntry, Operation, RingKvClient } from '../client/index.ts'
import { typedValue } from '../client/wire/values.ts'
import { valueBytes } from '../versions/value-codec.ts'
import type { RevertScope, RevertStep } from './revert-plan.ts'

/** Maximum number of concurrent writes. Each can carry a value of 1 MiB. */
const IN_FLIGHT_MAX = 64
/** How long placement may take to notice that a keyspace is no longer full, in milliseconds. */
const RECOUNT_MS = 20_000
const RECOUNT_POLL_MS = 500
/** Rejections of one key, by a limit that was lowered after the key was written. */
const OVER_LIMIT: readonly ErrorCode[] = ['VALUE_TOO_LARGE', 'KEY_INVALID', 'TXN_TOO_LARGE']

type Steps = AsyncGenerator<RevertStep, void, undefined>
type Done = (step: RevertStep, isSkipped: boolean) => void

export class RevertWriter {
  /** Timestamps of the first and the last write; undefined = none has been acknowledged. */
  written: { readonly first: number; readonly last: number } | undefined
  /** A write has failed, and so may or may not have taken effect. */
  hasFailedWrite = false
  private readonly kv: RingKvClient
  private readonly scope: RevertScope
  private readonly signal: AbortSignal | undefined
  /** The first rejection of a key that exceeds a limit. */
  private overLimit: RingKvError | undefined

  constructor(kv: RingKvClient, scope: RevertScope, signal?: AbortSignal) {
    this.kv = kv
    this.scope = scope
    this.signal = signal
  }

  /**
   * Calls `done` for each step that was written or skipped. After an error no further write is
   * started, and the first error is thrown once those in flight have ended. A key that exceeds a
   * limit does not hold up the others: its error is thrown at the end.
   */
  async apply(plan: () => Steps, done: Done): Promise<void> {
    if (this.scope.keyspace.hasQuota === true) {
      // Space is freed first, so that the keyspace never grows beyond its final size.
      await this.applyWhere(plan(), (step) => !grows(step), done)
      await this.applyWhere(plan(), grows, done)
    } else await this.applyWhere(plan(), () => true, done)
    if (this.overLimit !== undefined) throw this.overLimit
  }

  private async applyWhere(
    steps: Steps,
    isDue: (step: RevertStep) => boolean,
    done: Done,
  ): Promise<void> {
    await inParallel(steps, IN_FLIGHT_MAX, async (step) => {
      if (isDue(step)) await this.applyStep(step, done)
    })
  }

  private async applyStep(step: RevertStep, done: Done): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += RECOUNT_POLL_MS) {
      try {
        done(step, !(await this.write(step)))
        return
      } catch (error) {
        if (hasCode(error, ...OVER_LIMIT)) {
          this.overLimit ??= error
          return
        }
        if (!hasCode(error, 'QUOTA_EXCEEDED') || waitedMs >= RECOUNT_MS) throw error
      }
      await this.kv.core.pause(RECOUNT_POLL_MS, this.signal)
    }
  }

  /** Returns false if the key has changed since the plan. */
  private async write({ key, target }: RevertStep): Promise<boolean> {
    const place = { keyspace: this.scope.keyspace.name, key }
    const operation: Operation =
      target === undefined
        ? { op: 'delete', ...place }
        : { op: 'put', ...place, value: target.value, expiry: target.expiry }
    const unchanged = { ...place, is: '<', timestamp: this.scope.plannedAt + 1 } as const
    const oneShot = { compare: [unchanged], then: [operation] }
    const writing = transactOnce(this.kv.core, oneShot, {}, this.scope.keyspace.id)
    const { succeeded, timestamp } = await writing.catch((error: unknown) => {
      if (!hasCode(error, ...OVER_LIMIT, 'QUOTA_EXCEEDED')) this.hasFailedWrite = true
      throw error
    })
    if (!succeeded) return false
    const { first = timestamp, last = timestamp } = this.written ?? {}
    this.written = { first: Math.min(first, timestamp), last: Math.max(last, timestamp) }
    return true
  }
}

function grows({ target, current }: RevertStep): boolean {
  return quotaBytesOf(target) > quotaBytesOf(current)
}

function quotaBytesOf(row: KeyedEntry | undefined): number {
  return row === undefined ? 0 : row.keyBytes.length + valueBytes(typedValue(row.value))
}
