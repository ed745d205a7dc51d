/**
 * Runs the background work of the node's indexes, one job at a time: following the definitions of
 * collections, builds, the sweep of rows that no head needs, and compactions. It also lets replica
 * checks verify the indexes.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { PLACEMENT_SHARD, type KeyspaceId } from '../../../base/ids.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { Keyspace } from '../../../placement/state/keyspaces.ts'
import type { KeyBounds } from '../../../shard/rows/keys.ts'
import type { IndexVerifier } from '../check/range-digests.ts'
import { diskReserveOf } from '../../common/context/environment.ts'
import type { StoreContext } from '../store-context.ts'
import { IndexBuilder } from '../indexes/builder.ts'
import { hasRowsOf } from '../indexes/check.ts'
import type { IndexDefinition } from '../indexes/field-index.ts'
import type { LocalIndex } from '../indexes/local-index.ts'
import { sweepIndex, type RowOwner } from '../indexes/sweeper.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Store } from '../lifecycle/store.ts'

/** The build pauses this fraction of `diskReserve` above the reserve, before writes fail. */
const RESERVE_MARGIN = 0.5
/** A thorough or repeated sweep waits for this multiple of the duration of the last one. */
const REST_FACTOR = 20
/** Iterators step over deleted rows until a compaction. Fewer than this are not worth one. */
const DELETED_ROWS_MIN = 20_000
/** An index is compacted when its deleted rows reach this fraction of the keys. */
const DELETED_RATIO = 1 / 4
/** A dropped index with fewer bytes than this is left to the engine's own compactions. */
const DROPPED_BYTES_MIN = 1 << 20
/** An index is probed for a run of deleted rows whenever it has lost this many. */
const PROBE_ROWS = 1000

export type IndexedStore = Pick<Store, 'replica' | 'replicas' | 'rowOwners' | 'retireSegment'>

export class IndexWorker {
  private readonly context: StoreContext
  private readonly store: IndexedStore
  private readonly driver: Pick<RaftDriver, 'markDirty' | 'pump'>
  private readonly builder: IndexBuilder
  private isRunning = false
  private isClosed = false
  /** The index's `staleMarks` at the start of the last sweep. */
  private sweptMarks = 0
  /** Whether that sweep had to pass over rows that may be stale. */
  private isIncomplete = false
  private isThoroughWanted = false
  /** Monotonic time before which no sweep is repeated, and no thorough one starts. */
  private restUntilMs = 0

  constructor(context: StoreContext, store: IndexedStore, driver: IndexWorker['driver']) {
    this.context = context
    this.store = store
    this.driver = driver
    const { engine, keyIndex, cluster, pacer, log } = context
    this.builder = new IndexBuilder({
      engine,
      log,
      earlierWrites: () => keyIndex.earlierWrites(),
      isDiskShort: () => this.isDiskShort(),
      pace: (heads) => this.unlessClosed(pacer.pace('indexBuild', heads)),
    })
    cluster.onChange(({ full, keyspaces, droppedKeyspaces }) => {
      if (!full && keyspaces.length + droppedKeyspaces.length === 0) return
      const definitions = cluster.view.allKeyspaces().flatMap(definitionsOf)
      keyIndex.fields.define(definitions, cluster.view.version)
      if (definitions.length > 0) this.tick()
    })
  }

  /** Starts the job that is due, if none is running. */
  tick(): void {
    if (this.isRunning || this.isClosed) return
    const job = this.nextJob()
    if (job === undefined) return
    this.isRunning = true
    job.then(
      () => {
        this.isRunning = false
        if (this.canBuild()) this.tick()
      },
      (error: unknown) => {
        if (!hasCode(error, 'SHUTTING_DOWN')) this.context.fatal(error)
      },
    )
  }

  close(): void {
    this.isClosed = true
  }

  /** The built fraction of the key index. It is an estimate until it reaches 1. */
  get progress(): number {
    const { keyIndex } = this.context
    if (keyIndex.build === undefined && !keyIndex.isComplete) return 0
    return keyIndex.progress(this.store.replicas())
  }

