/**
 * The unfinished calls, as an intrusive doubly linked list, so that adding and removing allocate
 * nothing.
 */
import type { Call } from './call.ts'

export class OpenCalls {
  private first: Call | undefined = undefined
  /** No call has an earlier deadline. Thousands may wait, and most sweeps find none expired. */
  private earliestMs = Infinity

  get isEmpty(): boolean {
    return this.first === undefined
  }

  /** Whether any is not a long poll. */
  get hasRequests(): boolean {
    let call = this.first
    while (call?.isLongPoll === true) call = call.next
    return call !== undefined
  }

  add(call: Call): void {
    if (call.deadlineMs < this.earliestMs) this.earliestMs = call.deadlineMs
    call.next = this.first
    if (this.first !== undefined) this.first.previous = call
    this.first = call
  }

  remove(call: Call): void {
    if (call.previous !== undefined) call.previous.next = call.next
    else if (this.first === call) this.first = call.next
    if (call.next !== undefined) call.next.previous = call.previous
    call.previous = undefined
    call.next = undefined
  }

  /** Returns the calls whose deadline is at or before `nowMs`. */
  expired(nowMs: number): Call[] {
    const calls: Call[] = []
    if (nowMs < this.earliestMs) return calls
    this.earliestMs = Infinity
    for (let call = this.first; call !== undefined; call = call.next) {
      if (call.deadlineMs <= nowMs) calls.push(call)
      this.earliestMs = Math.min(this.earliestMs, call.deadlineMs)
    }
    return calls
  }
}
