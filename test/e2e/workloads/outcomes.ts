/**
 * Classifies the outcomes of requests while nodes fail. Every error of a workload passes through
 * here, so that an unexpected one fails the test.
 */
import {
  isOutcomeUnknown,
  RingKvError,
  type ErrorCode,
  type RingKvClient,
  type UnresolvedOperation,
} from '../../../src/client/index.ts'
import { eventually } from '../harness/eventually.ts'

/** Error codes that guarantee that a write was not applied. */
const DEFINITE_FAILURES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'DEADLINE',
  'NO_QUORUM',
  'RETRY',
  'OVERLOADED',
  'LOCKED',
])
const RESOLVE_TIMEOUT_MS = 40_000

export type Fate = 'happened' | 'did not happen'

/** Counts the outcomes of a workload's operations. */
export class Outcomes {
  /** The number of occurrences of each outcome; `OK` is a successful write. */
  readonly counts = new Map<string, number>()
  readonly unexpected: string[] = []
  /** The duration of the slowest operation, in milliseconds. */
  slowestMs = 0
  /** One example message for each error code. */
  private readonly examples = new Map<string, string>()

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  /** Runs a write and reports whether it was applied, resolving an unknown outcome if necessary. */
  async fateOf(kv: RingKvClient, write: () => Promise<unknown>): Promise<Fate> {
    const startedAt = performance.now()
    try {
      await write()
      this.count('OK')
      return 'happened'
    } catch (error) {
      this.recordError(error)
      if (!isOutcomeUnknown(error)) return 'did not happen'
      return await this.resolve(kv, error.details)
    } finally {
      this.recordDuration(startedAt)
    }
  }

  /** Runs a read. Returns `undefined` if it failed. */
  async read<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
    const startedAt = performance.now()
    try {
      const result = await read()
      this.count('read')
      return result
    } catch (error) {
      this.recordError(error)
      return undefined
    } finally {
      this.recordDuration(startedAt)
    }
  }

  /** Throws if any unexpected error occurred. */
  check(): void {
    if (this.unexpected.length > 0) throw new Error(this.unexpected.slice(0, 5).join('\n'))
  }

  toString(): string {
    const counts = [...this.counts].map(([what, count]) => `${what} ${count}`)
    const examples = [...this.examples].map(([code, message]) => `\n        ${code}: ${message}`)
    return `${counts.join(', ')}, slowest ${Math.round(this.slowestMs)} ms${examples.join('')}`
  }

  private recordDuration(startedAt: number): void {
    this.slowestMs = Math.max(this.slowestMs, performance.now() - startedAt)
  }

  private async resolve(kv: RingKvClient, operation: UnresolvedOperation): Promise<Fate> {
    const { outcome } = await eventually(
      'the outcome of an operation is resolved',
      () => kv.resolve(operation),
      RESOLVE_TIMEOUT_MS,
    )
    this.count(`then ${outcome}`)
    return outcome === 'committed' ? 'happened' : 'did not happen'
  }

  private recordError(error: unknown): void {
    if (error instanceof RingKvError) {
      this.count(error.code)
      this.examples.set(error.code, error.message)
      if (DEFINITE_FAILURES.has(error.code) || isOutcomeUnknown(error)) return
    }
    this.unexpected.push(error instanceof Error ? (error.stack ?? error.message) : String(error))
  }
}
