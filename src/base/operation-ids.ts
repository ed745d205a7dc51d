/**
 * Mints operation ids (docs/design/05-transactions.md "One identity for every write"), for a client
 * of the SDK, or for a gateway as the client of unary calls that bring none.
 *
 * Shards remember every outcome of a client from its low-water mark on. One outcome that stays
 * unknown holds the mark until its id expires, a minute later. Meanwhile a busy client would fill
 * the shards' tables, and they would refuse the writes of everybody. So a client has several
 * _series_ of ids, each with a client id and a mark of its own. New ids come from the first series
 * whose mark is not held up (docs/decisions/0052).
 */
import { assert } from './assert.ts'
import type { Clock } from './clock.ts'
import { timestamp, type OperationId } from './ids.ts'
import { IdSeries } from './id-series.ts'

/** How long an id can take effect by default, and at most (docs/design/05-transactions.md). */
const EXPIRY_MICROS = 60_000_000
export const EXPIRY_MICROS_MAX = 600_000_000
/** An id outlives its call's deadline by this much, so that its outcome can still be asked for. */
const RESOLVE_MICROS = 30_000_000
/** Length of a client id. */
export const CLIENT_BYTES = 16
/** The client ids of the series differ in this byte, which limits their number. */
const SERIES_BYTE = CLIENT_BYTES - 1
const SERIES_MAX = 256
/** The series is chosen anew after so many ids: a few outcomes cost a shard less than a client. */
const IDS_PER_CHOICE = 64

/** Longest `timeoutMs` of a write: beyond it the id would have to outlive its limit. */
export const WRITE_TIMEOUT_MS_MAX = (EXPIRY_MICROS_MAX - RESOLVE_MICROS) / 1000

/** An id as a request carries it. */
export interface SentId {
  /** Null in the first series, whose client id the session's hello has told. */
  readonly client: Uint8Array | null
  readonly sequence: number
  readonly expiry: number
}

export class OperationIds {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly clusterTime: () => number
  private readonly first: IdSeries
  private readonly all: IdSeries[]
  private current: IdSeries
  private minted = 0

  /** @param clusterTime gives a timestamp */
  constructor(client: Uint8Array, clock: Pick<Clock, 'monotonicMs'>, clusterTime: () => number) {
    assert(client.length === CLIENT_BYTES, `a client id has 16 bytes, not ${client.length}`)
    this.clock = clock
    this.clusterTime = clusterTime
    this.first = new IdSeries(client, clusterTime)
    this.all = [this.first]
    this.current = this.first
  }

  /** A new id for a call that waits `timeoutMs`. It is open until it is settled. */
  mint(timeoutMs: number): SentId {
    if (++this.minted % IDS_PER_CHOICE === 0) this.current = this.choose()
    const { current } = this
    const life = Math.max(EXPIRY_MICROS, timeoutMs * 1000 + RESOLVE_MICROS)
    return {
      client: current === this.first ? null : current.clientBytes,
      sequence: current.nextSequence(),
      expiry: this.clusterTime() + Math.min(Math.floor(life), EXPIRY_MICROS_MAX),
    }
  }

  /** The mark that goes with this id: the least sequence of its series without an outcome. */
  lowWater(id: SentId): number {
    return this.seriesOf(id).lowWater
  }

  /** The outcome was seen. Safe to call twice. */
  settle(id: SentId): void {
    this.seriesOf(id).settle(id.sequence)
  }

  /** The outcome stayed unknown: the id counts as open until it is resolved or expires. */
  giveUp(id: SentId): void {
    this.seriesOf(id).giveUp(this.operationId(id))
  }

  /** The outcome was found out afterwards. The id may be that of another client. */
  resolved({ client, sequence }: OperationId): void {
    this.all.find((series) => series.client === client)?.settle(sequence)
  }

  operationId(id: SentId): OperationId {
    return { client: this.seriesOf(id).client, sequence: id.sequence, expiry: timestamp(id.expiry) }
  }

  private seriesOf({ client }: SentId): IdSeries {
    const { first } = this
    if (client === null) return first
    return this.all[client[SERIES_BYTE]! ^ first.clientBytes[SERIES_BYTE]!]!
  }

  /** The first that is free, as only a new request tells a shard that an old mark has risen. */
  private choose(): IdSeries {
    const { all } = this
    const nowMs = this.clock.monotonicMs()
    const free = all.find((series) => !series.isHeldUp(nowMs))
    if (free !== undefined || all.length === SERIES_MAX) return free ?? this.current
    const client = Uint8Array.from(this.first.clientBytes)
    client[SERIES_BYTE]! ^= all.length
    const series = new IdSeries(client, this.clusterTime)
    all.push(series)
    return series
  }
}
