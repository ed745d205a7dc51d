/** The source of a watch's events: either its own shard pollers or a shared feed. */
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
