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
const HELD_SHARE = 0.75
/**
 * For a new call, a queue counts as standing if its head has waited this fraction of the new call's
 * timeout while the node was responding. A queue caused by a pause on either side may drain
 * quickly.
 */
const STANDS_SHARE = 0.1
/**
 * For this many milliseconds after a rejection, a new queue counts as standing immediately.
 * Otherwise each new queue would first admit a flood of calls that reach the node with little time
 * left.
 */
const OVERLOAD_LASTS_MS = 1000

/** Receives the calls that leave a queue. */
export interface LineExits {
  /** Returns whether the session accepted the call. */
  send(call: Call, slot: SessionSlot, remainingMs: number): boolean
  /** Fails the call, because the node would respond too late. */
  refuse(call: Call, slot: SessionSlot): void
}

interface Place {
  readonly call: Call
  readonly sinceMs: number
  /** The slot's `responsiveMs` when the call was queued. */
  readonly sinceAnsweringMs: number
  next: Place | undefined
}

interface Line {
  first: Place
  last: Place
  length: number
}

export class HeldCalls {
  private readonly exits: LineExits
  /** Contains only non-empty queues. */
  private readonly lines = new Map<SessionSlot, Line>()
  /** Per node: how long the queue had been standing at the last rejection. */
  private readonly overloads = new WeakMap<SessionSlot, { stoodMs: number; untilMs: number }>()

  constructor(exits: LineExits) {
    this.exits = exits
  }

  get isEmpty(): boolean {
    return this.lines.size === 0
  }

  /** The nodes that have queued calls. */
  slots(): SessionSlot[] {
    return [...this.lines.keys()]
  }

  /** Sends, queues or rejects the call. */
  admit(call: Call, slot: SessionSlot, nowMs: number): void {
    const remainingMs = call.deadlineMs - nowMs
    const line = this.isEmpty ? undefined : this.lines.get(slot)
    if (line === undefined && slot.window.hasRoom(slot.outstanding, remainingMs)) {
      this.exits.send(call, slot, remainingMs)
    } else if (line !== undefined && this.isFull(line, slot, remainingMs, nowMs)) {
      this.exits.refuse(call, slot)
    } else this.hold(call, slot, nowMs)
  }

  /** Dequeues calls for this node while the window has capacity or they have waited too long. */
  advance(slot: SessionSlot, nowMs: number): void {
    for (let line = this.lines.get(slot); line !== undefined; line = this.lines.get(slot)) {
      const { call, sinceMs } = line.first
      const remainingMs = call.deadlineMs - nowMs
      const isLate = nowMs - sinceMs >= (call.deadlineMs - sinceMs) * HELD_SHARE
      if (!call.finished && !isLate && !slot.window.hasRoom(slot.outstanding, remainingMs)) return
      this.dropFirst(slot, line)
      if (call.finished) continue
      if (isLate) this.exits.refuse(call, slot)
      else if (!this.exits.send(call, slot, remainingMs)) return
    }
  }

  /** Removes and returns all queued calls of this node, oldest first. */
  dissolve(slot: SessionSlot): Call[] {
    const calls: Call[] = []
    for (let place = this.lines.get(slot)?.first; place !== undefined; place = place.next) {
      place.call.isHeld = false
      calls.push(place.call)
    }
    this.lines.delete(slot)
    return calls
  }

  private isFull(line: Line, slot: SessionSlot, remainingMs: number, nowMs: number): boolean {
    if (line.length < slot.outstanding) return false
    const last = this.overloads.get(slot)
    const beforeMs = last !== undefined && nowMs < last.untilMs ? last.stoodMs : 0
    const stoodMs = Math.max(beforeMs, slot.answeringMs - line.first.sinceAnsweringMs)
    if (stoodMs < remainingMs * STANDS_SHARE) return false
    this.overloads.set(slot, { stoodMs, untilMs: nowMs + OVERLOAD_LASTS_MS })
    return true
  }

  private hold(call: Call, slot: SessionSlot, nowMs: number): void {
    call.isHeld = true
    const place = { call, sinceMs: nowMs, sinceAnsweringMs: slot.answeringMs, next: undefined }
    const line = this.lines.get(slot)
    if (line === undefined) this.lines.set(slot, { first: place, last: place, length: 1 })
    else {
      line.last.next = place
      line.last = place
      line.length++
    }
  }

  private dropFirst(slot: SessionSlot, line: Line): void {
    const { first } = line
    first.call.isHeld = false
    line.length--
    if (first.next === undefined) this.lines.delete(slot)
    else line.first = first.next
    // Otherwise an entry in V8's old generation would keep all later entries alive during minor
    // GCs.
    first.next = undefined
  }
}
