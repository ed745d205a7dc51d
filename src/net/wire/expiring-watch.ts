/**
 * Adds the expiries of values to the changes of a watch. An expiry writes no version, so no shard
 * reports it. The watch remembers when each value expires, and reports a deletion once the resolved
 * timestamp has reached that time: no write can then have renewed the value.
 *
 * A token names the first expiry that is still pending, and its ranges stay below it. So each value
 * that the consumer has is either found by a scan just before that expiry, or delivered again. A
 * resumed watch makes that scan when the expiry is due, and none if nothing was pending.
 */
import { keyBytes, keyOfBytes } from '../../base/ids.ts'
import { byExpiry, type Expiry, type PendingExpiries } from './pending-expiries.ts'
import type { ResumableWatch, SizedChange } from './resumable-watch.ts'
import type { Polled } from './synced-watch.ts'
import { splitToken, TOKEN_RANGES_MAX, tokenUpTo, withKeyPositions } from './watch-token.ts'

/** Maximum events of a batch. Any number of values may expire together. */
const BATCH_EVENTS = 1024

export interface ExpiringChange extends SizedChange {
  /** 0 = never. */
  readonly expiry: number
}

export interface ExpiryCalls<Change> {
  /** The watched keys that have a value at this timestamp, in pages. */
  rowsAt(timestamp: number): AsyncIterable<readonly Change[]>
  /** The deletion that reports an expiry. */
  readonly expired: (key: Uint8Array, timestamp: number) => Change
}

export class ExpiringWatch<Change extends ExpiringChange, Batch extends Polled<Change>> {
  private readonly changes: ResumableWatch<Batch>
  private readonly pending: PendingExpiries
  private readonly calls: ExpiryCalls<Change>
  private readonly batches: AsyncGenerator<Batch, never>
  /** The token of the changes so far, without an expiry. */
  private position: Uint8Array
  /** The events of the current batch, in order. */
  private tokens = new Map<Change, Uint8Array>()

  /** @param from the token from which `changes` starts */
  constructor(
    changes: ResumableWatch<Batch>,
    from: Uint8Array,
    pending: PendingExpiries,
    calls: ExpiryCalls<Change>,
  ) {
    this.changes = changes
    this.position = from
    this.pending = pending
    this.calls = calls
    this.batches = this.merge()
  }

  async next(): Promise<Batch> {
    this.tokens = new Map()
    return (await this.batches.next()).value
  }

  /** For an event of the current batch. */
  tokenAfter(event: Change): Uint8Array {
    return this.tokens.get(event)!
  }

  private async *merge(): AsyncGenerator<Batch, never> {
    for (let resolved = 0; ;) {
      const batch = await this.changes.next()
      for (let index = 0; ;) {
        const change = batch.changes[index]
        const { first, horizon } = this.pending
        if (this.tokens.size >= BATCH_EVENTS) {
          yield { ...this.finish(batch), resolved }
        } else if (first !== horizon && isDue(first!, batch.resolved, change)) this.expire(first!)
        else if (horizon && horizon.timestamp <= (change?.timestamp ?? batch.resolved))
          await this.scan(horizon, horizon.timestamp <= batch.resolved ? 0 : change!.timestamp)
        else if (change === undefined) break
        else this.deliver(change, ++index === batch.changes.length ? batch.token : undefined)
      }
      this.position = batch.token
      resolved = batch.resolved
      yield this.finish(batch)
    }
  }

  private deliver(change: Change, token = this.changes.tokenAfter(change)): void {
    const { timestamp, expiry } = change
    const key = keyOfBytes(change.keyBytes)
    // The versions of a key are in order, so nothing has renewed the previous one.
    const previous = this.pending.of(key)
    if (previous !== undefined && previous.timestamp < timestamp) this.expire(previous)
    const isExpired = expiry !== 0 && expiry <= timestamp
    this.pending.set(key, timestamp, isExpired ? 0 : expiry)
    this.position = token
    this.tokens.set(isExpired ? this.calls.expired(change.keyBytes, timestamp) : change, this.token)
  }

  private expire({ key, timestamp }: Expiry): void {
    this.pending.delete(key)
    this.tokens.set(this.calls.expired(keyBytes(key), timestamp), this.token)
  }

  /** @param needed the expiries up to this timestamp cannot be reported yet, so they must stay */
  private async scan(horizon: Expiry, needed: number): Promise<void> {
    const { pending } = this
    pending.removeHorizon(needed)
    for await (const rows of this.calls.rowsAt(horizon.timestamp - 1)) {
      for (const { keyBytes: bytes, timestamp, expiry } of rows) {
        const key = keyOfBytes(bytes)
        const isPending = byExpiry({ timestamp: expiry, key }, horizon) >= 0
        if (isPending && pending.of(key) === undefined) pending.set(key, timestamp, expiry)
      }
    }
  }

  private get token(): Uint8Array {
    const { first } = this.pending
    return first === undefined ? this.position.slice() : withExpiry(this.position, first)
  }

  private finish(batch: Batch): Batch {
    return { ...batch, changes: [...this.tokens.keys()], token: this.token }
  }
}

/** Changes are in timestamp order, so an earlier one that renews the value has been delivered. */
function isDue({ timestamp }: Expiry, resolved: number, next: SizedChange | undefined): boolean {
  return timestamp <= resolved && timestamp < (next?.timestamp ?? Infinity)
}

/** Makes `expiry` the token's first pending one, unless it has an earlier one. */
export function withExpiry(bytes: Uint8Array, expiry: Expiry): Uint8Array {
  const earlier = splitExpiry(bytes).expiry
  if (earlier !== undefined && byExpiry(earlier, expiry) <= 0) return bytes
  const { timestamp, key } = expiry
  const { token, positions } = splitToken(bytes)
  const kept = positions.filter((position) => position.end > 0 && position.timestamp < timestamp)
  // As a key position in an empty range, it has no effect on a watch that reports no expiries.
  const named = { start: 0, end: 0, timestamp, key: keyBytes(key) }
  return withKeyPositions(
    tokenUpTo(token, timestamp - 1),
    [...kept, named].slice(-TOKEN_RANGES_MAX),
  )
}

export function splitExpiry(bytes: Uint8Array): { token: Uint8Array; expiry: Expiry | undefined } {
  const { token, positions } = splitToken(bytes)
  const last = positions.at(-1)
  if (last?.end !== 0) return { token: bytes, expiry: undefined }
  const key = keyOfBytes(last.key)
  return {
    token: withKeyPositions(token, positions.slice(0, -1)),
    expiry: { timestamp: last.timestamp, key },
  }
}
