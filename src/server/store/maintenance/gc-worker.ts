/**
 * The MVCC garbage collection worker of a node.
 *
 * Once a second it visits the replicas that may have garbage, and advances their GC points, the
 * counterpart of TiKV's GC safe point (replica/gc-points.ts). Leaders and followers alike then
 * delete the rows that the GC point has passed, in sweeps of bounded size. No table is scanned:
 * _garbage lists_, an index in the engine that is written as rows become obsolete, name the rows to
 * delete. The replicas take turns, and each is swept again as soon as the engine has its deletes.
 *
 * The pacer limits the rate of sweeps, but no fixed rate suits every load. While collection is
 * behind, the writes therefore earn it _credit_: for each byte that they add to the lists, sweeps
 * may read two without being paced. More credit also makes a sweep larger rather than longer, so
 * that it keeps up when each turn of the event loop admits many writes.
 *
 * At any await, a replica may close or have its state machine replaced by a snapshot. The sweep of
 * the old state machine then has no effect, and the garbage lists still record what is left to
 * delete.
 */
import { hasCode } from '../../../base/errors.ts'
import type { Segment, ShardId } from '../../../base/ids.ts'
import { nextTurn } from '../../../base/sleep.ts'
import { SHARDS_PER_SLICE, runSliced, type Sliced } from '../../../base/sliced.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import { neededBySweep, type Garbage, type Sweep } from '../../../shard/state/garbage.ts'
import { partOfGarbageList } from '../../../shard/state/garbage-lists.ts'
import { shardTableBounds, underShard, type KeyBounds } from '../../../shard/rows/keys.ts'
import { rangeAfter, rowBytes, type Row } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { StoreContext } from '../store-context.ts'
import { KEYS_PER_READ } from '../replica/read/engine-rows.ts'
import { GcPoints, type GcPointsOptions } from '../replica/gc-points.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/**
 * Number of replicas that are swept together. Beside writes, background work has one engine thread,
 * and reads that start together take one trip to it.
 */
const GROUP_SIZE = 16
/** Bytes of garbage lists that a group reads without credit, and that one sweep reads at most. */
const LIST_BYTES = { min: 64 << 10, max: 1 << 20 }
/** A group decodes its lists in about this many turns of the event loop. */
const TURNS_PER_GROUP = 4
/** Limits for the lists of one round trip to the engine. A list has up to 16 KiB. */
const LISTS_PER_TRIP = { min: 2, max: 512 }
/** A read of heads has at most one key for this many bytes that the group may read of its lists. */
const LIST_BYTES_PER_KEY = 256
/** A read of heads with large values ends at this many bytes. */
const READ_BYTES_MAX = 8 << 20
/** For the pacer, a deleted row costs the size of its key plus this many bytes. */
const ROW_BYTES = 64
/** The lag from which collection is behind. Below it, the lag is that of ticks and messages. */
const BEHIND_MS = 5_000
/** Credit for each byte that writes have listed. Above 1, a backlog shrinks under any load. */
const CREDIT_RATIO = 2
const CREDIT_BYTES_MAX = 2 * LIST_BYTES.max

/** How long ago a node's oldest garbage should have been collected, and the shard that has it. */
export interface GcLag {
  readonly ms: number
  readonly shard?: ShardId
}

interface ReplicaSweep {
  readonly replica: KvReplica
  /** Of the state machine that the replica had when the sweep began. */
  readonly garbage: Garbage
  readonly sweep: Sweep
}

interface Page {
  readonly lists: readonly Row[]
  /** Whether more lists may follow in its range. */
  readonly isFull: boolean
}

export interface GcWorkerOptions
  extends
    Pick<StoreContext, 'engine' | 'keyIndex' | 'scheduler' | 'pacer' | 'fatal'>,
    GcPointsOptions {
  readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** Called when the shard's state machine has rows for the next engine batch. */
  readonly markDirty: (shard: ShardId, isUrgent: boolean) => void
  readonly deleteOrphanedLists: (segment: Segment, parents: readonly ShardId[]) => void
}

export class GcWorker {
  private readonly options: GcWorkerOptions
  private readonly points: GcPoints
  /** The replicas that may have garbage. */
  private readonly replicas = new Set<KvReplica>()
  /** The replicas that wait for a sweep, and for the lists of their parents, in order. */
  private readonly due = new Set<KvReplica>()
  private readonly inheriting = new Set<KvReplica>()
  /** Those of the two queues that are being worked off. */
  private readonly draining = new Set<Set<KvReplica>>()
  private lastLag: GcLag = { ms: 0 }
  /** Bytes of lists that may be swept without the pacer. */
  private credit = 0
  /** The mean size of the lists that were read last, in bytes. */
  private listBytes = LIST_BYTES.min
  private advancing = false
  private closed = false

  constructor(options: GcWorkerOptions) {
    this.options = options
    this.points = new GcPoints(options)
  }

  /** As of the last tick. */
  get lag(): GcLag {
    return this.lastLag
  }

