/**
 * Pools of memory. Their three kinds differ in what happens when they are full: a new reservation
 * is refused, it waits, or a holder is evicted. All sizes are estimates, in bytes.
 */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import { WaitQueue, type WaitQueueOptions } from '../../../flow/wait-queue.ts'
import type { Waiter } from '../../../flow/waiter.ts'

/** Memory that several pools borrow from, beyond their own. */
export interface Common {
  readonly bytes: number
  readonly pools: BasePool[]
}

export type Size = ConstructorParameters<typeof BasePool>

export abstract class BasePool {
  readonly bytesMax: number
  protected used = 0
  private readonly own: number
  private readonly common: Common
  private share = 1

  /** @param own the part of `bytesMax` that is always available */
  constructor(bytesMax: number, own = bytesMax, common: Common = { bytes: 0, pools: [] }) {
    this.bytesMax = bytesMax
    this.own = own
    this.common = common
    common.pools.push(this)
  }

  get usedBytes(): number {
    return this.used
  }

  /** What the pool may hold now: its own bytes, and the common ones that no other has borrowed. */
  get limit(): number {
    return this.limitAt(this.share)
  }

  protected limitAt(share: number): number {
    const { own, common } = this
    let free = common.bytes * share
    for (const pool of common.pools)
      if (pool !== this) free -= Math.max(0, pool.used - pool.own * share)
    return Math.min(this.bytesMax * share, own * share + Math.max(0, free))
  }

  /** Scales the limit by `share` until the next call. */
  limitTo(share: number): void {
    this.share = share
  }

  /** Whether the pool can hold this many bytes more. */
  fits(bytes: number): boolean {
    const total = this.used + bytes
    return total <= this.own * this.share || total <= this.limit
  }
}

/** Refuses what does not fit. */
export class Pool extends BasePool {
  /** An empty pool accepts any size, or a request larger than the pool could never succeed. */
  take(bytes: number): boolean {
    if (this.used > 0 && !this.fits(bytes)) return false
    this.used += bytes
    return true
  }

  /** Counts bytes that are in use already, whether or not they fit. */
  force(bytes: number): void {
    this.used += bytes
  }

  release(bytes: number): void {
    this.used -= bytes
  }
}

/** Always has its maximum. What it holds beyond its own bytes, the others cannot borrow. */
export class FixedPool extends Pool {
  override get limit(): number {
    return this.bytesMax
  }
}

/** Makes work wait, in order of arrival, until earlier work has released its memory. */
export class WaitingPool extends BasePool {
  private readonly held = new HighChurnMap<object, { bytes: number; untilMs: number }>()
  private readonly waiting: WaitQueue
  /** The waiter of each long poll that has had to wait. */
  private readonly polls = new WeakMap<object, Waiter>()

  constructor(options: WaitQueueOptions, ...size: Size) {
    super(...size)
    this.waiting = new WaitQueue(options, () => this.isHalfFree)
  }

  get holders(): number {
    return this.held.size
  }

  /** Whether new work may start now. */
  get hasRoom(): boolean {
    return this.isHalfFree && !this.waiting.isClaimed()
  }

  /** For work that has found no room. When it starts, it must hold its bytes at once. */
  wait(waiter: Waiter): void {
    this.waiting.add(waiter)
  }

  /**
   * Whether a long poll may start now. If not, `resume` is called when it is its turn. It must do
   * the same in each call for one holder.
   */
  admits(holder: object, resume: () => void): boolean {
    if (this.hasRoom) return true
    if (!this.polls.has(holder)) this.polls.set(holder, { done: resume })
    this.waiting.add(this.polls.get(holder)!)
    return false
  }

  /** Sets the holder's bytes. They count until they are released, or until a tick at `untilMs`. */
  hold(holder: object, estimate: number, untilMs = Infinity): void {
    // Sums of fractions would not return to 0.
    const bytes = Math.ceil(estimate)
    this.used += bytes - (this.held.get(holder)?.bytes ?? 0)
    if (bytes === 0) this.held.delete(holder)
    else this.held.set(holder, { bytes, untilMs })
    this.waiting.wake()
  }

