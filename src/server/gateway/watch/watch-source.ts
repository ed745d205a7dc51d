/**
 * The source of a watch's events: either its own shard pollers or a shared feed. This module also
 * has the functions that compare and merge watch positions.
 */
import type { RingKvError } from '../../../base/errors.ts'
import type { ResolvedRange } from '../codec/watch-codec.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'

export interface WatchSource {
  /** Whether every range has its start timestamp. Until then there is no position. */
  readonly hasStarted: boolean
  /** Estimated bytes of the events that `take` can return; 0 = there are none. */
  readonly pendingBytes: number
  /** Whether `take` would advance the position even without events. */
  readonly hasProgress: boolean
  /** For each range, the timestamp up to which all events have been taken. */
  readonly position: readonly ResolvedRange[]
  /** The ranges from which no events can arrive at the moment, because no leader responds. */
  uncovered(nowMs: number): readonly ResolvedRange[]
  /** Returns events of about `maxBytes` at most, and advances the position. */
  take(maxBytes: number): ReadRow[]
  /** Called when the client is waiting. Refetches any events that were dropped to free memory. */
  refill(): void
  close(): void
}

export interface SourceListener {
  /** Called when the source has started or has new events. */
  changed(): void
  /** Called with an error that is not retryable. */
  failed(error: RingKvError): void
}

/** A placeholder that is used while a watch waits for a real source. */
export function waitingSource(position: readonly ResolvedRange[]): WatchSource {
  return {
    hasStarted: position.every(({ resolved }) => resolved !== 0),
    pendingBytes: 0,
    hasProgress: false,
    position,
    uncovered: () => position,
    take: () => [],
    refill: () => undefined,
    close: () => undefined,
  }
}

/** The range that contains `token`. `ranges` must be sorted and cover it. */
export function rangeAt<Range extends ResolvedRange>(
  ranges: readonly Range[],
  token: number,
): Range {
  let low = 0
  let high = ranges.length - 1
  while (low < high) {
    const middle = (low + high) >>> 1
    if (ranges[middle]!.end <= token) low = middle + 1
    else high = middle
  }
  return ranges[low]!
}

/** Whether `a` is at or after `b` everywhere. Both cover the whole ring. */
export function isAtOrAfter(a: readonly ResolvedRange[], b: readonly ResolvedRange[]): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const left = a[i]!
    const right = b[j]!
    if (left.resolved < right.resolved) return false
    if (left.end <= right.end) i++
    if (right.end <= left.end) j++
  }
  return true
}

/** The later of two positions in every range. Returns one of them if it can, to share memory. */
export function laterOf(
  a: readonly ResolvedRange[],
  b: readonly ResolvedRange[],
): readonly ResolvedRange[] {
  if (a === b || isAtOrAfter(b, a)) return b
  if (isAtOrAfter(a, b)) return a
  const ranges: ResolvedRange[] = []
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const left = a[i]!
    const right = b[j]!
    const { resolved } = left.resolved > right.resolved ? left : right
    const end = Math.min(left.end, right.end)
    ranges.push({ start: Math.max(left.start, right.start), end, resolved })
    if (left.end === end) i++
    if (right.end === end) j++
  }
  return ranges
}
