/**
 * New calls for which their node's window has no room (`request-window.ts`). They wait here, in
 * one line for each node, and each answer of the node lets the next one go. Waiting here costs the
 * node nothing, and a call that is given up here has certainly not happened.
 *
 * A burst is taken whole, however large. A lasting overload is not: a line that stands may be as
 * long as what the node owes, and further calls are refused at once.
 */
import type { Call } from './call.ts'
import type { SessionSlot } from './session-pool.ts'

/** A call waits here for this share of its time at most: the node needs the rest. */
const HELD_SHARE = 0.75
/**
 * A line _stands_ for a new call if its first has waited this share of the new one's time, though
 * the node was answering. After a pause of either side, a line may be gone in a moment.
 */
const STANDS_SHARE = 0.1
/**
 * So long after a refusal a line stands at once. Else each new line would first take in a flood,
 * which reaches the node with little time left.
 */
const OVERLOAD_LASTS_MS = 1000

/** Where calls go from a line. */
export interface LineExits {
  /** Returns whether the session took it. */
  send(call: Call, slot: SessionSlot, remainingMs: number): boolean
  /** The node would answer too late. */
  refuse(call: Call, slot: SessionSlot): void
}

interface Place {
  readonly call: Call
  readonly sinceMs: number
  /** The slot's `answeringMs` then. */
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
  /** None is empty. */
  private readonly lines = new Map<SessionSlot, Line>()
  /** How long the line had stood when a call was refused last. */
  private readonly overloads = new WeakMap<SessionSlot, { stoodMs: number; untilMs: number }>()

  constructor(exits: LineExits) {
    this.exits = exits
  }

  get isEmpty(): boolean {
    return this.lines.size === 0
  }

  /** The nodes for which calls wait. */
  slots(): SessionSlot[] {
    return [...this.lines.keys()]
  }

  /** Sends the call, holds it, or refuses it. */
  admit(call: Call, slot: SessionSlot, nowMs: number): void {
    const remainingMs = call.deadlineMs - nowMs
    const line = this.isEmpty ? undefined : this.lines.get(slot)
    if (line === undefined && slot.window.hasRoom(slot.outstanding, remainingMs)) {
      this.exits.send(call, slot, remainingMs)
    } else if (line !== undefined && this.isFull(line, slot, remainingMs, nowMs)) {
      this.exits.refuse(call, slot)
    } else this.hold(call, slot, nowMs)
  }

  /** Lets the first calls of this node's line go, as long as there is room or their time is up. */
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

  /** Takes all calls out of this node's line, the first first. */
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
    // Else a place in the old generation would keep all later ones from a young collection.
    first.next = undefined
  }
}
