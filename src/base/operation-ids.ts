/**
 * Generates the operation ids by which shards deduplicate writes. It is used by SDK clients, and by
 * gateways on behalf of unary calls that carry no id.
 *
 * Shards remember every outcome of a client from its low-water mark up. One unknown outcome blocks
 * the mark until its id expires, a minute later. In that time a busy client would fill the shards'
 * outcome tables, and they would reject all clients' writes. A client therefore has several
 * _series_ of ids, each with its own client id and low-water mark. New ids come from the first
 * series that is not stalled.
 *
 * Each stalled series costs the shards memory, so that does not suffice if unknown outcomes never
 * stop, as in a server whose users abort their requests. The client then asks the shards to _keep_
 * those outcomes whatever the mark, and acknowledges the ids.
 */
import { assert } from './assert.ts'
import type { Clock } from './clock.ts'
import { timestamp, type OperationId } from './ids.ts'
import { IdSeries } from './id-series.ts'

/** The default and maximum lifetime of an id, in microseconds. */
export const EXPIRY_MICROS = 60_000_000
export const EXPIRY_MICROS_MAX = 600_000_000
/**
 * Microseconds by which an id outlives its call's deadline, so that its outcome can still be
 * resolved.
 */
const RESOLVE_MICROS = 30_000_000
/** Length of a client id. */
export const CLIENT_BYTES = 16
/** The client ids of the series differ in this byte, which limits their number. */
const SERIES_BYTE = CLIENT_BYTES - 1
export const SERIES_MAX = 256
/**
 * Number of ids after which the series is chosen again. A few more outcomes cost a shard less than
 * another client id.
 */
const IDS_PER_CHOICE = 64
/** With this many stalled series, the shards are asked to keep the unknown outcomes. */
const STALLED_MAX = 4
/** Maximum number of such requests in flight. */
const KEEPS_MAX = 128

/**
 * The maximum `timeoutMs` of a write. A longer one would need an id that exceeds the maximum
 * lifetime.
 */
export const WRITE_TIMEOUT_MS_MAX = (EXPIRY_MICROS_MAX - RESOLVE_MICROS) / 1000

/** An id as a request carries it. */
export interface SentId {
  /** Null for the first series, whose client id was sent in the session's hello. */
  readonly client: Uint8Array | null
  readonly sequence: number
  readonly expiry: number
}

/** Asks the shards of an operation to keep its outcome, and reports whether they do. */
export type Keep = (done: (isKept: boolean) => void) => void

export class OperationIds {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly clusterTime: () => number
  private readonly first: IdSeries
  private readonly all: IdSeries[]
  private current: IdSeries
  private minted = 0
  /** The unknown outcomes that the shards have not been asked to keep, oldest first. */
  private readonly unkept = new Map<SentId, Keep>()
  private keeping = 0
  private isStartingKeeps = false

  /** @param clusterTime returns the current cluster time as a timestamp */
  constructor(client: Uint8Array, clock: Pick<Clock, 'monotonicMs'>, clusterTime: () => number) {
    assert(client.length === CLIENT_BYTES, `a client id has 16 bytes, not ${client.length}`)
    this.clock = clock
    this.clusterTime = clusterTime
    this.first = new IdSeries(client, clusterTime)
    this.all = [this.first]
    this.current = this.first
  }

  /**
   * Generates an id for a call that waits up to `timeoutMs`. The id stays open until it is
   * acknowledged.
   */
  mint(timeoutMs: number): SentId {
    if (++this.minted % IDS_PER_CHOICE === 0) this.current = this.choose()
    const { current } = this
    const lifetime = Math.max(EXPIRY_MICROS, timeoutMs * 1000 + RESOLVE_MICROS)
    return {
      client: current === this.first ? null : current.clientBytes,
      sequence: current.nextSequence(),
      expiry: this.clusterTime() + Math.min(Math.floor(lifetime), EXPIRY_MICROS_MAX),
    }
  }

  /**
   * The low-water mark to send with this id: the lowest sequence of its series without an outcome.
   */
  lowWater(id: SentId): number {
    return this.seriesOf(id).lowWater
  }

  /** The low-water mark of a client id, which may be bound to a user; 0 = not one of these. */
  lowWaterOf(client: string): number {
    return this.all.find((series) => client.startsWith(series.client))?.lowWater ?? 0
  }

  /** Records that the outcome was seen. Idempotent. */
  acknowledge(id: SentId): void {
    this.seriesOf(id).acknowledge(id.sequence)
  }

  /**
   * Records that the outcome is unknown. The id stays open until it is acknowledged, is kept or
   * expires.
   */
  markUnknown(id: SentId, keep: Keep): void {
    this.seriesOf(id).markUnknown(this.operationId(id))
    for (const [oldest] of this.unkept) {
      if (this.seriesOf(oldest).isOpen(oldest.sequence)) break
      this.unkept.delete(oldest)
    }
    this.unkept.set(id, keep)
    if (this.all.indexOf(this.current) >= STALLED_MAX) this.startKeeps()
  }

  operationId(id: SentId): OperationId {
    return { client: this.seriesOf(id).client, sequence: id.sequence, expiry: timestamp(id.expiry) }
  }

  /** An id that could not be kept stays open. */
  private startKeeps(): void {
    if (this.isStartingKeeps) return
    this.isStartingKeeps = true
    for (const [id, keep] of this.unkept) {
      if (this.keeping >= KEEPS_MAX) break
      this.unkept.delete(id)
      if (!this.seriesOf(id).isOpen(id.sequence)) continue
      this.keeping++
      keep((isKept) => {
        this.keeping--
        if (isKept) this.acknowledge(id)
        this.startKeeps()
      })
    }
    this.isStartingKeeps = false
  }

  private seriesOf({ client }: SentId): IdSeries {
    const { first } = this
    if (client === null) return first
    return this.all[client[SERIES_BYTE]! ^ first.clientBytes[SERIES_BYTE]!]!
  }

  /**
   * Picks the first series that is not stalled. Earlier series are preferred because each client
   * id takes memory in the shards.
   */
  private choose(): IdSeries {
    const { all } = this
    const nowMs = this.clock.monotonicMs()
    const free = all.find((series) => !series.isStalled(nowMs))
    if (free !== undefined || all.length === SERIES_MAX) return free ?? this.current
    const client = Uint8Array.from(this.first.clientBytes)
    client[SERIES_BYTE]! ^= all.length
    const series = new IdSeries(client, this.clusterTime)
    all.push(series)
    return series
  }
}
