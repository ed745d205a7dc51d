/**
 * The values that a watch has delivered and that have yet to expire, in order of expiry and key.
 *
 * Only those before the _horizon_ are in memory. The others are those that a scan just before the
 * horizon finds. A watch has a horizon after it has resumed, or has run out of memory.
 */
import type { Key } from '../../base/ids.ts'
import { MinHeap } from '../../base/min-heap.ts'

/** Estimated memory of an expiry besides its key, in bytes. */
const EXPIRY_BYTES = 160
/** This many are kept whatever the memory, so that each scan is worth its cost. */
const KEPT_MIN = 1_000

export interface Expiry {
  readonly timestamp: number
  readonly key: Key
}

/** Sets the bytes that one part of a watch holds. Returns false if it should hold fewer. */
export type HoldMemory = (bytes: number) => boolean

export class PendingExpiries {
  private end: Expiry | undefined
  private readonly hold: HoldMemory
  private readonly byKey = new Map<Key, Expiry>()
  /** Also has expiries that were replaced, but never as its first. */
  private order = new MinHeap(byExpiry)
  private bytes = 0
  /** The greatest timestamp of any version. A scan before that would not find them all. */
  private newest = 0
  private keptMin = KEPT_MIN

  constructor(hold: HoldMemory, horizon: Expiry | undefined) {
    this.hold = hold
    this.end = horizon
  }

  get horizon(): Expiry | undefined {
    return this.end
  }

  /** No pending expiry is earlier; undefined = there is none. */
  get first(): Expiry | undefined {
    return this.order.first ?? this.end
  }

  of(key: Key): Expiry | undefined {
    return this.byKey.get(key)
  }

  /** Records the newest version of a key. An `expiry` of 0 means none. */
  set(key: Key, timestamp: number, expiry: number): void {
    this.newest = Math.max(this.newest, timestamp)
    this.delete(key)
    const entry = { timestamp: expiry, key }
    if (expiry === 0 || (this.end !== undefined && byExpiry(entry, this.end) >= 0)) return
    this.byKey.set(key, entry)
    this.order.add(entry)
    this.bytes += EXPIRY_BYTES + key.length
    if (!this.hold(this.bytes) && this.byKey.size > this.keptMin) this.dropLaterHalf()
  }

  delete(key: Key): void {
    if (!this.byKey.delete(key)) return
    this.hold((this.bytes -= EXPIRY_BYTES + key.length))
    if (this.order.size > 2 * this.byKey.size) this.reorder()
    const { order } = this
    while (order.first !== undefined && order.first !== this.byKey.get(order.first.key))
      order.removeFirst()
  }

  /**
   * The caller must then `set` the values that a scan just before the horizon finds.
   * @param keptUpTo a new horizon will be after this timestamp
   */
  removeHorizon(keptUpTo: number): void {
    this.newest = Math.max(this.newest, keptUpTo)
    this.end = undefined
    this.keptMin = KEPT_MIN
  }

  private dropLaterHalf(): void {
    const sorted = [...this.byKey.values()].sort(byExpiry)
    const keptUpTo = Math.max(sorted[sorted.length >> 1]!.timestamp, this.newest)
    for (const entry of sorted.toReversed()) {
      if (entry.timestamp <= keptUpTo) break
      this.delete(entry.key)
      this.end = entry
    }
    // If few could be dropped, sorting again at once would not drop more.
    this.keptMin = Math.max(KEPT_MIN, 1.5 * this.byKey.size)
  }

  private reorder(): void {
    this.order = new MinHeap(byExpiry, this.byKey.values())
  }
}

export function byExpiry(a: Expiry, b: Expiry): number {
  return a.timestamp - b.timestamp || Number(a.key > b.key) - Number(a.key < b.key)
}