  /** Call when the replica has staged a batch, or is new on this node. */
  track(replica: KvReplica): void {
    const { machine } = replica
    if (machine.hasExpiringState) this.replicas.add(replica)
    const earned = CREDIT_RATIO * machine.garbage.takeListedBytes()
    if (this.lastLag.ms >= BEHIND_MS) this.credit = Math.min(this.credit + earned, CREDIT_BYTES_MAX)
  }

  /** Call when the engine has written a batch of the replica, and garbage is still due. */
  enqueue(replica: KvReplica): void {
    this.due.add(replica)
    this.startSweeps()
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
      this.startSweeps()
      void this.drain(this.inheriting, 1, ([replica]) => this.copyParentLists(replica!))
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
    let lag: GcLag = { ms: 0 }
    for (const replica of [...this.replicas]) {
      if (++visited % SHARDS_PER_SLICE === 0) yield
      if (this.closed) return
      const { machine, shard } = replica
      if (!this.isCurrent(replica) || !machine.hasExpiringState) {
        this.replicas.delete(replica)
        continue
      }
      this.points.advance(replica)
      const ms = this.points.lagMicros(replica) / 1000
      if (ms > lag.ms) lag = { ms, shard }
      if (machine.inherits.length > 0) this.inheriting.add(replica)
      else if (machine.garbage.isDue) this.due.add(replica)
    }
    this.lastLag = lag
    if (lag.ms < BEHIND_MS && this.draining.size === 0) this.credit = 0
  }

  private startSweeps(): void {
    void this.drain(this.due, GROUP_SIZE, (replicas) => this.sweep(replicas))
  }

  /** Passes the replicas of a queue to `work`, up to `size` at a time, until it is empty. */
  private async drain(
    queue: Set<KvReplica>,
    size: number,
    work: (replicas: readonly KvReplica[]) => Promise<void>,
  ): Promise<void> {
    if (this.draining.has(queue)) return
    this.draining.add(queue)
    try {
      while (queue.size > 0) {
        await nextTurn(this.options.scheduler)
        if (this.closed) return
        const group: KvReplica[] = []
        for (const replica of queue) {
          queue.delete(replica)
          if (this.isCurrent(replica) && group.push(replica) === size) break
        }
        if (group.length > 0) await work(group)
      }
    } catch (error) {
      // The engine rejects reads during shutdown.
      if (!hasCode(error, 'SHUTTING_DOWN')) this.options.fatal(error)
    } finally {
      this.draining.delete(queue)
    }
  }

  private async sweep(replicas: readonly KvReplica[]): Promise<void> {
    const group = replicas.flatMap((replica): ReplicaSweep[] => {
      const { garbage, inherits } = replica.machine
      const sweep = inherits.length === 0 ? garbage.begin() : undefined
      return sweep === undefined ? [] : [{ replica, garbage, sweep }]
    })
    if (group.length === 0) return
    const allowance = this.allowance(group.length)
    const bytes = await this.takeLists(group, allowance)
    const cost = group.reduce((sum, { sweep }) => sum + sweep.bytes + ROW_BYTES * sweep.rows, 0)
    await this.pace(bytes, cost)
    await this.readHeads(group, allowance / LIST_BYTES_PER_KEY)
    for (const { replica, garbage, sweep } of group) {
      const hasDeletes = garbage.finish(sweep)
      if (!this.isCurrent(replica)) continue
      if (hasDeletes) this.options.markDirty(replica.shard, garbage.isDue)
      // After a restart, the first sweep of each keyspace may only learn when its lists are due.
      else if (sweep.from === 0 && garbage.isDue) this.due.add(replica)
    }
  }

  /** Passes due lists to the sweeps, which share `allowance` equally. Returns their bytes. */
  private async takeLists(group: readonly ReplicaSweep[], allowance: number): Promise<number> {
    const reads = group.map(({ sweep: { bounds, undueFrom } }) =>
      Promise.all([
        this.readLists({ gte: bounds.gte, lt: undueFrom }, allowance / group.length),
        // The first of the other lists tells when the next sweep is due.
        this.options.engine.iterate({ gte: undueFrom, lt: bounds.lt, limit: 1 }),
      ]),
    )
    const pages = await Promise.all(reads)
    const steps = pages.flatMap(([{ lists, isFull }, next], i) =>
      [...lists, ...(isFull ? [] : next)].map((list) => ({ list, ...group[i]! })),
    )
    for (const slice of slicesOfLists(steps, allowance)) {
      for (const { garbage, sweep, list } of slice) garbage.take(sweep, list)
      await nextTurn(this.options.scheduler)
    }
    for (const [i, [{ isFull }, next]] of pages.entries())
      if (!isFull && next.length === 0) group[i]!.garbage.takenAll(group[i]!.sweep)
    return valueBytesOf(pages.flatMap(([{ lists }]) => lists.map(({ value }) => value)))
  }

