/** What the attempts of an interactive transaction have shown, and what the next one does. */
import { hasCode, rejectionError, RingKvError } from '../../../base/errors.ts'
import { withCallerStack } from '../caller-stack.ts'
import { canReserve, type Reservation, type TransactionContext } from './reservation.ts'
import { pauseBeforeRetry, starved, starvedOr } from './transaction-retries.ts'
import { merged, type KeyUse } from './wanted-keys.ts'

/**
 * After this many attempts have held up other writers for long and still lost, reserving is not
 * expected to help.
 */
const LONG_LOSSES_MAX = 2
/**
 * An attempt sends its commit in any case if it ran for longer after its first read, or has used a
 * larger share of its time since that read was sent. Time in queues does not make a retry costly.
 */
const SKIPPED_ATTEMPT_MAX = { ms: 100, share: 0.25 }
const CONTENDED = 'another transaction has reserved a key; try again'
const LAPSED = 'a reservation ended before the function did: see the setting reservationMaxMs'
const SNAPSHOT_HINT =
  "If the function only reads, pass { consistency: 'snapshot' }: it then runs once, with no limit " +
  'on its reads'

/** The monotonic times of an attempt's first read, in milliseconds; 0 = not yet. */
export interface FirstRead {
  sentMs: number
  doneMs: number
}

export class RetryState {
  /** The number of the current attempt, from 1. */
  attempt = 1
  /** The keys that it reserves before its body runs. */
  wanted: readonly KeyUse[]
  private readonly context: TransactionContext
  private readonly locked: readonly KeyUse[]
  /** Monotonic time at which it began, in milliseconds. */
  private sinceMs: number
  private mayWrite: boolean
  private longLosses = 0
  private hasLapsed = false
  private lost: RingKvError | undefined
  private hasSkippedCommit = false

  /** @param locked the keys of the option `lock` */
  constructor(context: TransactionContext, locked: readonly KeyUse[]) {
    this.context = context
    this.wanted = this.locked = locked
    this.mayWrite = locked.length > 0
    this.sinceMs = context.core.dispatcher.nowMs()
  }

  /** Call it after the body. Returns the reason to retry, if the commit is not worth sending. */
  skipCommit(
    intendsToWrite: boolean,
    expectsToLose: boolean,
    firstRead: FirstRead,
  ): RingKvError | undefined {
    this.mayWrite ||= intendsToWrite
    this.hasSkippedCommit = this.attempt === 1 && expectsToLose && this.canAffordRetry(firstRead)
    return this.hasSkippedCommit ? rejectionError('RETRY', CONTENDED) : undefined
  }

  /** Whether an attempt has lost without sending its commit, and no node has been told yet. */
  takeSkippedCommit(): boolean {
    const { hasSkippedCommit } = this
    this.hasSkippedCommit = false
    return hasSkippedCommit
  }

  /** The error for the caller, if an attempt has failed without an outcome. */
  failure(error: unknown): unknown {
    return this.withHint(starvedOr(error, this.lost, this.attempt))
  }

  /**
   * Waits until the next attempt is due, or throws if there is none.
   * @param uses the keys that the lost attempt has used
   */
  async next(
    lost: RingKvError,
    reservation: Reservation | undefined,
    uses: readonly KeyUse[],
  ): Promise<void> {
    const { attempt, sinceMs } = this
    const { core, deadlineMs, signal } = this.context
    if (reservation?.hasGivenUp === true) throw this.withHint(starved(lost, attempt, ''))
    if (reservation?.hasLastedLong === true) this.longLosses++
    this.hasLapsed ||= reservation?.wasLost === true
    this.lost = this.hasLapsed ? new RingKvError('RETRY', `${lost.message}; ${LAPSED}`) : lost
    this.wanted =
      this.longLosses < LONG_LOSSES_MAX ? merged([...this.wanted, ...uses]) : this.locked
    // The queue of a reservation does what a backoff would.
    if (attempt > 1 || this.wanted.length === 0 || !canReserve(core)) {
      try {
        await pauseBeforeRetry(core, attempt, sinceMs, this.lost, deadlineMs, signal)
      } catch (error) {
        throw this.withHint(error)
      }
    }
    this.attempt++
    this.sinceMs = core.dispatcher.nowMs()
  }

  /** Contention is only a hint, so the skipped commit might have succeeded. */
  private canAffordRetry({ sentMs, doneMs }: FirstRead): boolean {
    const { core, deadlineMs } = this.context
    const nowMs = core.dispatcher.nowMs()
    const { ms, share } = SKIPPED_ATTEMPT_MAX
    return (
      nowMs - doneMs <= ms && nowMs - sentMs <= share * (deadlineMs - sentMs) && canReserve(core)
    )
  }

  private withHint(error: unknown): unknown {
    if (this.mayWrite || !hasCode(error, 'RETRY', 'TXN_TOO_LARGE')) return error
    error.message += `. ${SNAPSHOT_HINT}`
    return withCallerStack(error)
  }
}
