/**
 * Admission control. Every client request passes `admit`, whether it came in a session, in a gRPC
 * call or over HTTP, and holds a ticket until its response.
 */
import type { RingKvError } from '../../../base/errors.ts'
import type { Limits } from '../../../flow/limits.ts'
import type { NetLog } from '../../../net/grpc/net-log.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { type NodeContext } from '../../common/context/node-context.ts'
import { REQUESTS } from '../../gateway/access/request-table.ts'
import { CallQueue, type Load } from './call-queue.ts'
import { Decoding } from './decoding.ts'
import { REQUEST_BYTES, type Pools } from '../../flow/memory/pools.ts'
import { Ticket, type TicketOwner } from './ticket.ts'

export interface IntakeOptions extends Pick<
  NodeContext,
  'clock' | 'scheduler' | 'pools' | 'meters' | 'work'
> {
  readonly load: Load
  readonly log: NetLog
}

export class Intake {
  readonly options: IntakeOptions
  readonly pools: Pools
  readonly limits: Limits
  /** Where unary calls and HTTP requests wait before their messages are read. */
  readonly queue: CallQueue
  readonly decoding: Decoding
  /** The total size of encoded requests and responses. */
  readonly bytes: { received: number; sent: number }
  /** The number of tickets that are not released. */
  tickets = 0

  constructor(options: IntakeOptions) {
    this.options = options
    this.pools = options.pools
    this.limits = options.meters.limits
    this.queue = new CallQueue(options, options.pools.calls, this.limits.calls)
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
    if (!this.pools.requests.admit(size, REQUEST_BYTES + size)) return this.limits.requests.refuse()
    this.tickets++
    return new Ticket(this, owner, size)
  }

  /** Counts a request that was rejected before it reached the gateway, which counts the others. */
  rejected(body: wire.Request['body'], code: string): void {
    this.options.meters.requests.countError(body ? REQUESTS[body].metric : 'unknown', code)
  }
}