  /** Reads the heads that the lists name. The reads grow while their values are small. */
  private async readHeads(group: readonly ReplicaSweep[], keysMax: number): Promise<void> {
    const { engine, keyIndex } = this.options
    for (const { garbage, sweep } of group) garbage.requestHeads(sweep)
    for (let count = KEYS_PER_READ; ;) {
      const keys: Buffer[] = []
      for (const { sweep } of group)
        for (const { key } of sweep.awaited.slice(0, count - keys.length)) keys.push(key)
      if (keys.length === 0) return
      const values = await engine.multiGet(keys, READ_BYTES_MAX, neededBySweep(keyIndex))
      const fitting = (values.length * READ_BYTES_MAX) / Math.max(1, 4 * valueBytesOf(values))
      count = Math.max(KEYS_PER_READ, Math.floor(Math.min(fitting, 4 * count, keysMax)))
      for (const { garbage, sweep } of group)
        garbage.fill(sweep, values.splice(0, sweep.awaited.length), keyIndex)
    }
  }

  private async readLists(bounds: KeyBounds, allowance: number): Promise<Page> {
    const { min, max } = LISTS_PER_TRIP
    const maxBytes = Math.ceil(allowance)
    const rowsPerTrip = Math.min(Math.max(Math.ceil(maxBytes / this.listBytes), min), max)
    const lists = await this.options.engine.iterate({ ...bounds, maxBytes, rowsPerTrip })
    const bytes = lists.reduce((sum, list) => sum + rowBytes(list), 0)
    if (lists.length > 0) this.listBytes = bytes / lists.length
    return { lists, isFull: bytes >= maxBytes }
  }

  /** The bytes of lists that this many replicas may read together. */
  private allowance(replicas: number): number {
    return Math.min(Math.max(this.credit, LIST_BYTES.min), replicas * LIST_BYTES.max)
  }

  /** Pays for `bytes` of lists with credit, and has the pacer delay the rest of their `cost`. */
  private async pace(bytes: number, cost: number): Promise<void> {
    const unpaid = Math.max(0, bytes - this.credit)
    this.credit -= bytes - unpaid
    if (unpaid > 0) await this.options.pacer.pace('garbageCollection', (cost * unpaid) / bytes)
  }

  /**
   * Copies the entries that belong to the right-hand shard of a split from its parents' garbage
   * lists. This is idempotent, because the key of a copy is derived from that of its original. The
   * parents retain their lists until the copy is complete.
   */
  private async copyParentLists(replica: KvReplica): Promise<void> {
    const { engine, replicaOf, markDirty, deleteOrphanedLists } = this.options
    const { shard, machine } = replica
    const { segment, descriptor, inherits } = machine
    // A tick has queued it again during its copy.
    if (inherits.length === 0) return
    for (const parent of inherits) {
      const bounds = shardTableBounds('garbage', segment, parent)
      for (let rest = bounds; ;) {
        const allowance = this.allowance(1)
        const { lists, isFull } = await this.readLists(rest, allowance)
        const batch = new WriteBatch()
        for (const slice of slicesOfLists(
          lists.map((list) => ({ list })),
          allowance,
        )) {
          for (const { list } of slice) {
            const part = partOfGarbageList(list.value, descriptor.range)
            if (part !== undefined) batch.put(underShard(list.key, shard), part)
          }
          await nextTurn(this.options.scheduler)
        }
        // Its rows may have been deleted already, and nothing would delete these.
        if (replica.isClosed) return
        if (batch.size > 0) await engine.write(batch)
        await this.pace(valueBytesOf(lists.map(({ value }) => value)), batch.byteSize)
        if (!isFull) break
        rest = rangeAfter(rest, lists.at(-1)!)
      }
      // Once it is released, the parent may be removed, and a crash does not bring its lists back.
      await engine.sync()
      const source = replicaOf(parent)?.machine
      if (!hasAllLists(source, machine)) machine.garbage.listsLost()
      if (source?.segment === segment) source.garbage.listsCopied(shard)
    }
    if (replicaOf(shard)?.machine !== machine) return
    machine.markGarbageListsCopied()
    markDirty(shard, false)
    deleteOrphanedLists(segment, inherits)
  }
}

/** Divides work on lists into the parts for one turn of the event loop each. */
function* slicesOfLists<Step extends { readonly list: Row }>(
  steps: readonly Step[],
  allowance: number,
): Generator<Step[]> {
  for (let next = 0; next < steps.length;) {
    const first = next
    for (let bytes = 0; next < steps.length && bytes < allowance / TURNS_PER_GROUP; next++)
      bytes += rowBytes(steps[next]!.list)
    yield steps.slice(first, next)
  }
}

function valueBytesOf(values: readonly (Buffer | undefined)[]): number {
  return values.reduce((sum, value) => sum + (value?.length ?? 0), 0)
}

/**
 * Whether a parent certainly still has its lists from before the split. They may be gone if its
 * replica was removed or replaced by a snapshot, or if it dropped a keyspace before the child did.
 */
function hasAllLists(parent: ShardMachine | undefined, child: ShardMachine): boolean {
  if (parent?.segment !== child.segment) return false
  return ![...child.keyspaces()].some((keyspace) => parent.wasDropped(keyspace))
}
