/**
 * Runs the background work of the key index, one job at a time: its build, the sweep of rows that
 * have no head, and its compaction. It also lets replica checks verify the index.
 */
import { hasCode, RingKvError } from '../../base/errors.ts'
import { PLACEMENT_SHARD, type KeyspaceId } from '../../base/ids.ts'
import { sleep } from '../../base/sleep.ts'
import type { ReplicaAlarm } from '../../net/peer/check-codec.ts'
import { INDEX_BOUNDS, indexKey, indexRowOfHead } from '../../shard/rows/index-rows.ts'
import type { IndexVerifier } from '../check/range-digests.ts'
import type { NodeContext } from '../context/node-context.ts'
import { buildIndex } from '../key-index/builder.ts'
import { sweepIndex } from '../key-index/sweeper.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { Store } from '../store/store.ts'

/** The build pauses below this multiple of `diskReserve`, before the node would reject writes. */
const RESERVE_FACTOR = 1.5
/** After a thorough sweep, the next one waits for this multiple of its duration. */
const REST_FACTOR = 20
/** Iterators step over deleted rows until a compaction. Fewer than this are not worth one. */
const DELETED_ROWS_MIN = 20_000
/** The index is compacted when its deleted rows reach this fraction of the node's keys. */
const DELETED_RATIO = 1 / 4

export type IndexedStore = Pick<Store, 'replica' | 'replicas' | 'rowOwners' | 'retireSegment'>

export class IndexWorker {
  private readonly context: NodeContext
  private readonly store: IndexedStore
  private readonly driver: Pick<RaftDriver, 'markDirty'>
  private isRunning = false
  private isClosed = false
  /** The index's `staleMarks` at the start of the last completed sweep. */
  private sweptMarks = 0
  private isThoroughWanted = false
  /** Monotonic time before which no thorough sweep starts. */
  private restUntilMs = 0

  constructor(context: NodeContext, store: IndexedStore, driver: IndexWorker['driver']) {
    this.context = context
    this.store = store
    this.driver = driver
  }

  /** Starts the job that is due, if none is running. */
  tick(): void {
    if (this.isRunning || this.isClosed) return
    const job = this.nextJob()
    if (job === undefined) return
    this.isRunning = true
    job.then(
      () => (this.isRunning = false),
      (error: unknown) => {
        if (!hasCode(error, 'SHUTTING_DOWN')) this.context.fatal(error)
      },
    )
  }

  close(): void {
    this.isClosed = true
  }

  /** The built fraction of the index. It is an estimate until it reaches 1. */
  get progress(): number {
    const { isComplete, build } = this.context.keyIndex
    if (build === undefined) return isComplete ? 1 : 0
    return Math.min(build.heads / Math.max(this.keyCount(), 1), 0.99)
  }

  /** Reports a build in progress. Only a repair is a problem. */
  alarms(): ReplicaAlarm[] {
    const { self: node, keyIndex } = this.context
    if (keyIndex.build === undefined) return []
    const paused = this.isDiskShort() ? ', paused until its disk has more free space' : ''
    const progress = `${Math.floor(this.progress * 100)}% done${paused}`
    const [kind, text] = keyIndex.build.isRepair
      ? (['key-index', `node ${node} is rebuilding its key index, which lacked a key`] as const)
      : (['building-index', `node ${node} is building its key index`] as const)
    return [{ kind, shard: PLACEMENT_SHARD, node, text: `${text}: ${progress}` }]
  }

  /**
   * Call in the turn in which a replica check takes its engine snapshot. Returns undefined if the
   * index need not have the keyspace's keys. A sweep then looks for extra rows.
   */
  verifier(keyspace: KeyspaceId): IndexVerifier | undefined {
    const { keyIndex } = this.context
    if (!keyIndex.serves(keyspace)) return undefined
    this.isThoroughWanted = true
    let isDamaged = false
    return async (snapshot, heads) => {
      if (isDamaged) return
      const rows = heads.map(({ key }) => indexRowOfHead(key))
      const tokens = await snapshot.multiGet(rows.map((row) => indexKey(row.segment, row)))
      isDamaged = rows.some(({ token }, at) => tokens[at]?.readUInt32BE() !== token)
      if (!isDamaged || !keyIndex.isComplete) return
      this.context.log('error', 'the key index lacks a key, and is rebuilt', { keyspace })
      keyIndex.rebuild()
      this.tick()
    }
  }

  private nextJob(): Promise<void> | undefined {
    const { keyIndex: index, rawEngine: engine, clock, scheduler, log } = this.context
    if (index.build !== undefined) {
      return buildIndex({
        index,
        engine,
        log,
        isDiskShort: () => this.isDiskShort(),
        pause: (ms) => this.unlessClosed(sleep(scheduler, ms)),
        pace: (heads) => this.unlessClosed(this.context.pacer.pace('indexBuild', heads)),
      })
    }
    const isThorough = this.isThoroughWanted && clock.monotonicMs() >= this.restUntilMs
    if (isThorough || index.staleMarks > this.sweptMarks) return this.sweep(isThorough)
    if (index.deletedRows < DELETED_ROWS_MIN) return undefined
    return index.deletedRows < this.keyCount() * DELETED_RATIO ? undefined : this.compact()
  }

  private async sweep(isThorough: boolean): Promise<void> {
    const { store, driver } = this
    const { keyIndex: index, rawEngine: engine, clock } = this.context
    const marks = index.staleMarks
    const startMs = clock.monotonicMs()
    if (isThorough) this.isThoroughWanted = false
    await sweepIndex(
      {
        index,
        engine,
        owners: () => store.rowOwners(),
        retireSegment: (segment) => store.retireSegment(segment),
        isPurged: (keyspace) => this.isPurged(keyspace),
        markDirty: (machine) => {
          if (store.replica(machine.shard)?.machine === machine) driver.markDirty(machine.shard)
        },
        pace: async (rows) => {
          await this.unlessClosed(this.context.pacer.pace('indexSweep', rows))
          // A repair must not wait for the end of a long sweep.
          if (index.build !== undefined) await this.nextJob()
        },
      },
      isThorough,
    )
    const endMs = clock.monotonicMs()
    if (isThorough) this.restUntilMs = endMs + (endMs - startMs) * REST_FACTOR
    if (marks > this.sweptMarks) await index.staleRowsRemoved(marks)
    this.sweptMarks = marks
  }

  private async compact(): Promise<void> {
    const { keyIndex } = this.context
    keyIndex.deletedRows = 0
    await this.context.rawEngine.compact(INDEX_BOUNDS.gte, INDEX_BOUNDS.lt)
  }

  private isPurged(keyspace: KeyspaceId): boolean {
    if (!this.context.cluster.view.isDropped(keyspace)) return false
    for (const { machine } of this.store.replicas()) {
      for (const held of machine.keyspaces()) if (held === keyspace) return false
    }
    return true
  }

  private isDiskShort(): boolean {
    const { config } = this.context
    return this.context.resources().diskFreeBytes < config.diskReserve * RESERVE_FACTOR
  }

  private keyCount(): number {
    let count = 0
    for (const { machine } of this.store.replicas()) {
      for (const { keys } of machine.usage()) count += keys
    }
    return count
  }

  private async unlessClosed(wait: Promise<void>): Promise<void> {
    await wait
    if (this.isClosed) throw new RingKvError('SHUTTING_DOWN', 'the node is stopping')
  }
}
