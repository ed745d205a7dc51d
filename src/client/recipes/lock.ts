/** Distributed locks; see docs/guide/locks.md. */
import type { Client } from '../api/client.ts'
import { KnownKeys } from '../api/options/known-keys.ts'
import type { KeyInput } from '../wire/keys.ts'
import type { DurationInput } from '../wire/times.ts'
import { acquire } from './acquire.ts'
import {
  checkFunction,
  checkOptions,
  checkDuration,
  LEASE_MS_MAX,
  SIGNAL_KEYS,
  WAIT_KEYS,
  type SignalOptions,
  type WaitOptions,
} from './arguments.ts'
import type { HeldLock } from './held-lock.ts'
import { LockKey } from './lock-key.ts'

export const TTL_MS_MIN = 500
const TTL_MS_DEFAULT = 10_000

/** Options of a `Lock` or an `Election`. */
export interface LockOptions {
  /**
   * How long the lock lasts without a renewal, in milliseconds, from 500 to one day. Other clients
   * wait for a dead holder this long plus the maximum clock skew, 1.25 s by default.
   * Default: 10,000.
   */
  readonly ttlMs?: DurationInput | undefined
  /** The keyspace of the lock's key. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
}

const LOCK_KEYS = new KnownKeys<LockOptions>('the options of a lock', { ttlMs: 1, keyspace: 1 })

export function lockKeyOf(kv: Client, name: KeyInput, options: LockOptions): LockKey {
  checkOptions(LOCK_KEYS, options)
  const ttlMs = checkDuration('ttlMs', options.ttlMs ?? TTL_MS_DEFAULT, TTL_MS_MIN, LEASE_MS_MAX)
  return new LockKey(kv, name, ttlMs, options.keyspace)
}

/**
 * A distributed lock with automatic renewal and a fencing token. It is not reentrant, and waiters
 * are not served in order.
 */
export class Lock {
  private readonly key: LockKey

  /** Sends no request. `name` is the key that stores the lock. */
  constructor(kv: Client, name: KeyInput, options: LockOptions = {}) {
    this.key = lockKeyOf(kv, name, options)
  }

  /**
   * Waits until the lock is free, also through outages of the cluster, and acquires it. An abort
   * rejects with the signal's reason, and has no effect on a lock that was already returned.
   * @throws `TYPE_MISMATCH` if the key holds a value without a TTL.
   */
  async acquire(options: SignalOptions = {}): Promise<HeldLock> {
    checkOptions(SIGNAL_KEYS, options)
    return (await acquire(this.key, undefined, Infinity, options.signal))!
  }

  /** Like `acquire`, but returns `undefined` if the lock is still held after `waitMs`. */
  async tryAcquire(options: WaitOptions = {}): Promise<HeldLock | undefined> {
    checkOptions(WAIT_KEYS, options)
    const waitMs = checkDuration('waitMs', options.waitMs ?? 0, 0, Infinity)
    return acquire(this.key, undefined, waitMs, options.signal)
  }

  /**
   * Acquires the lock, runs `body`, and releases the lock. Settles like `body`, which learns of a
   * lost lock from the signal and the fences of its argument.
   */
  async run<Result>(
    body: (held: HeldLock) => Promise<Result> | Result,
    options: SignalOptions = {},
  ): Promise<Result> {
    checkFunction('the body of run', body)
    const held = await this.acquire(options)
    try {
      return await body(held)
    } finally {
      await held[Symbol.asyncDispose]()
    }
  }
}
