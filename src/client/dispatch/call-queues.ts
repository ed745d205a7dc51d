/**
 * Client-side backpressure and load shedding. New calls that do not fit into their node's request
 * window (`request-window.ts`) wait in one FIFO queue per node, and each response releases the next
 * call. Queueing here costs the node nothing, and a call that fails here certainly had no effect.
 *
 * As in CoDel, a burst of any size is absorbed but a standing queue is not: it is limited to the
 * number of requests outstanding at the node, and further calls are rejected immediately.
 */
import type { Call } from './call.ts'
import type { SessionSlot } from './session-pool.ts'

/** Maximum fraction of its timeout that a call may spend queued. The node needs the rest. */
const QUEUE_TIME_SHARE = 0.75
/**
 * For a new call, a queue counts as standing if its head has waited this fraction of the new call's
 * timeout while the node was responding. A queue caused by a pause on either side may drain
 * quickly.
 */
const STANDING_QUEUE_SHARE = 0.1
/**
 * For this many milliseconds after a rejection, a new queue counts as standing immediately.
 * Otherwise each new queue would first admit a flood of calls that reach the node with little time
 * left.
 */
const OVERLOAD_LASTS_MS = 1000

/** Receives the calls that leave a queue. */
export interface QueueSink {
  /** Returns whether the session accepted the call. */
  send(call: Call, slot: SessionSlot, remainingMs: number): boolean
  /** Fails the call, because the node would respond too late. */
  reject(call: Call, slot: SessionSlot): void
}

interface QueueEntry {
  readonly call: Call
  readonly sinceMs: number
  /** The slot's `responsiveMs` when the call was queued. */
  readonly sinceResponsiveMs: number
  next: QueueEntry | undefined
}

interface Queue {
  first: QueueEntry
  last: QueueEntry
  length: number
  /** Contention has narrowed the window since the queue formed. */
  wasContended?: boolean
}

export class CallQueues {
  private readonly sink: QueueSink
  /** Contains only non-empty queues. */
  private readonly queues = new Map<SessionSlot, Queue>()
  /** Per node: how long the queue had been standing at the last rejection. */
  private readonly overloads = new WeakMap<SessionSlot, { standingMs: number; untilMs: number }>()

  constructor(sink: QueueSink) {
    this.sink = sink
  }

  get isEmpty(): boolean {
    return this.queues.size === 0
  }

  has(slot: SessionSlot): boolean {
    return this.queues.has(slot)
  }

  /** The nodes that have queued calls. */
  slots(): SessionSlot[] {
    return [...this.queues.keys()]
  }

  /** Sends, queues or rejects the call. */
  admit(call: Call, slot: SessionSlot, nowMs: number): void {
    const remainingMs = call.deadlineMs - nowMs
    const queue = this.isEmpty ? undefined : this.queues.get(slot)
    if (queue === undefined && slot.window.hasCapacity(slot.outstanding, remainingMs)) {
      this.sink.send(call, slot, remainingMs)
    } else if (queue !== undefined && this.isFull(queue, slot, remainingMs, nowMs)) {
      this.sink.reject(call, slot)
    } else this.enqueue(call, slot, nowMs)
  }

  /** Dequeues calls for this node while the window has capacity or they have waited too long. */
  advance(slot: SessionSlot, nowMs: number): void {
    for (let queue = this.queues.get(slot); queue !== undefined; queue = this.queues.get(slot)) {
      const { call, sinceMs } = queue.first
      const remainingMs = call.deadlineMs - nowMs
      const isLate = nowMs >= lateMsOf(call, sinceMs)
      const isDue = call.finished || isLate
      if (!isDue && !slot.window.hasCapacity(slot.outstanding, remainingMs)) return
      this.dropFirst(slot, queue)
      if (call.finished) continue
      if (isLate) this.sink.reject(call, slot)
      else if (!this.sink.send(call, slot, remainingMs)) return
    }
  }

  /** Removes and returns all queued calls of this node, oldest first. */
  takeAll(slot: SessionSlot): Call[] {
    const calls: Call[] = []
    for (let entry = this.queues.get(slot)?.first; entry !== undefined; entry = entry.next) {
      entry.call.isQueued = false
      calls.push(entry.call)
    }
    this.queues.delete(slot)
    return calls
  }

  private isFull(queue: Queue, slot: SessionSlot, remainingMs: number, nowMs: number): boolean {
    const { window, outstanding } = slot
    queue.wasContended ||= window.isContended
    if (queue.length < outstanding) return false
    // Contention moves calls from the node's queue to this one, which is no reason to reject more.
    const half = (queue.length + outstanding) / 2
    if (queue.wasContended && window.isInTime(half, remainingMs)) return false
    const last = this.overloads.get(slot)
    const beforeMs = last !== undefined && nowMs < last.untilMs ? last.standingMs : 0
    const standingMs = Math.max(beforeMs, slot.responsiveMs - queue.first.sinceResponsiveMs)
    if (standingMs < remainingMs * STANDING_QUEUE_SHARE) return false
    this.overloads.set(slot, { standingMs, untilMs: nowMs + OVERLOAD_LASTS_MS })
    return true
  }

  private enqueue(call: Call, slot: SessionSlot, nowMs: number): void {
    call.isQueued = true
    const entry = { call, sinceMs: nowMs, sinceResponsiveMs: slot.responsiveMs, next: undefined }
    const queue = this.queues.get(slot)
    if (queue === undefined) this.queues.set(slot, { first: entry, last: entry, length: 1 })
    else {
      queue.last.next = entry
      queue.last = entry
      queue.length++
    }
  }

  private dropFirst(slot: SessionSlot, queue: Queue): void {
    const { first } = queue
    first.call.isQueued = false
    queue.length--
    if (first.next === undefined) this.queues.delete(slot)
    else queue.first = first.next
    // Otherwise an entry in V8's old generation would keep all later entries alive during minor
    // GCs.
    first.next = undefined
  }
}

/** The time from which a call that has been queued since `sinceMs` is not sent any more. */
export function lateMsOf({ deadlineMs }: Call, sinceMs: number): number {
  return sinceMs + (deadlineMs - sinceMs) * QUEUE_TIME_SHARE
}
