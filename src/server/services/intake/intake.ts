/**
 * Admission control. Every client request passes `admit`, whether it came in a session, in a gRPC
 * call or over HTTP, and holds a ticket until its response.
 */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import type { NetLog } from '../../../net/grpc/net-log.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { type NodeContext } from '../../common/context/node-context.ts'
import { REQUESTS } from '../../gateway/access/request-table.ts'
import { CallQueue, type Load } from './call-queue.ts'
import { Decoding } from './decoding.ts'
import { REQUEST_BYTES, type Pools } from '../../common/memory/pools.ts'
import { LARGE_BYTES } from '../../common/scheduling/work-costs.ts'
import { Ticket, type TicketOwner } from './ticket.ts'

export interface IntakeOptions extends Pick<
  NodeContext,
  'clock' | 'scheduler' | 'pools' | 'meters' | 'work'
> {
  readonly load: Load
  readonly log: NetLog
}

/** The retry delay suggested when memory is short, in milliseconds. */
const RETRY_AFTER_MS = 50
/** Large requests fill `requestsMax` only up to this share, so that small ones have room. */
const LARGE_SHARE = 15 / 16

export function tooManyOpen(
  message = 'this node has reached its limit of in-flight requests across all clients',
): RingKvError {
  return rejectionError('OVERLOADED', message, { retryAfterMs: RETRY_AFTER_MS })
}

export class Intake {
  readonly options: IntakeOptions
  readonly pools: Pools
  /** Where unary calls and HTTP requests wait before their messages are read. */
  readonly queue: CallQueue
  readonly decoding: Decoding
  /** The total size of encoded requests and responses. */
  readonly bytes: { received: number; sent: number }
  /** The number of tickets that are not released. */
  tickets = 0
  /** The encoded size of the large requests among them. */
  largeBytes = 0

  constructor(options: IntakeOptions) {
    this.options = options
    this.pools = options.pools
    this.queue = new CallQueue(options, options.pools.calls)
    this.decoding = new Decoding(options)
    this.bytes = options.meters.clientBytes
  }

  /** The number of client requests that have no response yet. */
  get openRequests(): number {
    return this.tickets + this.queue.waiting
  }

  /**
   * Returns a ticket, or the error `OVERLOADED`.
   * @param size of the encoded request, in bytes
   */
  admit(owner: TicketOwner, size: number): Ticket | RingKvError {
    const bytes = REQUEST_BYTES + size
    const isLarge = size > LARGE_BYTES
    if (!(isLarge ? this.takeLarge(bytes) : this.takeSmall(bytes))) return tooManyOpen()
    if (isLarge) this.largeBytes += size
    this.tickets++
    return new Ticket(this, owner, size)
  }

  /** Counts a request that was rejected before it reached the gateway, which counts the others. */
  rejected(body: wire.Request['body'], code: string): void {
    this.options.meters.requests.countError(body ? REQUESTS[body].metric : 'unknown', code)
  }

  private takeLarge(bytes: number): boolean {
    const { requests } = this.pools
    const leavesRoom = requests.usedBytes + bytes <= requests.bytesMax * LARGE_SHARE
    return (leavesRoom || this.largeBytes === 0) && requests.take(bytes)
  }

  /** A limit that was lowered after large requests were admitted must not keep out small ones. */
  private takeSmall(bytes: number): boolean {
    const { requests } = this.pools
    if (requests.take(bytes)) return true
    const fits =
      requests.fits(bytes - this.largeBytes) && requests.usedBytes + bytes <= requests.bytesMax
    if (fits) requests.force(bytes)
    return fits
  }
}
