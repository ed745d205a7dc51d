/**
 * Reserves a set of keys: shard by shard in ring order, so that two such requests cannot deadlock.
 *
 * The rows must form one snapshot although any reservation can be lost unnoticed. The last shard
 * returns its rows with its grant. The others are asked again afterwards, which also renews their
 * leases. A row is valid from its last change to its shard's read timestamp, and shards are asked
 * until these intervals overlap.
 */
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type OperationId, type Timestamp, type Token } from '../../../base/ids.ts'
import {
  RESERVATION_LEASE_MS,
  RESERVATION_MARGIN_MS,
  RESERVATION_WAIT_MS,
} from '../../../base/reservation-limits.ts'
import type { ReadRow, ReservedKey, ReserveRead } from '../../../shard/messages/request.ts'
import { lastChangeOf } from '../../../versions/expiry.ts'
import type { GatewayContext } from '../shared/context.ts'
import { qualifiedKey } from '../shared/shard-fragments.ts'
import { sendToHolders } from './reservation-steps.ts'
import type { ShardCaller } from '../shared/shard-caller.ts'
import type { ReplyTo } from '../../common/routing/replies.ts'

/** Rows that keep changing are not reserved any more, so the request starts over. */
const REREADS_MAX = 3

/** The keys of a request that one shard owns. */
export interface ShardKeys {
  readonly tokens: Token[]
  /** Sorted by keyspace. */
  readonly keys: ReservedKey[]
}

export interface AcquisitionRequest {
  readonly id: OperationId
  readonly age: Timestamp
  /** In ring order. */
  readonly shards: readonly ShardKeys[]
  /** The transaction holds no other reservations. */
  readonly isOrdered: boolean
  /** The minimum read timestamp. */
  readonly floor: Timestamp
  /**
   * The caller reads the keys by itself. Their shards are asked again like those with rows, because
   * last steps pass a reservation until then.
   */
  readonly readsLater?: boolean
}

export interface Grant {
  /** By `qualifiedKey`. Rows that are too large are missing. */
  readonly rows: ReadonlyMap<string, ReadRow>
  readonly readAt: Timestamp
  /** Only for commit turns: another transaction was ahead. */
  readonly hasWaited?: true
}

type Terms = Pick<ReserveRead, 'keys' | 'isOrdered' | 'isLast' | 'at'>

/** Returns undefined if the request must be repeated. It keeps what it has acquired. */
export async function acquireKeys(
  call: ShardCaller,
  { id, age, shards, isOrdered, floor, readsLater }: AcquisitionRequest,
): Promise<Grant | undefined> {
  const { context } = call
  const waitUntilMs = context.nowMs + Math.min(RESERVATION_WAIT_MS, waitLeftMs(call))
  const rows = new ReservedRows(shards, floor)
  const waited: ShardKeys[] = []
  /** Returns the shard's read timestamp if it has granted its keys. */
  const ask = async (shard: ShardKeys, terms: Terms): Promise<Timestamp | undefined> => {
    const waitMs = Math.max(0, Math.ceil(waitUntilMs - context.nowMs))
    const reply = await call.readSpan(shard.tokens, { kind: 'reserve', id, age, waitMs, ...terms })
    if (reply?.isHeld !== true) return undefined
    if (reply.hasWaited) waited.push(shard)
    if (terms.keys.some(isRead)) rows.add(shard, reply)
    return reply.readAt
  }
  const acquired: Token[] = []
  // A parked request is not repeated, so nothing else renews the shards that it has acquired.
  const renew = (): void => {
    if (call.scope?.account?.isAbandoned === true) return
    call.ignore(sendToHolders(call, { kind: 'renew', id }, acquired))
    renewal = scheduler.after(RESERVATION_LEASE_MS / 2, renew)
  }
  const { scheduler } = context.router.options
  let renewal = shards.length > 1 ? scheduler.after(RESERVATION_LEASE_MS / 2, renew) : undefined
  try {
    for (const shard of shards) {
      const isLast = shard === shards.at(-1)
      const keys = isLast ? shard.keys : shard.keys.map((key) => ({ ...key, withRow: false }))
      const readAt = await ask(shard, { keys, isOrdered, isLast, at: floor })
      if (readAt === undefined) return undefined
      // A range has no row that tells when it last changed.
      if (keys.some(({ range }) => range)) rows.raise(readAt)
      acquired.push(...shard.tokens)
    }
    if (readsLater === true) {
      const terms = { isOrdered: false, isLast: true, at: floor }
      const asked = shards.slice(0, -1).map((shard) => ask(shard, { keys: shard.keys, ...terms }))
      if ((await Promise.all(asked)).includes(undefined)) return undefined
    }
    if (waited.length > 0) return { ...rows.grant(context), hasWaited: true }
    for (let rereads = 0; ; rereads++) {
      const outdated = rows.outdated()
      if (outdated.length === 0) return rows.grant(context)
      if (rereads === REREADS_MAX) return undefined
      const terms = { isOrdered: false, isLast: true, at: rows.changedAt }
      const asked = outdated.map((shard) => ask(shard, { keys: shard.keys, ...terms }))
      if ((await Promise.all(asked)).includes(undefined)) return undefined
    }
  } finally {
    renewal?.cancel()
  }
}

