/**
 * Reserves a set of keys: shard by shard in ring order, so that two such requests cannot deadlock.
 *
 * The rows must form one snapshot although any reservation can be lost unnoticed. The last shard
 * returns its rows with its grant. The others are asked again afterwards, which also renews their
 * leases. A row is valid from its last change to its shard's read timestamp, and shards are asked
 * until these intervals overlap.
 */
import type { Timer } from '../../../base/clock.ts'
import { RingKvError } from '../../../base/errors.ts'
import { timestamp, type OperationId, type Timestamp, type Token } from '../../../base/ids.ts'
import { currentScope } from '../../../flow/request-scope.ts'
import {
  RESERVATION_LEASE_MS,
  RESERVATION_MARGIN_MS,
  RESERVATION_WAIT_MS,
} from '../../../base/reservation-limits.ts'
import type { ReadRow, ReservedKey, ReserveRead } from '../../../shard/messages/request.ts'
import { lastChangeOf } from '../../../versions/expiry.ts'
import type { GatewayContext } from '../shared/context.ts'
import type { ResultOf } from '../../common/routing/replies.ts'
import { isSingleShard, qualifiedKey } from '../shared/shard-fragments.ts'
import { sendToHolders } from './reservation-steps.ts'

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
  readonly deadlineMs: number
}

