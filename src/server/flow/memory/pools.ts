/**
 * All memory that clients can make a node hold. Each pool has bytes of its own, and may borrow from
 * common bytes up to its maximum. So a burst of one kind has room, no kind starves another, and
 * the total is fixed: docs/internals/overload.md "Pools".
 */
import type { LimitName, Limits } from '../../../flow/limits.ts'
import type { WaitQueueOptions } from '../../../flow/wait-queue.ts'
import type { Config } from '../../../config/config.ts'
import { partsOf } from '../../../config/memory.ts'
import { REQUEST_BYTES_MAX } from '../../../net/grpc/channel.ts'
import { EvictingPool, FixedPool, Pool, WaitingPool, type BasePool, type Common } from './pool.ts'
import { RequestPool } from './request-pool.ts'
import { ResponsePool } from './response-pool.ts'

/** Estimated memory of an open request besides its message, in bytes. */
export const REQUEST_BYTES = 2048
/** The same for one of its operations, keys or rows, in all the forms that a gateway gives it. */
export const ELEMENT_BYTES = 512
/** An unread message of up to this many bytes takes less memory than its call does anyway. */
export const UNCOUNTED_BYTES = 4096
/** The largest page of an export, in bytes. Every page is charged this much. */
export const EXPORT_PAGE_BYTES_MAX = 4 << 20

/** Room for about 65,000 watchers at any `memory`, in bytes. */
const COMMON_BYTES_MIN = 64 << 20

export type Pools = ReturnType<typeof createPools>

export function createPools(
  { memory, requestsMax }: Pick<Config, 'memory' | 'requestsMax'>,
  { clock, scheduler, limits }: Omit<WaitQueueOptions, 'limit'> & { readonly limits: Limits },
) {
  const unit = Math.max(requestsMax, partsOf(memory).requestsMax, 2 * REQUEST_BYTES_MAX)
  const common: Common = { bytes: Math.max(COMMON_BYTES_MIN, unit), pools: [] }
  const size = (own: number, max: number) => [max * unit, own * unit, common] as const
  const waits = (name: LimitName): WaitQueueOptions => ({ limit: limits[name], clock, scheduler })
  return {
    /** Admitted requests, until their responses. */
    requests: new RequestPool(requestsMax),
    /** The decoded elements of those that have many. */
    elements: new WaitingPool(waits('elements'), ...size(1 / 8, 1)),
    /** The parts of `requests` that long polls may take, so that reads and writes have room. */
    watches: new FixedPool(requestsMax * 0.6),
    listWaits: new FixedPool(requestsMax * 0.2),
    /** Unary calls and HTTP requests that wait to start. */
    calls: new FixedPool(unit / 2),
    /** Requests that are still arriving, or are unread. */
    uploads: new EvictingPool(...size(1 / 2, 1)),
    /** Rows that a gateway has gathered for a response, and responses that are not sent yet. */
    responses: new ResponsePool(waits('responses'), ...size(1 / 2, 3 / 2)),
    /** Rows that a replica is reading from the engine, for any gateway. */
    reads: new WaitingPool(waits('reads'), ...size(1 / 8, 5 / 8)),
    /** Values that replicas hold for log entries that are not applied yet. */
    apply: new Pool(...size(1 / 4, 1 / 2)),
    /** Values of prepared transactions, until their commit or abort. */
    intents: new Pool(...size(0, 1)),
    /** The watchers of the shards that this node leads. */
    watchers: new FixedPool(common.bytes, 0, common),
    /** The changes that those have buffered, and the keys that their searches have listed. */
    changes: new Pool(...size(1 / 16, 1 / 2)),
    /** Their pages of history, until the gateway acknowledges them. */
    searches: new WaitingPool(waits('searches'), ...size(1 / 16, 1 / 2)),
    /** Events that a gateway has buffered for single watches, and in shared feeds. */
    events: new Pool(...size(1 / 16, 1 / 2)),
    feeds: new Pool(...size(1 / 32, 1 / 4)),
    /** Responses to watches, until the client acknowledges them. */
    deliveries: new WaitingPool(waits('deliveries'), ...size(1 / 32, 1 / 2)),
    /** The backlogs that watches over HTTP have read ahead, and their pending expiries. */
    streams: new Pool(...size(0, 1 / 2)),
    /** Pages that a gateway reads for backups. Clients neither share nor lower this pool. */
    exports: new WaitingPool(waits('exports'), 2 * EXPORT_PAGE_BYTES_MAX),
  } satisfies Record<string, BasePool>
}

/** The bytes that are on their way through the node. Each is copied several times. */
export function bytesInTransit(pools: Pools): number {
  const { requests, uploads, responses, reads, apply, intents, searches } = pools
  const passing = [requests, uploads, responses, reads, apply, intents, searches]
  return passing.reduce((sum, { usedBytes }) => sum + usedBytes, 0) - longPollBytes(pools)
}

/** Scales the limits by `share`. Long polls stay, so they must not fill a lowered `requests`. */
export function limitPools(pools: Pools, share: number): void {
  for (const pool of Object.values(pools)) if (pool !== pools.exports) pool.limitTo(share)
  pools.requests.limitTo(Math.min(1, share + longPollBytes(pools) / pools.requests.bytesMax))
}

function longPollBytes({ watches, listWaits }: Pools): number {
  return watches.usedBytes + listWaits.usedBytes
}
