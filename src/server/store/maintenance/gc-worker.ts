/**
 * The MVCC garbage collection worker of a node.
 *
 * Once a second it visits the replicas that may have garbage. A leader advances its shard's GC
 * point, the counterpart of TiKV's GC safe point (replica/gc-points.ts). Leaders and followers
 * alike then delete the rows that the GC point has passed, one replica at a time, in sweeps of
 * bounded size and at a limited rate. No table is scanned: _garbage lists_, an index in the engine
 * that is written as rows become obsolete, name the rows to delete.
 *
 * At any await, a replica may close or have its state machine replaced by a snapshot. The sweep of
 * the old state machine then has no effect, and the garbage lists still record what is left to
 * delete.
 */
import { hasCode } from '../../../base/errors.ts'
import type { ShardId } from '../../../base/ids.ts'
import { slicesOf } from '../../../base/iterators.ts'
import { nextTurn } from '../../../base/sleep.ts'
import { SHARDS_PER_SLICE, runSliced, type Sliced } from '../../../base/sliced.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { Sweep } from '../../../shard/state/garbage.ts'
import { partOfGarbageList } from '../../../shard/state/garbage-lists.ts'
import { shardTableBounds, underShard } from '../../../shard/rows/keys.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { KEYS_PER_READ } from '../replica/engine-rows.ts'
import { GcPoints, type GcPointsOptions } from '../replica/gc-points.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/**
 * Maximum number of garbage lists per sweep. At 16 KiB each, they name tens of thousands of rows.
 */
const LISTS_MAX = 32
/** For the pacer, a deleted row costs the size of its key plus this many bytes. */
const ROW_BYTES = 64

export interface GcWorkerOptions
  extends
    Pick<NodeContext, 'engine' | 'keyIndex' | 'scheduler' | 'pacer' | 'fatal'>,
    GcPointsOptions {
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** Called when the shard's state machine has rows for the next engine batch. */
  readonly markDirty: (shard: ShardId) => void
}

export class GcWorker {
  private readonly options: GcWorkerOptions
  private readonly points: GcPoints
  /** The replicas that may have garbage. */
  private readonly replicas = new Set<KvReplica>()
  private advancing = false
  private sweeping = false
  private closed = false

  constructor(options: GcWorkerOptions) {
    this.options = options
    this.points = new GcPoints(options)
  }

  /** Call when the replica has staged a batch, or is new on this node. */
  track(replica: KvReplica): void {
    if (replica.machine.hasExpiringState) this.replicas.add(replica)
  }

  /**
   * Records that this node's list of protected timestamps was current `ageMs` ago; see `GcPoints`.
   */
  protectedTimestampsReceived(ageMs: number, wallMicros: number): void {
    this.points.protectedTimestampsReceived(ageMs, wallMicros)
  }

  /** Call once a second. */
  tick(): void {
    if (this.advancing) return
    this.advancing = true
    const sweep = (): void => {
      this.advancing = false
      if (!this.sweeping && !this.closed) void this.sweepAll()
    }
    runSliced(this.options.scheduler, this.advanceAll(), sweep, this.options.fatal)
  }

  close(): void {
    this.closed = true
  }

  private isCurrent(replica: KvReplica): boolean {
    return this.options.replicaOf(replica.shard) === replica
  }

  private *advanceAll(): Sliced<void> {
    let visited = 0
    for (const replica of [...this.replicas]) {
      if (++visited % SHARDS_PER_SLICE === 0) yield
      if (this.closed) return
      if (!this.isCurrent(replica) || !replica.machine.hasExpiringState)
        this.replicas.delete(replica)
      else if (replica.serving) this.points.advance(replica)
    }
  }

  private async sweepAll(): Promise<void> {
    this.sweeping = true
    try {
      let visited = 0
      for (const replica of [...this.replicas]) {
        if (++visited % SHARDS_PER_SLICE === 0) await nextTurn(this.options.scheduler)
        if (this.closed) return
        const { garbage, inherits } = replica.machine
        if (inherits.length > 0 && this.isCurrent(replica)) await this.copyParentLists(replica)
        const sweep = this.isCurrent(replica) ? garbage.begin() : undefined
        if (sweep === undefined) continue
        await this.sweep(replica, sweep)
      }
    } catch (error) {
      // The engine rejects reads during shutdown.
      if (!hasCode(error, 'SHUTTING_DOWN')) this.options.fatal(error)
    } finally {
      this.sweeping = false
    }
  }

  private async sweep(replica: KvReplica, sweep: Sweep): Promise<void> {
    const { engine, markDirty } = this.options
    const { garbage } = replica.machine
    const lists = await engine.iterate({ ...sweep.bounds, limit: LISTS_MAX })
    let taken = 0
    while (taken < lists.length && garbage.take(sweep, lists[taken]!)) {
      taken++
      await nextTurn(this.options.scheduler)
    }
    if (taken === lists.length && taken < LISTS_MAX) garbage.takenAll(sweep)
    await this.options.pacer.pace('garbageCollection', sweep.bytes + ROW_BYTES * sweep.rows)
    const keys = garbage.requestHeads(sweep)
    for (const some of slicesOf(keys, KEYS_PER_READ)) {
      garbage.fill(sweep, await engine.multiGet(some), this.options.keyIndex)
      if (sweep.awaited.length === 0) break
    }
    if (garbage.finish(sweep) && this.isCurrent(replica)) markDirty(replica.shard)
  }

  /**
   * Copies the entries that belong to the right-hand shard of a split from its parents' garbage
   * lists. This is idempotent, because the key of a copy is derived from that of its original. The
   * parents retain their lists until the copy is complete.
   */
  private async copyParentLists({ shard, machine }: KvReplica): Promise<void> {
    const { engine, replicaOf, markDirty } = this.options
    const { segment, descriptor, inherits } = machine
    for (const parent of inherits) {
      const bounds = shardTableBounds('garbage', segment, parent)
      for (let { gte } = bounds; ;) {
        const lists = await engine.iterate({ gte, lt: bounds.lt, limit: LISTS_MAX })
        const batch = new WriteBatch()
        for (const { key, value } of lists) {
          const part = partOfGarbageList(value, descriptor.range)
          if (part !== undefined) batch.put(underShard(key, shard), part)
          await nextTurn(this.options.scheduler)
        }
        if (batch.size > 0) await engine.write(batch)
        await this.options.pacer.pace('garbageCollection', batch.byteSize)
        const last = lists[LISTS_MAX - 1]
        if (last === undefined) break
        gte = Buffer.concat([last.key, Buffer.of(0)])
      }
      const source = replicaOf(parent)?.machine
      if (!hasAllLists(source, machine)) machine.garbage.listsLost()
      if (source?.segment === segment) source.garbage.listsCopied(shard)
      else await engine.write(new WriteBatch().deleteRange(bounds.gte, bounds.lt))
    }
    if (replicaOf(shard)?.machine !== machine) return
    machine.markGarbageListsCopied()
    markDirty(shard)
  }
}

/**
 * Whether a parent certainly still has its lists from before the split. They may be gone if its
 * replica was removed or replaced by a snapshot, or if it dropped a keyspace before the child did.
 */
function hasAllLists(parent: ShardMachine | undefined, child: ShardMachine): boolean {
  if (parent?.segment !== child.segment) return false
  return ![...child.keyspaces()].some((keyspace) => parent.wasDropped(keyspace))
}