/**
 * Groups distinct keys by shard, in ring order.
 * @throws RingKvError KEYSPACE_UNKNOWN, TXN_TOO_LARGE
 */
export function keysByShard(context: GatewayContext, keys: readonly ReservedKey[]): ShardKeys[] {
  const bySlot = new Map<number, ShardKeys>()
  for (const key of keys.toSorted((one, other) => one.keyspace - other.keyspace)) {
    const token = context.tokenOf(key.keyspace, key.key)
    const slot = context.shards.slotOf(token)
    const group = bySlot.getOrInsertComputed(slot, () => ({ tokens: [], keys: [] }))
    group.tokens.push(token)
    group.keys.push(key)
  }
  const max = context.cluster.limits.transactionParticipants
  if (bySlot.size > max) {
    const message = `${bySlot.size} shards in one reservation, more than the limit of ${max}`
    throw new RingKvError('TXN_TOO_LARGE', message)
  }
  return [...bySlot.values()].sort((one, other) => one.tokens[0]! - other.tokens[0]!)
}

/** How long a request may still wait for its keys, in milliseconds. Not positive = not at all. */
export function waitLeftMs(call: ShardCaller): number {
  return call.remainingMs - RESERVATION_MARGIN_MS
}

/** The rows that the shards have returned with their grants. */
class ReservedRows {
  /** No row has changed after this, so it is the least timestamp of a snapshot. */
  changedAt: Timestamp
  /** The shards whose rows are still to be read, or to be kept current, with their last reply. */
  private readonly replies = new Map<ShardKeys, ReplyTo<'reserve'> | undefined>()

  constructor(shards: readonly ShardKeys[], floor: Timestamp) {
    this.changedAt = floor
    for (const shard of shards) if (shard.keys.some(isRead)) this.replies.set(shard, undefined)
  }

  add(shard: ShardKeys, reply: ReplyTo<'reserve'>): void {
    const { rows, readAt } = reply
    for (const row of rows) this.raise(lastChangeOf(row))
    if (rows.length > 0) this.replies.set(shard, reply)
    else {
      // Rows that were too large are read by the client, so they only set a minimum timestamp.
      this.replies.delete(shard)
      this.raise(readAt)
    }
  }

  outdated(): ShardKeys[] {
    const shards = [...this.replies.keys()]
    return shards.filter((shard) => (this.replies.get(shard)?.readAt ?? -1) < this.changedAt)
  }

  grant({ options }: GatewayContext): Grant {
    const rows = new Map<string, ReadRow>()
    let readAt = this.replies.size > 0 ? Infinity : Math.max(options.clock.now(), this.changedAt)
    for (const [shard, reply] of this.replies) {
      const keys = shard.keys.filter(isRead)
      reply!.rows.forEach((row, i) => rows.set(qualifiedKey(keys[i]!.keyspace, row.key), row))
      readAt = Math.min(readAt, reply!.readAt)
    }
    return { rows, readAt: timestamp(readAt) }
  }

  raise(changedAt: number): void {
    if (changedAt > this.changedAt) this.changedAt = timestamp(changedAt)
  }
}

function isRead({ withRow }: ReservedKey): boolean {
  return withRow
}
