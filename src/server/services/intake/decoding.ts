/**
 * Charges requests for their elements: operations, keys, rows and rules. Each becomes several
 * objects, so their number, and not the size of a request, decides what decoding it costs. A
 * request with many waits, still encoded, until the `elements` pool has room.
 */
import type { RingKvError } from '../../../base/errors.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { ELEMENT_BYTES } from '../../flow/memory/pools.ts'

/** A request with up to this many elements is not charged for them, and never waits. */
const FREE_ELEMENTS = 32
/** One with up to this many may also use the half of the pool for which larger ones wait. */
const MODERATE_ELEMENTS = 2048
/** The timeout, in milliseconds, that limits the wait of a request without one. */
const DEFAULT_TIMEOUT_MS = 10_000

interface EncodedRequest {
  /** The bytes that it keeps while it waits, unless a ticket holds them. */
  readonly size: number
  /** 0 or infinite = none. */
  readonly timeoutMs: number
}

export class Decoding {
  private readonly context: Pick<NodeContext, 'clock' | 'pools' | 'meters'>

  constructor(context: Decoding['context']) {
    this.context = context
  }

  /** Whether a request may be decoded without a call of `wait`. */
  hasRoom(elements: number): boolean {
    if (elements <= FREE_ELEMENTS) return true
    const pool = this.context.pools.elements
    return pool.hasRoom || (elements <= MODERATE_ELEMENTS && pool.fits(elements * ELEMENT_BYTES))
  }

  /**
   * Calls `done` once: when the request may be decoded, which must `hold` its elements at once, or
   * with `OVERLOADED`.
   */
  wait({ size, timeoutMs }: EncodedRequest, done: (refusal?: RingKvError) => void): void {
    const { clock, pools, meters } = this.context
    if (size > 0 && !pools.requests.admit(size, size)) {
      done(meters.limits.elements.refuse())
      return
    }
    const hasTimeout = timeoutMs !== 0 && timeoutMs !== Infinity
    const deadlineMs = clock.monotonicMs() + (hasTimeout ? timeoutMs : DEFAULT_TIMEOUT_MS)
    const waited = (refusal?: RingKvError): void => {
      pools.requests.finish(size, size)
      done(refusal)
    }
    pools.elements.wait({ call: { deadlineMs }, done: waited })
  }

  /** Replaces the holder's charge. */
  hold(holder: object, elements: number): void {
    if (elements > FREE_ELEMENTS) this.context.pools.elements.hold(holder, elements * ELEMENT_BYTES)
    else this.release(holder)
  }

  release(holder: object): void {
    this.context.pools.elements.release(holder)
  }
}