  release(holder: object): void {
    if (this.held.has(holder)) this.hold(holder, 0)
  }

  /** Removes a holder that has ended: its bytes, and its position in the queue. */
  forget(holder: object): void {
    const waiter = this.polls.get(holder)
    if (waiter !== undefined) this.waiting.delete(waiter)
    this.release(holder)
  }

  tick(nowMs: number): void {
    for (const [holder, { untilMs }] of [...this.held]) if (untilMs <= nowMs) this.release(holder)
  }

  /** Work starts while half of the pool is free. The rest is for what exceeds its estimate. */
  private get isHalfFree(): boolean {
    return this.fits(this.used)
  }
}

export interface Evictable {
  /** Drops the holder's bytes, and ends the work that needs them. */
  evict(): void
  /** Changes while its bytes move, if that does not change what it holds. */
  readonly progress?: number
}

interface Holding {
  readonly bytes: number
  /** The pool's `flow` at the last change. */
  readonly since: number
  /** The checks since the last change, and since the last progress. */
  checks: number
  idleChecks: number
  progress?: number | undefined
}

/** Progress may be that of a whole connection, so it excuses a holder for only this many checks. */
const CHECKS_MAX = 30

/**
 * For bytes that cannot be reserved in advance, because a client decides when they arrive or leave.
 * The victim has the greatest product of its bytes and the time since they last changed, so clients
 * that stall or hoard do not displace those that make progress. A lowered limit applies only to
 * stalled holders.
 */
export class EvictingPool<Holder extends Evictable = Evictable> extends BasePool {
  private readonly held = new HighChurnMap<Holder, Holding>()
  /** The pool's measure of time: the sum of all changes, in bytes. */
  private flow = 0

  /**
   * Sets the holder's bytes. May evict this holder or another.
   * @param moved bytes that it has transferred, if that does not change what it holds
   */
  hold(holder: Holder, bytes: number, moved = 0): void {
    this.set(holder, bytes, moved)
    while (this.held.has(holder) && this.isFull) {
      let [victim, highest] = [holder, 0]
      for (const [each, { bytes: held, since }] of this.held) {
        // A short pause counts for little, so among active holders the largest is evicted.
        const cost = this.evictableOf(each, held) * (this.flow - since + this.bytesMax / 2)
        if (cost > highest) [victim, highest] = [each, cost]
      }
      this.set(victim, 0, 0)
      victim.evict()
    }
  }

  /** While the pool is short, evicts holders that have made no progress in this many calls. */
  evictStalled(checks: number): void {
    for (const [holder, holding] of [...this.held]) {
      if (!this.held.has(holder)) continue
      const { progress } = holder
      holding.idleChecks = progress === holding.progress ? holding.idleChecks + 1 : 0
      holding.progress = progress
      const isStalled = ++holding.checks > CHECKS_MAX || holding.idleChecks >= checks
      if (!isStalled || !this.isShort()) continue
      this.set(holder, 0, 0)
      holder.evict()
      this.evictedStalled()
    }
  }

  /** Lets a subclass hand out the room, before the pool decides whether it is still short. */
  protected evictedStalled(): void {}

  private get isFull(): boolean {
    if (this.fits(0)) return false
    return this.evictableBytes > (this.held.size > 1 ? this.limitAt(1) : this.bytesMax)
  }

  protected get evictableBytes(): number {
    return this.used
  }

  /** The part of a holder's bytes that counts in the choice of a victim. */
  protected evictableOf(_holder: Holder, bytes: number): number {
    return bytes
  }

  protected isShort(): boolean {
    return !this.fits(0)
  }

  protected changed(_holder: unknown, change: number): void {
    this.used += change
  }

  private set(holder: Holder, bytes: number, moved: number): void {
    const change = bytes - (this.held.get(holder)?.bytes ?? 0)
    if (change === 0 && moved === 0) return
    if (bytes === 0) this.held.delete(holder)
    else this.held.set(holder, { bytes, since: this.flow, checks: 0, idleChecks: 0 })
    this.flow += Math.max(Math.abs(change), moved)
    this.changed(holder, change)
  }
}
