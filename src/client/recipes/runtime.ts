/**
 * The defaults of a client, and its clocks, timers and randomness, which the simulator controls.
 * Only renewals.ts takes anything else from its internals. Every request uses a public method.
 */
import { createHash } from 'node:crypto'
import { backoffMs } from '../../base/backoff.ts'
import { maxSkewMicros } from '../../base/clock-skew.ts'
import type { Timer } from '../../base/clock.ts'
import { invalid, RingKvError, type ErrorCode } from '../../base/errors.ts'
import type { Random } from '../../base/random.ts'
import { onAbort, reasonOf } from '../api/abort.ts'
import type { ClientCore } from '../api/client-core.ts'
import type { Client } from '../api/client.ts'
import { shownKeyspace } from '../wire/keys.ts'
import { optional } from './arguments.ts'

/** The longest delay of a Node.js timer, in milliseconds. */
const DELAY_MS_MAX = 2 ** 31 - 1
const RETRY_BASE_MS = 50
const RETRY_MAX_MS = 2_000
/** Applies until a node has reported the cluster's own bound. */
const SKEW_MICROS_DEFAULT = maxSkewMicros({ clockMaxAheadMicros: 500_000 })

/** Errors that a single call does not retry, but whose cause passes without the program's help. */
const PASSING: readonly ErrorCode[] = [
  'DISK_FULL',
  'QUOTA_EXCEEDED',
  'CLOCK_AHEAD',
  'SNAPSHOT_TOO_OLD',
  'OUTCOME_EXPIRED',
  'INTERNAL',
]
/** How long a keyspace may be missing while it is replaced, in milliseconds. */
const MISSING_MS_MAX = 60_000
const WARN_EVERY_MS = 60_000

export interface Scope {
  readonly keyspace: string
}

export class Runtime {
  readonly random: Random
  private readonly core: ClientCore
  private hasSeenKeyspace = false
  private missingSinceMs: number | undefined
  private warnedMs = -Infinity

  constructor(kv: Client) {
    const core = (kv as Partial<Client> | null | undefined)?.core
    if (core === undefined) {
      const message = 'the first argument must be the client that RingKv.connect resolves to'
      throw invalid(message)
    }
    this.core = core
    this.random = core.dispatcher.random
  }

  /** Monotonic time in milliseconds. */
  nowMs(): number {
    return this.core.dispatcher.nowMs()
  }

  /** The client's estimate of cluster time, in microseconds. It also counts a suspend. */
  clusterTime(): number {
    return this.core.dispatcher.clusterClock.now()
  }

  /** How far the timestamps of two nodes can differ, in microseconds. */
  get maxSkewMicros(): number {
    return this.core.dispatcher.routes.maxSkewMicros || SKEW_MICROS_DEFAULT
  }

  /** The default timeout of a call, in milliseconds. */
  get timeoutMs(): number {
    return this.core.defaults.timeoutMs
  }

  /** The same object for all locks and queues of a client. */
  get connection(): object {
    return this.core.dispatcher
  }

  get isClosed(): boolean {
    return this.core.dispatcher.isClosed
  }

  /**
   * The `keyspace` option of every request of a lock or queue. It names the client's default too,
   * because a transaction or condition may be used with a client that has another one.
   */
  scopeOf(keyspace: string | undefined): Scope {
    return { keyspace: shownKeyspace(this.core.keyspaceOf(optional('keyspace', keyspace))) }
  }

  /** Returns 32 hexadecimal digits that no client produces again: the hash of an operation id. */
  uniqueId(): string {
    const { ids } = this.core.dispatcher
    const id = ids.mint(0)
    ids.acknowledge(id)
    const { client, sequence } = ids.operationId(id)
    return createHash('sha256').update(`${client}/${sequence}`).digest('hex').slice(0, 32)
  }

  /** A delay of more than 24 days ends early. */
  after(delayMs: number, run: () => void): Timer {
    return this.core.dispatcher.scheduler.after(Math.min(delayMs, DELAY_MS_MAX), run)
  }

  /** Calls back when the client is closed. Returns the function that unsubscribes. */
  onClose(run: () => void): () => void {
    return this.core.dispatcher.onClose(run)
  }

  /** Rejects early with the signal's reason, or when the client is closed. */
  pause(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    return this.core.pause(Math.min(delayMs, DELAY_MS_MAX), signal)
  }

  /** Records a response from the keyspace. Until the first, an unknown name is a mistake. */
  sawKeyspace(): void {
    this.hasSeenKeyspace = true
    this.missingSinceMs = undefined
  }

  /** Whether the call that failed with `error` may succeed later. */
  isTransient(error: unknown): error is RingKvError {
    if (!(error instanceof RingKvError) || this.isClosed) return false
    if (error.code !== 'KEYSPACE_UNKNOWN')
      return error.retry !== 'no' || PASSING.includes(error.code)
    this.missingSinceMs ??= this.nowMs()
    return this.hasSeenKeyspace && this.nowMs() - this.missingSinceMs < MISSING_MS_MAX
  }

  /** Repeats `step` after transient errors. After `endMs`, it throws them. */
  async retrying<Result>(
    endMs: number,
    signal: AbortSignal | undefined,
    step: () => Promise<Result>,
  ): Promise<Result> {
    let failingSinceMs: number | undefined
    for (let failures = 1; ; failures++) {
      throwIfAborted(signal)
      try {
        return await step()
      } catch (error) {
        throwIfAborted(signal)
        if (!this.isTransient(error) || this.nowMs() >= endMs) throw error
        failingSinceMs ??= this.nowMs()
        if (this.nowMs() - failingSinceMs >= this.timeoutMs) this.warnOfWait(error)
      }
      await this.backOff(failures, endMs, signal)
    }
  }

  /** Pauses after this many failures in a row, at most until `endMs`. */
  backOff(failures: number, endMs: number, signal: AbortSignal | undefined): Promise<void> {
    const delayMs = backoffMs(failures, RETRY_BASE_MS, RETRY_MAX_MS, this.random)
    return this.pause(Math.min(delayMs, endMs - this.nowMs()), signal)
  }

  /**
   * Settles like `promise`, but resolves to undefined at `endMs`, and rejects when the signal is
   * aborted. The work behind the promise goes on.
   */
  race<Result>(
    promise: Promise<Result>,
    endMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Result | undefined> {
    let timer: Timer | undefined
    let unsubscribe: (() => void) | undefined
    return new Promise<Result | undefined>((resolve, reject) => {
      promise.then(resolve, reject)
      throwIfAborted(signal)
      if (endMs < Infinity) timer = this.after(endMs - this.nowMs(), () => resolve(undefined))
      unsubscribe = signal && onAbort(signal, () => reject(reasonOf(signal)))
    }).finally(() => {
      timer?.cancel()
      unsubscribe?.()
    })
  }

  /** An outage shows elsewhere, but a full disk or keyspace may stop only this client. */
  private warnOfWait({ retry, message }: RingKvError): void {
    if (retry !== 'no' || this.nowMs() - this.warnedMs < WARN_EVERY_MS) return
    this.warnedMs = this.nowMs()
    process.emitWarning(`RingKV: still waiting, because ${message}`, { code: 'RINGKV_WAITING' })
  }
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw reasonOf(signal)
}

/** For a best-effort call, whose failure something else repairs. */
export function ignore(): undefined {
  return undefined
}
