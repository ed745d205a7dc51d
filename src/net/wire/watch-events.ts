/**
 * The events of a watch, for the SDK and the HTTP API. Each layer adds to the one before it:
 *
 * | layer            | adds                                         |
 * | ---------------- | -------------------------------------------- |
 * | `ResumableWatch` | a token for each change of a node's response |
 * | `ExpiringWatch`  | with `initial`, the expiries of values       |
 * | `SyncedWatch`    | with `initial`, the current rows             |
 */
import { types } from 'node:util'
import { keyOfBytes, type Key } from '../../base/ids.ts'
import {
  ExpiringWatch,
  splitExpiry,
  withExpiry,
  type ExpiringChange,
  type ExpiryCalls,
} from './expiring-watch.ts'
import { PendingExpiries, type HoldMemory } from './pending-expiries.ts'
import type { wire } from './protobuf.ts'
import { bytesOf } from './request-context.ts'
import { ResumableWatch, type WatchRuntime } from './resumable-watch.ts'
import {
  rangeOf,
  SyncedWatch,
  type Polled,
  type SyncBatch,
  type WatchCalls,
} from './synced-watch.ts'
import { withKeyPositions } from './watch-token.ts'

/** The progress interval while a value is about to expire, in milliseconds. */
const EXPIRY_INTERVAL_MS = 1_000
/** It starts this many microseconds earlier, since an open poll keeps its interval. */
const EXPIRY_AHEAD_MICROS = 11_000_000
/** It lasts at least this many milliseconds, since a new interval restarts the polls. */
const EXPIRY_INTERVAL_LIFE_MS = 30_000
const EXPIRY_SCAN_ROWS = 2_000
/** Estimated memory of a decoded change besides its contents, in bytes. */
const CHANGE_BYTES = 512
const NONE = new Uint8Array(0)

/** Polls once. @param progressIntervalMs 0 = the default */
export type Poll<Batch> = (token: Uint8Array, progressIntervalMs: number) => Promise<Batch>

export interface WatchHost<Change, Batch>
  extends
    WatchRuntime,
    Omit<WatchCalls<Change, Batch>, 'poll' | 'withRow'>,
    Pick<ExpiryCalls<Change>, 'expired'> {
  /** Is called once. @param from where the changes start while there is no token; 0 = now */
  pollFrom(from: number): Poll<Batch>
  newHolder(): HoldMemory
}

export interface WatchEvents<Change, Batch> {
  next(): Promise<SyncBatch<Change, Batch>>
  /** For changes of the current batch, in their order. After the last, use the batch's token. */
  tokenAfter(change: Change): Uint8Array
}

type Request = wire.WatchRequest.$Properties

/** @param startsBy a watch from now starts no later than at this timestamp */
export function changeEvents<Change extends ExpiringChange, Batch extends Polled<Change>>(
  request: Request,
  host: WatchHost<Change, Batch>,
  startsBy?: number,
): WatchEvents<Change, Batch> {
  const poll = host.pollFrom(request.from ?? 0)
  const start = { token: bytesOf(request.token), startsBy }
  const changes = new ResumableWatch(host, host.newHolder(), start, (token) =>
    poll(token, request.progressIntervalMs ?? 0),
  )
  return {
    next: async () => ({ ...(await changes.next()), kind: 'changes' }),
    tokenAfter: (change) => changes.tokenAfter(change),
  }
}

/** @throws RingKvError INVALID_ARGUMENT, WRONG_CLUSTER */
export function syncedEvents<Change extends ExpiringChange, Batch extends Polled<Change>>(
  request: Request,
  host: WatchHost<Change, Batch>,
): WatchEvents<Change, Batch> {
  let changes: ExpiringWatch<Change, Batch> | undefined
  const synced = new SyncedWatch<Change, Batch>(request, {
    ...host,
    poll: (token, from) => (changes ??= startChanges(token, from)).next(),
    withRow: (token, { keyBytes, timestamp, expiry }) => {
      const key = keyOfBytes(keyBytes)
      pending.set(key, timestamp, expiry)
      if (expiry === 0 || token.length === 0) return token
      return withExpiry(token, { timestamp: expiry, key })
    },
  })
  const { changes: resumed, at } = synced.start
  // The token of one of the first rows names no expiry, but all are after their snapshot.
  const horizon =
    resumed.length === 0 && at > 0
      ? { timestamp: at + 1, key: '' as Key }
      : splitExpiry(resumed).expiry
  const hold = host.newHolder()
  const pending = new PendingExpiries(hold, horizon)

  function startChanges(from: Uint8Array, since: number): ExpiringWatch<Change, Batch> {
    const poll = pollForExpiries(request, host, host.pollFrom(since), pending)
    const start = { token: splitExpiry(from).token, awaited: horizon?.timestamp }
    const resumable = new ResumableWatch(host, host.newHolder(), start, poll)
    return new ExpiringWatch(resumable, start.token, pending, { expired: host.expired, rowsAt })
  }

  async function* rowsAt(timestamp: number): AsyncGenerator<readonly Change[]> {
    const scan = { ...rangeOf(request), at: timestamp, keysOnly: true, limit: EXPIRY_SCAN_ROWS }
    let cursor: Uint8Array = NONE
    do {
      const page = await host.scan({ ...scan, cursor })
      yield page.rows
      cursor = page.cursor
    } while (cursor.length > 0)
  }

  return {
    next: () => synced.next(),
    tokenAfter: (change) => synced.tokenWithin(changes!.tokenAfter(change)),
  }
}

/** An idle shard would resolve an expiry up to 30 s late, so it is asked for a shorter interval. */
function pollForExpiries<Batch>(
  { progressIntervalMs }: Request,
  host: WatchRuntime,
  poll: Poll<Batch>,
  pending: PendingExpiries,
): (token: Uint8Array) => Promise<Batch> {
  let shortUntilMs = -Infinity
  let before: number | undefined
  return (token) => {
    if ((pending.first?.timestamp ?? Infinity) < host.now() + EXPIRY_AHEAD_MICROS)
      shortUntilMs = host.nowMs() + EXPIRY_INTERVAL_LIFE_MS
    const intervalMs = host.nowMs() < shortUntilMs ? EXPIRY_INTERVAL_MS : (progressIntervalMs ?? 0)
    const hasChanged = intervalMs !== (before ?? intervalMs)
    before = intervalMs
    // A gateway reads the options again only if the token is not the one that it sent last.
    const nowhere = { start: 0, end: 0, timestamp: 0, key: NONE }
    return poll(hasChanged ? withKeyPositions(token, [nowhere]) : token, intervalMs)
  }
}

/** Estimates the memory of a change, in bytes. */
export function bytesOfRow(row: wire.Row.$Properties): number {
  return CHANGE_BYTES + bytesIn(row)
}

function bytesIn(part: unknown): number {
  if (typeof part === 'string' || types.isUint8Array(part)) return part.length
  if (typeof part !== 'object' || part === null) return 8
  return Object.values(part).reduce<number>((sum, each) => sum + bytesIn(each), 0)
}