  /** The same for an index of a collection; 0 if this node has not started to build it. */
  progressOf(definition: IndexDefinition): number {
    const index = this.context.keyIndex.fields.find(definition)
    return index === undefined || index.isDropped ? 0 : index.progress(this.store.replicas())
  }

  /** Reports the build of the key index, and repairs. Only a repair is a problem. */
  alarms(): ReplicaAlarm[] {
    const { keyIndex } = this.context
    return keyIndex
      .all()
      .filter((index) => (index === keyIndex ? index.build : index.build?.isRepair))
      .map((index) => this.alarmOf(index))
  }

  private alarmOf(index: LocalIndex): ReplicaAlarm {
    const { self: node } = this.context
    const paused = this.isDiskShort() ? ', paused until its disk has more free space' : ''
    const progress = `${Math.floor(index.progress(this.store.replicas()) * 100)}% done${paused}`
    const [kind, text] = index.build!.isRepair
      ? (['key-index', `node ${node} is rebuilding its ${index.name}, which lacked a key`] as const)
      : (['building-index', `node ${node} is building its ${index.name}`] as const)
    return { kind, shard: PLACEMENT_SHARD, node, text: `${text}: ${progress}` }
  }

  /**
   * Call in the turn in which a replica check takes its engine snapshot. Returns undefined if no
   * index need have the keyspace's keys. A sweep then looks for extra rows.
   */
  verifier(keyspace: KeyspaceId): IndexVerifier | undefined {
    const unrefuted = new Set(this.context.keyIndex.all().filter((each) => each.serves(keyspace)))
    if (unrefuted.size === 0) return undefined
    this.isThoroughWanted = true
    const { removedUpTo } = this.context.keyIndex.fields.expired
    return async (snapshot, heads) => {
      for (const index of unrefuted) {
        if (await hasRowsOf(index, snapshot, heads, removedUpTo)) continue
        unrefuted.delete(index)
        if (!index.serves(keyspace)) continue
        this.context.log('error', `the ${index.name} lacks a key, and is rebuilt`, { keyspace })
        index.rebuild()
        this.tick()
      }
    }
  }

  private nextJob(): Promise<void> | undefined {
    const { keyIndex, clock } = this.context
    if (this.canBuild()) return this.complete()
    const dropped = keyIndex.fields.uncompacted.shift()
    if (dropped !== undefined) return this.compactDropped(dropped)
    const isRested = clock.monotonicMs() >= this.restUntilMs
    const isThorough = isRested && (this.isThoroughWanted || keyIndex.hasInheritedRows)
    if (isThorough || (isRested && this.isIncomplete) || keyIndex.staleMarks > this.sweptMarks)
      return this.sweep(isThorough)
    const sparse = keyIndex.all().find((index) => {
      const { deletedRows } = index.table
      if (deletedRows < DELETED_ROWS_MIN) return false
      return deletedRows >= index.keyCount(this.store.replicas()) * DELETED_RATIO
    })
    return sparse ? this.compact(sparse) : this.probeDeletions()
  }

  /**
   * Reads where an index has lost many rows. If they form a run, the engine then finds that read
   * slow and compacts them (storage/deleted-runs.ts), possibly before a query meets them.
   */
  private probeDeletions(): Promise<void> | undefined {
    const { keyIndex, rawEngine } = this.context
    const keys = keyIndex.all().flatMap(({ table }) => {
      if (table.deletedSinceProbe < PROBE_ROWS) return []
      table.deletedSinceProbe = 0
      return [table.lastDeleted!]
    })
    if (keys.length === 0) return undefined
    const snapshot = rawEngine.snapshot()
    const reads = keys.flatMap((key) => [
      snapshot.iterate({ gte: key, lt: Buffer.from([key[0]! + 1]), limit: 1 }),
      snapshot.iterate({ gte: key.subarray(0, 1), lt: key, limit: 1, reverse: true }),
    ])
    return Promise.all(reads).then(() => snapshot.close())
  }

