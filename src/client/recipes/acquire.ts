/**
 * Acquires a lock. Each attempt writes a value of its own, so a delayed attempt can never revive an
 * acquisition that has ended. An attempt whose response was lost or late may hold the key all the
 * same; the next one then replaces its value.
 */
import { RingKvError } from '../../base/errors.ts'
import type { JsonData } from '../wire/documents.ts'
import { isOutcomeUnknown } from '../wire/errors.ts'
import { optional } from './arguments.ts'
import { HeldLock } from './held-lock.ts'
import { holderOf, type Holder, type LockKey } from './lock-key.ts'
import { ignore } from './runtime.ts'

/** An attempt that took more than this share of the TTL leaves too little time to renew. */
const LATE_SHARE = 0.5

/** Returns undefined if another client still holds the lock after `waitMs`. */
export async function acquire(
  key: LockKey,
  value: JsonData | undefined,
  waitMs: number,
  signal: AbortSignal | undefined,
): Promise<HeldLock | undefined> {
  const acquisition = new Acquisition(key, value, key.runtime.nowMs() + waitMs, signal)
  try {
    return await acquisition.run()
  } finally {
    acquisition.cleanUp()
  }
}

class Acquisition {
  private readonly key: LockKey
  private readonly value: JsonData | undefined
  private readonly endMs: number
  private readonly signal: AbortSignal | undefined
  /** The attempts that may hold the key without a `HeldLock`, by id. */
  private readonly orphans = new Map<string | undefined, Holder>()
  /** The orphan that held the key at the last attempt. */
  private current: Holder | undefined

  constructor(
    key: LockKey,
    value: JsonData | undefined,
    endMs: number,
    signal: AbortSignal | undefined,
  ) {
    this.key = key
    this.value = value
    this.endMs = endMs
    this.signal = signal
  }

  async run(): Promise<HeldLock | undefined> {
    const { runtime, name } = this.key
    for (;;) {
      const outcome = await runtime.retrying(this.endMs, this.signal, () => this.attempt())
      if (outcome !== 'again') return outcome
      if (runtime.nowMs() < this.endMs + runtime.timeoutMs) continue
      const message = `the cluster responds too slowly to hold the lock "${name}": raise its TTL`
      throw new RingKvError('DEADLINE', message)
    }
  }

  /** Spares other clients the wait for an orphan's expiry. */
  cleanUp(): void {
    for (const orphan of this.orphans.values()) this.key.delete(orphan).catch(ignore)
  }

  private async attempt(): Promise<HeldLock | undefined | 'again'> {
    const { key, endMs, signal, orphans } = this
    const { runtime } = key
    const holder = { holder: runtime.uniqueId(), ...optional('value', this.value) }
    const sentMs = runtime.nowMs()
    const { succeeded, results, timestamp } = await key
      .replace(this.current, holder, optional('signal', signal))
      .catch((error: unknown) => {
        if (isOutcomeUnknown(error)) orphans.set(holder.holder, holder)
        throw error
      })
    if (succeeded) {
      orphans.clear()
      const isLate = runtime.nowMs() - sentMs > key.ttlMs * LATE_SHARE
      if (!isLate) return new HeldLock(key, holder, { sentMs, timestamp })
      orphans.set(holder.holder, holder)
      this.current = holder
      return 'again'
    }
    const seen = results?.[0]?.kind === 'read' ? results[0].entry : undefined
    this.current = orphans.get(holderOf(seen?.value))
    if (seen === undefined || this.current !== undefined) return 'again'
    key.checkIsLock(seen)
    if (runtime.nowMs() >= endMs) return undefined
    await key.waitForChange(seen, timestamp, endMs, signal)
    return 'again'
  }
}
