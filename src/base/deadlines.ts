/**
 * A bucketed timer queue that tracks the deadlines of many short-lived items with one timer.
 * Deadlines are rounded up to 4 ms buckets, and the timer is set for the earliest non-empty bucket.
 * An item that completes before its deadline is removed. A deadline fires up to one bucket late,
 * which the safety margin of response deadlines allows for. No timer runs while the queue is empty.
 */
import { partitionPoint } from './binary-search.ts'
import type { Clock, Scheduler, Timer } from './clock.ts'

const BUCKET_MS = 4
/**
 * Longest timer delay, in milliseconds; timers overflow at 2^31. A timer that fires early is set
 * again.
 */
const TIMER_MS_MAX = 2 ** 30

export interface Expiring {
  /** Monotonic time in milliseconds. Must not change while the item is queued. */
  readonly deadlineMs: number
  expired(): void
}

export class Deadlines<Item extends Expiring> {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Scheduler
  private readonly buckets = new Map<number, Set<Item>>()
  /** Bucket numbers in ascending order. */
  private readonly order: number[] = []
  /** Set while any item is queued. Removing the last item does not cancel it. */
  private timer: Timer | undefined
  /** The bucket that the timer is set for. */
  private timerBucket = Infinity
  /** All buckets below this one have fired and accept no more items. */
  private nextBucket = 0
  private closed = false

  constructor(clock: Pick<Clock, 'monotonicMs'>, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  add(item: Item): void {
    const bucket = Math.max(this.bucketOf(item.deadlineMs), this.nextBucket)
    let items = this.buckets.get(bucket)
    if (items === undefined) {
      this.buckets.set(bucket, (items = new Set()))
      this.insert(bucket)
    }
    items.add(item)
    if (bucket < this.timerBucket) this.setTimer(bucket)
  }

  remove(item: Item): void {
    const items = this.buckets.get(this.bucketOf(item.deadlineMs))
    if (items?.delete(item) !== true) this.buckets.get(this.nextBucket)?.delete(item)
  }

  /** Visits every queued item. The callback may add and remove items. */
  forEach(visit: (item: Item) => void): void {
    for (const items of [...this.buckets.values()]) {
      if (items.size > 0) for (const item of [...items]) visit(item)
    }
  }

  /** Closes the queue and expires every item immediately. */
  close(): void {
    const all = [...this.buckets.values()]
    this.drop()
    for (const items of all) for (const item of items) item.expired()
  }

  /** Closes the queue without expiring its items. */
  drop(): void {
    this.closed = true
    this.timer?.cancel()
    this.timer = undefined
    this.buckets.clear()
    this.order.length = 0
  }

  /** The first bucket that starts at or after the deadline. */
  private bucketOf(deadlineMs: number): number {
    return Math.ceil(deadlineMs / BUCKET_MS)
  }

  /** A binary search: a short timeout among long ones is thousands of buckets from the end. */
  private insert(bucket: number): void {
    const { order } = this
    // Most deadlines use the same timeout, and so belong at the end.
    const isLast = bucket > (order.at(-1) ?? 0)
    const index = isLast ? order.length : partitionPoint(order.length, (at) => order[at]! <= bucket)
    order.splice(index, 0, bucket)
  }

  private setTimer(bucket: number): void {
    if (this.closed) return
    this.timer?.cancel()
    this.timerBucket = bucket
    const inMs = bucket * BUCKET_MS - this.clock.monotonicMs()
    this.timer = this.scheduler.after(Math.min(Math.max(0, inMs), TIMER_MS_MAX), () => this.fire())
  }

  private fire(): void {
    this.timer = undefined
    this.timerBucket = Infinity
    const now = Math.floor(this.clock.monotonicMs() / BUCKET_MS)
    while (this.order.length > 0 && this.order[0]! <= now) {
      const bucket = this.order.shift()!
      // Advance first: an item that a callback adds must go into a later bucket.
      this.nextBucket = bucket + 1
      const items = this.buckets.get(bucket)!
      this.buckets.delete(bucket)
      for (const item of items) item.expired()
    }
    this.nextBucket = Math.max(this.nextBucket, now + 1)
    this.setTimerForEarliest()
  }

  /** Sets the timer for the earliest non-empty bucket, and drops the empty buckets before it. */
  private setTimerForEarliest(): void {
    const { order, buckets } = this
    let empty = 0
    while (empty < order.length && buckets.get(order[empty]!)!.size === 0) {
      buckets.delete(order[empty]!)
      empty++
    }
    order.splice(0, empty)
    if (order.length > 0 && order[0]! < this.timerBucket) this.setTimer(order[0]!)
  }
}
