/**
 * One acquisition of a lock: renewal, the fences, and the signal.
 *
 * A write is dated no earlier than it was sent, so the lease lasts at least `ttlMs` from the moment
 * that the last confirmed write was sent. The signal fires before then, by the client's own clock,
 * and needs no response from the cluster.
 */
import type { Timer } from '../../base/clock.ts'
import { messageOf } from '../../base/message-of.ts'
import type { Compare } from '../api/writes/operations.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import { checkTransaction, refuseTransaction } from '../api/options/transaction-option.ts'
import { LeaseLost } from './lease-lost.ts'
import type { Holder, LockKey } from './lock-key.ts'
import { ignore, throwIfAborted } from './runtime.ts'

/** The share of the TTL that the holder relies on. The rest allows for clock drift. */
const TRUSTED_SHARE = 0.95
/** The shares of the TTL after which the lease is renewed, and a failed renewal is repeated. */
const RENEW_SHARE = 1 / 3
const RETRY_SHARE = 1 / 50
/** Timers stop during a suspend. This bounds how late the holder notices one, in milliseconds. */
const CHECK_EVERY_MS = 1_000

/** A write of the lock that the cluster has confirmed. */
export interface Confirmation {
  /** When the request was first sent, on the monotonic clock. */
  readonly sentMs: number
  readonly timestamp: number
}

/** A lock that this client has acquired. It is renewed until it is released or lost. */
export class HeldLock implements AsyncDisposable {
  /**
   * The fencing token: the timestamp of the acquisition, in microseconds. It stays the same while
   * the lock is held, and every later holder has a greater one.
   */
  readonly token: number
  private readonly key: LockKey
  private readonly holder: Holder
  private readonly controller = new AbortController()
  private readonly unsubscribe: () => void
  private confirmed: Confirmation
  private renewal: Timer | undefined
  private expiry: Timer | undefined
  /** Why the last renewal failed. */
  private failure: unknown
  private isDeleted = false
  /** The lease is no longer renewed. */
  private hasEnded = false

  /** @internal */
  constructor(key: LockKey, holder: Holder, confirmed: Confirmation) {
    this.key = key
    this.holder = holder
    this.confirmed = confirmed
    this.token = confirmed.timestamp
    this.unsubscribe = key.runtime.onClose(() => this.end('is lost: its client was closed'))
    this.scheduleRenewal()
    this.watchExpiry()
  }

  /**
   * Aborted when the lock is released or lost, and before its lease can have ended if renewals
   * fail. `isLeaseLost` is true for its reason.
   */
  get signal(): AbortSignal {
    // After a pause of the process, the program may run before the timer does.
    this.checkExpiry()
    return this.controller.signal
  }

  /** A condition for `transactOnce` that holds only while this acquisition has the lock. */
  get condition(): Compare<object> {
    return this.key.isHeldBy(structuredClone(this.holder))
  }

  /**
   * Makes a transaction depend on the lock: it commits only if this acquisition still has the lock
   * at the commit timestamp. The commit waits for it. Call it last, because a
   * renewal after that read makes the transaction run again.
   * @throws `CONFLICT`, for which `isLeaseLost` is true, if the lock was lost or released. If the
   * signal is already aborted, it throws synchronously.
   */
  guard(tx: Transaction): Promise<void> {
    checkTransaction(tx)
    throwIfAborted(this.signal)
    return this.checkHolderIn(tx)
  }

  /**
   * Aborts the signal and frees the lock, unless another client holds it by now. It is safe to call
   * again. If it fails, the lock expires.
   */
  release(): Promise<void>
  async release(unexpected?: unknown): Promise<void> {
    refuseTransaction(unexpected)
    this.end('was released')
    if (this.isDeleted || this.key.runtime.isClosed) return
    await this.key.release(this.holder)
    this.isDeleted = true
  }

  /** Calls `release`, for `await using`. It ignores a failure, since the lock then expires. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release().catch(ignore)
  }

  /** @internal Aborts the signal. The lease is renewed until `release`, while the work ends. */
  stop(): void {
    this.abort('is being released')
  }

  /** Milliseconds until the lease can have ended. */
  private get leftMs(): number {
    const { runtime, ttlMs, storedTtlMs } = this.key
    const { sentMs, timestamp } = this.confirmed
    // The monotonic clock does not count a suspend; the estimate of cluster time does.
    const untilExpiryMs = storedTtlMs - (runtime.clusterTime() - timestamp) / 1000
    return Math.min(sentMs + ttlMs * TRUSTED_SHARE - runtime.nowMs(), untilExpiryMs)
  }

  private checkHolderIn(tx: Transaction): Promise<void> {
    return tx.track(async () => {
      if ((await this.key.holderIn(tx)) === this.holder.holder) return
      throw new LeaseLost(
        `the lock "${this.key.name}" is lost: it has expired or was deleted`,
        this,
      )
    })
  }

  private watchExpiry(): void {
    this.expiry = this.key.runtime.after(Math.min(this.leftMs, CHECK_EVERY_MS), () => {
      this.checkExpiry()
      if (!this.hasEnded) this.watchExpiry()
    })
  }

  private checkExpiry(): void {
    if (this.hasEnded || this.leftMs > 0) return
    const cause = this.failure === undefined ? '' : ` (${messageOf(this.failure)})`
    this.end(`is lost: it was not renewed in time${cause}`)
  }

  private scheduleRenewal(): void {
    const { runtime, ttlMs } = this.key
    this.renewAfter(this.confirmed.sentMs + ttlMs * RENEW_SHARE - runtime.nowMs())
  }

  private renewAfter(delayMs: number): void {
    if (!this.hasEnded) this.renewal = this.key.runtime.after(delayMs, () => void this.renew())
  }

  private async renew(): Promise<void> {
    const { key, holder } = this
    this.checkExpiry()
    if (this.hasEnded) return
    const sentMs = key.runtime.nowMs()
    const timeoutMs = Math.min(key.ttlMs * RENEW_SHARE, key.runtime.timeoutMs)
    try {
      const { succeeded, timestamp } = await key.renew(holder, timeoutMs)
      if (!succeeded) {
        this.end('is lost: it has expired or was deleted')
        return
      }
      this.confirmed = { sentMs, timestamp }
      this.failure = undefined
      this.scheduleRenewal()
    } catch (error) {
      this.failure = error
      this.renewAfter(key.ttlMs * RETRY_SHARE)
    }
  }

  private end(what: string): void {
    if (this.hasEnded) return
    this.hasEnded = true
    this.renewal?.cancel()
    this.expiry?.cancel()
    this.unsubscribe()
    this.abort(what)
  }

  private abort(what: string): void {
    this.controller.abort(new LeaseLost(`the lock "${this.key.name}" ${what}`))
  }
}