export type AcquisitionResult =
  | {
      readonly kind: 'granted'
      /** By `qualifiedKey`. Rows that are too large are missing. */
      readonly rows: ReadonlyMap<string, ReadRow>
      readonly readAt: Timestamp
    }
  /** The request keeps what it has acquired, and must be repeated. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'failed'; readonly error: RingKvError }

interface ShardRows {
  readonly keys: readonly ReservedKey[]
  readonly rows: readonly ReadRow[]
  readonly readAt: Timestamp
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
export function waitLeftMs(context: GatewayContext, deadlineMs: number): number {
  return deadlineMs - RESERVATION_MARGIN_MS - context.options.monotonic.monotonicMs()
}

export class KeyAcquisition {
  private readonly context: GatewayContext
  private readonly request: AcquisitionRequest
  private readonly waitUntilMs: number
  private done: ((result: AcquisitionResult) => void) | undefined
  private readonly found = new Map<ShardKeys, ShardRows>()
  /** The shards whose rows are still to be read, or to be kept current. */
  private readonly reading: Set<ShardKeys>
  private floor: number
  private rereads = 0
  private readonly account = currentScope()?.account
  /** How many of the shards have granted their keys. */
  private acquired = 0
  private renewal: Timer | undefined

  constructor(
    context: GatewayContext,
    request: AcquisitionRequest,
    done: (result: AcquisitionResult) => void,
  ) {
    const nowMs = context.options.monotonic.monotonicMs()
    this.context = context
    this.request = request
    this.waitUntilMs =
      nowMs + Math.min(RESERVATION_WAIT_MS, waitLeftMs(context, request.deadlineMs))
    this.done = done
    this.reading = new Set(request.shards.filter(({ keys }) => keys.some(isRead)))
    this.floor = request.floor
  }

  start(): void {
    this.acquire(0)
    if (this.done !== undefined && this.request.shards.length > 1) this.scheduleRenewal()
  }

  /** A parked request is not repeated, so nothing else renews the shards that it has acquired. */
  private scheduleRenewal(): void {
    const { context, account } = this
    const { id, shards, deadlineMs } = this.request
    this.renewal = context.router.options.scheduler.after(RESERVATION_LEASE_MS / 2, () => {
      if (account?.isAbandoned === true) return
      const tokens = shards.slice(0, this.acquired).flatMap((shard) => shard.tokens)
      sendToHolders(context, { kind: 'renew', id }, tokens, deadlineMs, () => undefined)
      this.scheduleRenewal()
    })
  }

  private acquire(index: number): void {
    const { shards, isOrdered, floor } = this.request
    const shard = shards[index]
    this.acquired = index
    if (shard === undefined) {
      this.makeConsistent()
      return
    }
    const isLast = index === shards.length - 1
    const keys = isLast ? shard.keys : shard.keys.map((key) => ({ ...key, withRow: false }))
    this.send(shard, { keys, isOrdered, isLast, at: floor }, (readAt) => {
      // A range has no row that tells when it last changed.
      if (keys.some(({ range }) => range)) this.floor = Math.max(this.floor, readAt)
      this.acquire(index + 1)
    })
  }

  private makeConsistent(): void {
    const changedAt = timestamp(this.floor)
    const outdated = [...this.reading].filter(
      (shard) => (this.found.get(shard)?.readAt ?? -1) < changedAt,
    )
    if (outdated.length === 0) this.grant([...this.found.values()])
    else if (this.rereads++ === REREADS_MAX) this.finish({ kind: 'waiting' })
    else {
      let pending = outdated.length
      for (const shard of outdated) {
        this.send(
          shard,
          { keys: shard.keys, isOrdered: false, isLast: true, at: changedAt },
          () => {
            if (--pending === 0) this.makeConsistent()
          },
        )
      }
    }
  }

  private grant(found: readonly ShardRows[]): void {
    const rows = new Map<string, ReadRow>()
    for (const shard of found) {
      shard.rows.forEach((row, i) => rows.set(qualifiedKey(shard.keys[i]!.keyspace, row.key), row))
    }
    const readAt =
      found.length === 0
        ? timestamp(Math.max(this.context.options.clock.now(), this.floor))
        : timestamp(Math.min(...found.map((shard) => shard.readAt)))
    this.finish({ kind: 'granted', rows, readAt })
  }

  private send(
    shard: ShardKeys,
    terms: Pick<ReserveRead, 'keys' | 'isOrdered' | 'isLast' | 'at'>,
    onGranted: (readAt: Timestamp) => void,
  ): void {
    const { context } = this
    const { id, age, deadlineMs } = this.request
    const waitMs = Math.max(
      0,
      Math.ceil(this.waitUntilMs - context.options.monotonic.monotonicMs()),
    )
    const read = { kind: 'reserve', id, age, waitMs, ...terms } as const
    const span = {
      isSingleShard: () => isSingleShard(context.shards, shard.tokens),
      onSplit: () => this.finish({ kind: 'waiting' }),
    }
    const done = (reply: ResultOf<'reserve'>): void => {
      if (reply instanceof RingKvError) this.finish({ kind: 'failed', error: reply })
      else if (this.accept(shard, terms.keys.filter(isRead), reply)) onGranted(reply.readAt)
    }
    context.router.read(shard.tokens[0]!, read, deadlineMs, done, { span })
  }

  /** Returns whether the shard has granted its keys. Otherwise the acquisition ends. */
  private accept(
    shard: ShardKeys,
    keys: readonly ReservedKey[],
    reply: Exclude<ResultOf<'reserve'>, RingKvError>,
  ): boolean {
    if (!reply.isHeld) this.finish({ kind: 'waiting' })
    else if (keys.length > 0) this.addRows(shard, { keys, rows: reply.rows, readAt: reply.readAt })
    return this.done !== undefined
  }

  /** Rows that were too large are read by the client, so they only set a minimum timestamp. */
  private addRows(shard: ShardKeys, found: ShardRows): void {
    if (found.rows.length > 0) {
      this.found.set(shard, found)
      for (const row of found.rows) this.floor = Math.max(this.floor, lastChangeOf(row))
    } else {
      this.found.delete(shard)
      this.reading.delete(shard)
      this.floor = Math.max(this.floor, found.readAt)
    }
  }

  private finish(result: AcquisitionResult): void {
    const { done } = this
    this.done = undefined
    this.renewal?.cancel()
    done?.(result)
  }
}

function isRead({ withRow }: ReservedKey): boolean {
  return withRow
}
