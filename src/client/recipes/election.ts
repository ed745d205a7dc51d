/** Leader election: a lock whose holder publishes a value; see docs/guide/locks.md. */
import type { Client } from '../api/client.ts'
import { interruptible, type Interruption } from '../api/reads/interruptible.ts'
import { dataOf, documentText, type JsonData } from '../wire/documents.ts'
import type { KeyInput } from '../wire/keys.ts'
import { acquire } from './acquire.ts'
import { checkFunction, checkOptions, SIGNAL_KEYS, type SignalOptions } from './arguments.ts'
import { stayCandidate } from './candidacy.ts'
import type { HeldLock } from './held-lock.ts'
import { holderOf, type Holder, type LockKey } from './lock-key.ts'
import { lockKeyOf, type LockOptions } from './lock.ts'

/**
 * Elects one leader among the clients that campaign, and tells others which it is. `Value` is what
 * a leader publishes, such as its address: any JSON value.
 */
export class Election<Value = JsonData> {
  private readonly key: LockKey

  /** Sends no request. `name` is the key that stores the leader. */
  constructor(kv: Client, name: KeyInput, options: LockOptions = {}) {
    this.key = lockKeyOf(kv, name, options)
  }

  /**
   * Waits until this client is the leader, like `Lock.acquire`, and publishes `value`. It leads
   * until the signal of the result is aborted, and resigns with `release`.
   */
  async campaign(value: Value, options: SignalOptions = {}): Promise<HeldLock> {
    checkOptions(SIGNAL_KEYS, options)
    return (await acquire(this.key, copyOf(value), Infinity, options.signal))!
  }

  /**
   * Stays a candidate until the signal is aborted, and calls `lead` each time this client is
   * elected. A term lasts until the signal of `leadership` is aborted, even if `lead` returns
   * earlier. The next campaign starts once `lead` has settled. An abort ends the term, waits for
   * `lead`, resigns and resolves. If `lead` throws during its term, the client resigns and the call
   * rejects, unless the cause passes, like an outage or the loss of this leadership.
   */
  async run(
    value: Value,
    lead: (leadership: HeldLock) => unknown,
    options: SignalOptions = {},
  ): Promise<void> {
    checkFunction('the second argument of run', lead)
    checkOptions(SIGNAL_KEYS, options)
    await stayCandidate(this.key, copyOf(value), lead, options.signal)
  }

  /** Returns the value of the current leader, or `undefined` if there is none. */
  async leader(options: SignalOptions = {}): Promise<Value | undefined> {
    checkOptions(SIGNAL_KEYS, options)
    const seen = await this.key.read(options.signal)
    this.key.checkIsLock(seen)
    return (seen.value as Holder | undefined)?.value as Value | undefined
  }

  /**
   * Yields what `leader` returns: at once, and then whenever the leader has changed, resigned or
   * expired. It can skip a state that has already passed. It continues through outages, and ends
   * like a watch.
   */
  observe(options: SignalOptions = {}): AsyncGenerator<Value | undefined, void, undefined> {
    checkOptions(SIGNAL_KEYS, options)
    return interruptible((interruption) => this.leaders(interruption, options.signal))
  }

  private async *leaders(
    interruption: Interruption,
    callerSignal: AbortSignal | undefined,
  ): AsyncGenerator<Value | undefined, void, undefined> {
    const { runtime } = this.key
    const { signal } = interruption
    try {
      interruption.follow(callerSignal)
      for (let last: string | undefined = ''; ;) {
        // A failed wait starts over with a read, because the keyspace may have been replaced.
        const seen = await runtime.retrying(Infinity, signal, () => this.readOther(last, signal))
        yield (seen as Holder | undefined)?.value as Value | undefined
        last = holderOf(seen)
      }
    } catch (error) {
      if (!interruption.isClosedByConsumer(error)) throw error
    } finally {
      interruption.end()
    }
  }

  /** Waits until the key has another holder than `last`, and returns its value. */
  private async readOther(last: string | undefined, signal: AbortSignal): Promise<unknown> {
    const { key } = this
    for (;;) {
      const seenAt = key.runtime.clusterTime()
      const seen = await key.read(signal)
      key.checkIsLock(seen)
      if (holderOf(seen.value) !== last) return seen.value
      await key.waitForChange(seen, seenAt, Infinity, signal)
    }
  }
}

function copyOf(value: unknown): JsonData {
  return dataOf(documentText(value, () => 'the value of a candidate'))
}
