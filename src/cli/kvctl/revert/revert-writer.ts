/**
 * Applies the steps of a revert. Each is a transaction on one key that writes only if the key has
 * no version after the plan's timestamp. A tombstone is such a version, so a key that was created
 * and deleted again is skipped too.
 */
import type { Operation, RingKvClient } from '../../../client/index.ts'
import type { RevertScope, RevertStep } from './revert-plan.ts'

/** Maximum number of concurrent writes. Each can carry a value of 1 MiB. */
const IN_FLIGHT_MAX = 64

export class RevertWriter {
  /** Timestamps of the first and the last write; undefined = none has been acknowledged. */
  written: { readonly first: number; readonly last: number } | undefined
  /** A write has failed, and so may or may not have taken effect. */
  hasFailedWrite = false
  private readonly kv: RingKvClient
  private readonly scope: RevertScope

  constructor(kv: RingKvClient, scope: RevertScope) {
    this.kv = kv
    this.scope = scope
  }

  /**
   * Calls `done` for each step that was written or skipped. After an error no further write is
   * started, and the first error is thrown once those in flight have ended.
   */
  async apply(
    steps: AsyncGenerator<RevertStep, void, undefined>,
    done: (step: RevertStep, isSkipped: boolean) => void,
  ): Promise<void> {
    const errors: unknown[] = []
    const work = async (): Promise<void> => {
      try {
        for (let next = await steps.next(); next.done !== true; next = await steps.next()) {
          if (errors.length > 0) return
          done(next.value, !(await this.write(next.value)))
        }
      } catch (error) {
        errors.push(error)
      }
    }
    await Promise.all(Array.from({ length: IN_FLIGHT_MAX }, work))
    await steps.return()
    if (errors.length > 0) throw errors[0]
  }

  /** Returns false if the key has changed since the plan. */
  private async write({ key, target }: RevertStep): Promise<boolean> {
    const place = { keyspace: this.scope.keyspace.name, key }
    const operation: Operation =
      target === undefined
        ? { op: 'delete', ...place }
        : { op: 'put', ...place, value: target.value, expiry: target.expiry }
    const unchanged = { ...place, is: '<', timestamp: this.scope.plannedAt + 1 } as const
    const { succeeded, timestamp } = await this.kv
      .transactOnce({ compare: [unchanged], then: [operation] })
      .catch((error: unknown) => {
        this.hasFailedWrite = true
        throw error
      })
    if (!succeeded) return false
    const { first = timestamp, last = timestamp } = this.written ?? {}
    this.written = { first: Math.min(first, timestamp), last: Math.max(last, timestamp) }
    return true
  }
}
