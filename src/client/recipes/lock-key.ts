/**
 * The key of a lock, and the requests for it. While the lock is held, the key has a TTL and a value
 * that is unique to the acquisition. Every request and every fence compares that value, which a
 * renewal leaves as it is.
 */
import { hasCode, RingKvError } from '../../base/errors.ts'
import { keyBytes, keyText } from '../../base/ids.ts'
import type { Client } from '../api/client.ts'
import type { Compare } from '../api/writes/operations.ts'
import type { OneShotResult } from '../api/transactions/transact-once.ts'
import type { Transaction } from '../api/transactions/transaction.ts'
import type { JsonData } from '../wire/documents.ts'
import type { Entry } from '../wire/entries.ts'
import { toKey, type KeyInput } from '../wire/keys.ts'
import { optional } from './arguments.ts'
import { clientForLease } from './renewals.ts'
import { Runtime, type Scope } from './runtime.ts'

/** The shortest wait for an expiry, in milliseconds, since the node's clock may be behind. */
const EXPIRY_WAIT_MS_MIN = 50
/** The share of the TTL for which a release may wait for a new session. */
const DIAL_SHARE = 1 / 6

/** The value of a held lock. */
export interface Holder {
  /** Unique to one attempt to acquire the lock. */
  readonly holder: string
  /** What the leader of an election publishes. */
  readonly value?: JsonData
}

export class LockKey {
  readonly runtime: Runtime
  /** The key as text, for messages. */
  readonly name: string
  readonly ttlMs: number
  private readonly kv: Client
  private readonly key: KeyInput
  private readonly keyspace: Scope

  constructor(kv: Client, key: KeyInput, ttlMs: number, keyspace: string | undefined) {
    this.runtime = new Runtime(kv)
    this.kv = kv
    const checked = toKey(key, 'the name of a lock')
    this.key = typeof key === 'string' ? key : keyBytes(checked)
    this.name = keyText(checked)
    this.ttlMs = ttlMs
    this.keyspace = this.runtime.scopeOf(keyspace)
  }

  /**
   * The TTL of the key. The node that judges the expiry may be ahead of the one that dated the
   * write, and the holder still gets its whole `ttlMs`.
   */
  get storedTtlMs(): number {
    return this.ttlMs + this.runtime.maxSkewMicros / 1000
  }

  isHeldBy(holder: Holder): Compare<object> {
    return { key: this.key, ...this.keyspace, is: '=', value: holder }
  }

  /**
   * Writes `next` if the key has the value `current`; undefined = no value. Otherwise the result
   * has the key's entry.
   */
  async replace(
    current: Holder | undefined,
    next: Holder,
    options: { readonly timeoutMs?: number; readonly signal?: AbortSignal },
    kv = this.kv,
  ): Promise<OneShotResult> {
    const target = { key: this.key, ...this.keyspace }
    const compare = [current === undefined ? { ...target, exists: false } : this.isHeldBy(current)]
    const then = [{ op: 'put', ...target, value: next, ttlMs: this.storedTtlMs }] as const
    const oneShot = { compare, then, else: [{ op: 'get', ...target }] as const }
    const result = await kv.transactOnce(oneShot, options)
    this.runtime.sawKeyspace()
    return result
  }

  /** Restarts the TTL if the key has the value `holder`. It waits for no other request. */
  async renew(holder: Holder, timeoutMs: number): Promise<OneShotResult> {
    const kv = await clientForLease(this.kv, this.runtime, timeoutMs / 2)
    return this.replace(holder, holder, { timeoutMs }, kv)
  }

  /** Deletes the key if it has the value `holder`. It waits for no other request. */
  async release(holder: Holder): Promise<void> {
    await this.delete(holder, await clientForLease(this.kv, this.runtime, this.ttlMs * DIAL_SHARE))
  }

  /** Like `release`, but by default it follows the client's earlier requests. */
  async delete(holder: Holder, kv = this.kv): Promise<void> {
    const then = [{ op: 'delete', key: this.key, ...this.keyspace }] as const
    await kv.transactOnce({ compare: [this.isHeldBy(holder)], then })
  }

  async read(signal: AbortSignal | undefined): Promise<Entry<unknown>> {
    const entry = await this.kv.read(this.key, { ...this.keyspace, ...optional('signal', signal) })
    this.runtime.sawKeyspace()
    return entry
  }

  async holderIn(tx: Transaction): Promise<string | undefined> {
    return holderOf((await tx.stepGet(this.key, this.keyspace))?.value)
  }

  /** @throws `TYPE_MISMATCH` if the key holds other data, for which a client would wait forever. */
  checkIsLock({ value, expiry }: Entry<unknown>): void {
    if (value === undefined || expiry !== 0) return
    const message = `the key "${this.name}" holds a value without a TTL, so it is not a lock`
    throw new RingKvError('TYPE_MISMATCH', message)
  }

  /**
   * Waits until the lock may have another holder than in `seen`, or until `endMs`. A watch reports
   * releases and renewals, and a timer the expiry.
   * @param seenAt the cluster time at which `seen` was read
   */
  async waitForChange(
    seen: Entry<unknown>,
    seenAt: number,
    endMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { runtime } = this
    const seenMs = runtime.nowMs()
    // The version itself may be older than the retention.
    const from = Math.max(seen.timestamp, seenAt - 2 * runtime.maxSkewMicros)
    const events = this.kv.watch({ key: this.key, ...this.keyspace, from })
    try {
      for (let { expiry } = seen; ;) {
        const leftMs = expiry === 0 ? Infinity : (expiry - seenAt) / 1000
        const expiryMs = seenMs + Math.max(leftMs, EXPIRY_WAIT_MS_MIN)
        const next = await runtime.race(events.next(), Math.min(expiryMs, endMs), signal)
        const event = next?.value
        if (event?.type !== 'put' || holderOf(event.value) !== holderOf(seen.value)) return
        if (event.expiry === 0) return
        expiry = Math.max(expiry, event.expiry)
      }
    } catch (error) {
      if (!hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
      await runtime.pause(EXPIRY_WAIT_MS_MIN, signal)
    } finally {
      await events.return()
    }
  }
}

/** The id in the value of a lock; undefined for any other value. */
export function holderOf(value: unknown): string | undefined {
  const holder = (value as Partial<Holder> | undefined)?.holder
  return typeof holder === 'string' ? holder : undefined
}
