/**
 * Accounting of in-flight client requests for admission control, shared by sessions and unary
 * calls.
 */
import { RingKvError } from '../../base/errors.ts'

/** Estimated memory overhead of an in-flight request besides its message, in bytes. */
export const REQUEST_BYTES = 2048
/** The retry delay suggested with `OVERLOADED`, in milliseconds. */
export const RETRY_AFTER_MS = 50

/** A client with buffered responses. */
export interface Reader {
  /** Drops the client's responses, and ends its call. */
  cutOff(): void
}

export function tooManyOpen(): RingKvError {
  const message = 'this node has reached its limit of in-flight requests across all clients'
  return new RingKvError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
}

/** Counts the client requests that a node has not responded to yet. */
export class OpenRequests {
  count = 0

  begun(): void {
    this.count++
  }

  done(): void {
    this.count--
  }
}