  /** A paused build does not count: the other jobs free the space that it waits for. */
  private canBuild(): boolean {
    const { keyIndex } = this.context
    return keyIndex.fields.hasChanges || keyIndex.all().some((it) => this.builder.canAdvance(it))
  }

  /** Resolves when the node has exactly the defined indexes, and all are built or paused. */
  private async complete(): Promise<void> {
    const { keyIndex } = this.context
    while (this.canBuild()) {
      const { fields } = keyIndex
      await this.unlessClosed(
        fields.hasChanges ? fields.applyChanges() : this.builder.step(keyIndex.all()),
      )
    }
  }

  private async sweep(isThorough: boolean): Promise<void> {
    const { store, driver } = this
    const { keyIndex, engine, rawEngine, clock } = this.context
    const marks = keyIndex.staleMarks
    const startMs = clock.monotonicMs()
    if (isThorough) this.isThoroughWanted = false
    const hasStaleRows = marks > this.sweptMarks || this.isIncomplete
    let hasPassedOver = keyIndex.hasInheritedRows && !isThorough
    const owners = (): RowOwner => {
      const ownerOf = store.rowOwners()
      return (row) => {
        const owner = ownerOf(row)
        hasPassedOver ||= owner === 'busy'
        return owner
      }
    }
    for (const index of keyIndex.all()) {
      await sweepIndex(
        {
          index,
          engine: index.readsValues ? engine : rawEngine,
          earlierWrites: () => keyIndex.earlierWrites(),
          owners,
          retireSegment: (segment) => store.retireSegment(segment),
          isPurged: (keyspace) => this.isPurged(keyspace),
          markDirty: (machine) => {
            if (store.replica(machine.shard)?.machine === machine) driver.markDirty(machine.shard)
          },
          pace: async (rows) => {
            await this.unlessClosed(this.context.pacer.pace('indexSweep', rows))
            // A build must not wait for the end of a long sweep.
            await this.complete()
          },
        },
        isThorough,
      )
    }
    const endMs = clock.monotonicMs()
    this.sweptMarks = marks
    this.isIncomplete = hasStaleRows && hasPassedOver
    if (isThorough || this.isIncomplete)
      this.restUntilMs = Math.max(this.restUntilMs, endMs + (endMs - startMs) * REST_FACTOR)
    if (!hasStaleRows || this.isIncomplete) return
    // The deletes that replicas have taken over must reach the engine before the mark goes.
    if (isThorough) await this.unlessClosed(driver.pump.caughtUp())
    await keyIndex.staleRowsRemoved(marks)
  }

  private async compact({ table }: LocalIndex): Promise<void> {
    table.deletedRows = 0
    for (const { gte, lt } of table.allBounds) await this.context.rawEngine.compact(gte, lt)
  }

  private async compactDropped({ gte, lt }: KeyBounds): Promise<void> {
    const { rawEngine: engine } = this.context
    if ((await engine.approximateSize(gte, lt)) >= DROPPED_BYTES_MIN)
      await engine.compact(gte, lt, 0)
  }

  private isPurged(keyspace: KeyspaceId): boolean {
    if (!this.context.cluster.view.isDropped(keyspace)) return false
    for (const { machine } of this.store.replicas()) {
      for (const held of machine.keyspaces()) if (held === keyspace) return false
    }
    return true
  }

  isDiskShort(): boolean {
    return isTooFullToBuild(this.context)
  }

  private async unlessClosed(wait: Promise<void>): Promise<void> {
    await wait
    if (this.isClosed) throw new RingKvError('SHUTTING_DOWN', 'the node is stopping')
  }
}

function definitionsOf({ id: keyspace, collections = [] }: Keyspace): IndexDefinition[] {
  return collections.flatMap(({ prefix, indexes }) =>
    indexes.map(({ fields, types }) => ({ keyspace, prefix, fields, types })),
  )
}

export function isTooFullToBuild(node: Parameters<typeof diskReserveOf>[0]): boolean {
  const margin = node.config.diskReserve * RESERVE_MARGIN
  return node.resources().diskFreeBytes < diskReserveOf(node) + margin
}
