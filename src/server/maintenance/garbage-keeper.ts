/**
 * Removes what the replicas of a node no longer need (docs/design/05-transactions.md "Garbage";
 * docs/decisions/0012).
 *
 * Once a second it looks at the replicas that may have garbage, and at no others. A leader moves
 * its GC point on (gc-points.ts). Where the point has reached garbage, on leaders and followers
 * alike, its rows are removed: a bounded number for one replica after the other, at a bounded rate.
 *
 * At every await a replica may close, or get another machine by a snapshot. The sweep of the old
 * machine then has no effect, and the lists in the engine still say what is left to remove.
 */
import type { Scheduler } from '../../base/clock.ts'
import { RingKvError } from '../../base/errors.ts'
import type { ShardId } from '../../base/ids.ts'
import type { Sweep } from '../../shard/state/garbage.ts'
import { partOfGarbageList } from '../../shard/state/garbage-lists.ts'
import { shardTableBounds, underShard } from '../../shard/rows/keys.ts'
import type { Engine } from '../../storage/engine.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import { ByteRate } from '../snapshot/byte-rate.ts'
import { KEYS_AT_ONCE } from '../replica/engine-rows.ts'
import { GcPoints, type GcPointsOptions } from '../replica/gc-points.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/** The most lists of one sweep: with 16 KiB each, they name some ten thousand rows. */
const LISTS_MAX = 32
/**
 * The bytes that the whole node may spend on removing rows in a second. A row costs the bytes of
 * its key and `ROW_BYTES`.
 */
const BYTES_PER_SECOND = 8 << 20
const ROW_BYTES = 64

export interface GarbageKeeperOptions extends GcPointsOptions {
  readonly engine: Pick<Engine, 'iterate' | 'multiGet' | 'write'>
  readonly scheduler: Scheduler
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** The shard's machine has rows for the next engine batch. */
  readonly unsealed: (shard: ShardId) => void
  readonly fatal: (error: unknown) => void
}

export class GarbageKeeper {
  private readonly options: GarbageKeeperOptions
  private readonly points: GcPoints
  private readonly rate: ByteRate
  /** The replicas that may have garbage. */
  private readonly replicas = new Set<KvReplica>()
  private sweeping = false
  private closed = false

  constructor(options: GarbageKeeperOptions) {
    this.options = options
    this.points = new GcPoints(options)
    this.rate = new ByteRate(options.monotonic, options.scheduler, BYTES_PER_SECOND)
  }

  /** The replica wrote a batch, or is new here. */
  note(replica: KvReplica): void {
    if (replica.machine.hasLeftovers) this.replicas.add(replica)
  }

  /** See `GcPoints`. */
  holdsKnown(ageMs: number, wallMicros: number): void {
    this.points.holdsKnown(ageMs, wallMicros)
  }

  /** Call once a second. */
  tick(): void {
    for (const replica of this.replicas) {
      if (!this.isHere(replica) || !replica.machine.hasLeftovers) this.replicas.delete(replica)
      else if (replica.serving) this.points.advance(replica)
    }
    if (!this.sweeping) void this.sweepAll()
  }

  close(): void {
    this.closed = true
  }

  private isHere(replica: KvReplica): boolean {
    return this.options.replicaOf(replica.shard) === replica
  }

  private async sweepAll(): Promise<void> {
    this.sweeping = true
    try {
      for (const replica of [...this.replicas]) {
        const { garbage, inherits } = replica.machine
        if (inherits.length > 0 && this.isHere(replica)) await this.inherit(replica)
        const sweep = this.isHere(replica) ? garbage.begin() : undefined
        if (sweep === undefined) continue
        await this.sweep(replica, sweep)
        if (this.closed) return
      }
    } catch (error) {
      // The engine refuses reads while the node stops.
      const stops = error instanceof RingKvError && error.code === 'SHUTTING_DOWN'
      if (!stops) this.options.fatal(error)
    } finally {
      this.sweeping = false
    }
  }

  private async sweep(replica: KvReplica, sweep: Sweep): Promise<void> {
    const { engine, unsealed } = this.options
    const { garbage } = replica.machine
    const lists = await engine.iterate({ ...sweep.bounds, limit: LISTS_MAX })
    let taken = 0
    while (taken < lists.length && garbage.take(sweep, lists[taken]!)) {
      taken++
      await this.nextTurn()
    }
    if (taken === lists.length && taken < LISTS_MAX) garbage.takenAll(sweep)
    await this.rate.take(sweep.bytes + ROW_BYTES * sweep.rows)
    const keys = garbage.ask(sweep)
    for (let from = 0; from < keys.length; from += KEYS_AT_ONCE) {
      garbage.fill(sweep, await engine.multiGet(keys.slice(from, from + KEYS_AT_ONCE)))
    }
    if (garbage.finish(sweep) && this.isHere(replica)) unsealed(replica.shard)
  }

  /**
   * Copies the garbage of a shard that was split off from the lists of its parents. Doing it twice
   * is harmless: a copy has the same place as its original. The parents keep their lists until it
   * is done.
   */
  private async inherit({ shard, machine }: KvReplica): Promise<void> {
    const { engine, replicaOf, unsealed } = this.options
    const { segment, descriptor, inherits } = machine
    for (const parent of inherits) {
      const bounds = shardTableBounds('garbage', segment, parent)
      for (let { gte } = bounds; ;) {
        const lists = await engine.iterate({ gte, lt: bounds.lt, limit: LISTS_MAX })
        const batch = new WriteBatch()
        for (const { key, value } of lists) {
          const part = partOfGarbageList(value, descriptor.range)
          if (part !== undefined) batch.put(underShard(key, shard), part)
        }
        if (batch.size > 0) await engine.write(batch)
        await this.rate.take(batch.byteSize)
        const last = lists[LISTS_MAX - 1]
        if (last === undefined) break
        gte = Buffer.concat([last.key, Buffer.of(0)])
      }
      const source = replicaOf(parent)?.machine
      if (source?.segment === segment) source.garbage.listsCopied(shard)
      else await engine.write(new WriteBatch().deleteRange(bounds.gte, bounds.lt))
    }
    if (replicaOf(shard)?.machine !== machine) return
    machine.inherited()
    unsealed(shard)
  }

  /** Between two lists, requests get their turn. */
  private nextTurn(): Promise<void> {
    return new Promise((resolve) => this.options.scheduler.endOfTurn(resolve))
  }
}
