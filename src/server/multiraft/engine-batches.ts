/**
 * Writes the effects of applied entries to the engine, for all shards of a node
 * (docs/design/03-storage.md "Applying and durability"). The apply pump says which shards have
 * some.
 *
 * Effects stay in each machine's memory for a while before they are sealed into an engine batch: a
 * row that changes again, or goes, meanwhile costs nothing, and what a shard repeats in each batch
 * (its row of meta and its marks) is shared by more. A batch takes the shards that are due, oldest
 * first, until it is large enough: small batches make every row dearer, and large ones would stop
 * the event loop while they are made. Shards that became dirty together are due together. So
 * batches that no caller waits for are spread over the steps of the delay: all at once would keep
 * requests waiting (docs/decisions/0018).
 *
 * Where more than one batch gathers, the oldest shards go before their time, so that each has one
 * turn in a delay (docs/decisions/0043, 0051).
 *
 * Invariants: a batch holds whole entries only, each shard's applied index with its effects, so the
 * engine always holds a consistent prefix per shard. An entry counts as durable only when the batch
 * that held it had been written *before* an engine flush was called that has since resolved.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import type { Engine } from '../../storage/engine.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import type { ReplicatedState } from './replicated-state.ts'

/** A shard whose effects go into the batches. */
export interface BatchTarget {
  readonly state: ReplicatedState
  /** The engine holds everything up to this index, and it survives a power loss. */
  durablyApplied(index: number): void
}

/** What the engine has of one shard, and what it lacks. */
export class BatchLane<Target extends BatchTarget = BatchTarget> {
  readonly target: Target
  removed = false
  /** True while a snapshot takes the place of the state. */
  held = false
  /** True while it has effects that no batch holds yet. */
  dirty = false
  /** The step in which it became dirty. */
  dirtySince = 0
  /** Rises with every lane that becomes dirty. */
  dirtyOrder = 0
  /** Bytes of the effects that no batch holds yet, or of their entries if those are more. */
  unsealedBytes = 0
  /** Applied index as of the last batch that the engine holds. */
  writtenIndex: number
  /** Applied index as of the batch being written. */
  writingIndex: number
  /** Applied index as of the last checkpoint; -1 before the first one. */
  durableIndex = -1

  constructor(target: Target) {
    this.target = target
    this.writtenIndex = this.writingIndex = target.state.appliedIndex
  }
}

export interface BatchOptions {
  readonly scheduler: Scheduler
  /**
   * Effects of a shard gather for so long before they are written, unless a caller waits or much
   * has gathered.
   */
  readonly writeDelayMs: number
  /** This much applied is written without waiting. */
  readonly writeBytes: number
  /**
   * Apply pauses while this many bytes have been applied and are not yet in a batch
   * being written.
   */
  readonly maxUnsealedBytes: number
  /** Bytes written to the engine after which a durable checkpoint is made. */
  readonly checkpointBytes: number
  /** Called at the end of each batch: what else it has to hold. */
  readonly completeBatch?: (batch: WriteBatch) => void
  /** The environment failed; the node must stop. */
  readonly fatal: (error: unknown) => void
}

interface EngineBatchesOptions extends BatchOptions {
  /** Of all shards that are here. */
  readonly lanes: ReadonlyMap<unknown, BatchLane>
  /** The engine has taken a batch: a pause of apply may end. */
  readonly written: () => void
}

/** Steps of the write delay: in each, what became dirty one delay before is written. */
const STEPS = 32
/** A batch with so many rows takes no further shard: the event loop stands while it is made. */
const BATCH_ROWS = 500
/** A shard with so many rows is due. Its rows cannot be divided among batches. */
const SHARD_ROWS = 4000
/** Both bounds in bytes. A batch is in memory three times while it is written. */
const BATCH_BYTES = 2 * 2 ** 20

function isFull({ target, unsealedBytes }: BatchLane): boolean {
  return target.state.unsealedRows >= SHARD_ROWS || unsealedBytes >= BATCH_BYTES
}

/** Waits for the lanes that had become dirty up to `dirtyOrder`, and for the write in flight. */
interface Waiter {
  readonly dirtyOrder: number
  /** Batches shall follow each other without a pause. */
  readonly inHaste: boolean
  readonly done: () => void
}

export class EngineBatches {
  private readonly engine: Engine
  private readonly options: EngineBatchesOptions
  /** In the order in which they became dirty. */
  private dirtyLanes: BatchLane[] = []
  private unsealedBytes = 0
  private writing = false
  private step = 0
  private lastDirtyOrder = 0
  /** Some lane is due before its time. */
  private someFull = false
  /** So many lanes should have had their turn by now, and have not. */
  private owed = 0
  /** Runs while some lane is dirty. */
  private stepTimer: Timer | undefined
  private closed = false
  private sequence = 0
  private bytesSinceCheckpoint = 0
  private checkpointing: Promise<void> | undefined
  private waiters: Waiter[] = []

  constructor(engine: Engine, options: EngineBatchesOptions) {
    this.engine = engine
    this.options = options
  }

  /** Whether apply must pause until the engine has taken the batch that is being written. */
  get isBehind(): boolean {
    return this.writing && this.unsealedBytes > this.options.maxUnsealedBytes
  }

  /** An entry of so many bytes was applied. */
  applied(lane: BatchLane, bytes: number): void {
    this.markDirty(lane)
    const more = Math.max(bytes, lane.target.state.unsealedBytes - lane.unsealedBytes)
    lane.unsealedBytes += more
    this.unsealedBytes += more
    if (isFull(lane)) this.someFull = true
  }

  /** The lane's state has something for the engine. */
  markDirty(lane: BatchLane): void {
    if (lane.dirty) return
    lane.dirty = true
    lane.dirtySince = this.step
    lane.dirtyOrder = ++this.lastDirtyOrder
    this.dirtyLanes.push(lane)
    this.startStep()
  }

  /** The lane's state is another one now; the engine holds all of it. */
  replaced(lane: BatchLane): void {
    this.markClean(lane)
    this.dirtyLanes = this.dirtyLanes.filter((other) => other !== lane)
    lane.writtenIndex = lane.writingIndex = lane.target.state.sealedIndex
    lane.durableIndex = -1
  }

  /** Writes the next batch now if it should not wait for its step. */
  writeIfPressed(): void {
    if (this.isUrgent || this.someFull || this.owed >= 1) this.write()
  }

  /**
   * No timer runs any more: what is dirty is written now. Resolves when the engine may be closed: a
   * checkpoint under way still needs it.
   */
  async close(): Promise<void> {
    this.closed = true
    this.stepTimer?.cancel()
    this.stepTimer = undefined
    this.write()
    await this.checkpointing
  }

  /** Resolves when the engine holds everything that has been applied up to now. */
  caughtUp(): Promise<void> {
    return this.writtenUpToNow(true)
  }

  /** Makes everything applied so far durable in the engine, at the pace of its writes. */
  checkpoint(): Promise<void> {
    this.checkpointing ??= this.makeCheckpoint().finally(() => {
      this.checkpointing = undefined
    })
    return this.checkpointing
  }

  private writtenUpToNow(inHaste: boolean): Promise<void> {
    if (this.dirtyLanes.length === 0 && !this.writing) return Promise.resolve()
    const dirtyOrder = this.lastDirtyOrder
    const written = new Promise<void>((done) => this.waiters.push({ dirtyOrder, inHaste, done }))
    if (this.isUrgent) this.write()
    return written
  }

  private markClean(lane: BatchLane): void {
    lane.dirty = false
    this.unsealedBytes -= lane.unsealedBytes
    lane.unsealedBytes = 0
  }

  private startStep(): void {
    if (this.stepTimer !== undefined || this.closed) return
    this.stepTimer = this.options.scheduler.after(this.options.writeDelayMs / STEPS, () => {
      this.stepTimer = undefined
      this.step++
      this.owe()
      this.write()
      if (this.dirtyLanes.length > 0) this.startStep()
    })
  }

  /** Where more than one batch has gathered, each step is the turn of its share of the lanes. */
  private owe(): void {
    // A slow write is not followed by a rush.
    if (this.writing) return
    let rows = 0
    for (const { target } of this.dirtyLanes) rows += target.state.unsealedRows
    this.owed = rows > BATCH_ROWS ? this.owed + this.dirtyLanes.length / STEPS : 0
  }

  /** A caller waits for the engine, much has gathered, or no timer will come. */
  private get isUrgent(): boolean {
    const isAwaited = this.waiters.some(({ inHaste }) => inHaste)
    return isAwaited || this.closed || this.unsealedBytes >= this.options.writeBytes
  }

  /** Takes as many of the lanes that are due as make a batch. */
  private takeDueLanes(): BatchLane[] {
    const { isUrgent } = this
    const dueSince = this.step - STEPS
    const taken: BatchLane[] = []
    const left: BatchLane[] = []
    let rows = 0
    let bytes = 0
    this.someFull = false
    for (const lane of this.dirtyLanes) {
      const isLaneFull = isFull(lane)
      const isOwed = taken.length + 1 <= this.owed
      const isDue = isUrgent || isOwed || isLaneFull || lane.dirtySince <= dueSince
      if (isDue && rows < BATCH_ROWS && bytes < BATCH_BYTES) {
        taken.push(lane)
        rows += lane.target.state.unsealedRows
        bytes += lane.unsealedBytes
      } else {
        left.push(lane)
        if (isLaneFull) this.someFull = true
      }
    }
    this.dirtyLanes = left
    this.owed = left.length === 0 ? 0 : Math.max(0, this.owed - taken.length)
    return taken
  }

  /** Writes the next batch, if anything is due, unless one is in flight: its end looks again. */
  private write(): void {
    if (this.writing) return
    const lanes = this.takeDueLanes()
    if (lanes.length === 0) return
    const batch = new WriteBatch()
    const sequence = ++this.sequence
    for (const lane of lanes) {
      this.markClean(lane)
      // What a snapshot replaces must not be written any more: its rows, `meta` among them, would
      // come over the new ones. Only what it owes to a shard that was split off is: the snapshot
      // waits for that (`caughtUp`).
      if (lane.removed || (lane.held && lane.target.state.owesRows !== true)) continue
      lane.target.state.seal(sequence, batch)
      lane.writingIndex = lane.target.state.sealedIndex
    }
    this.options.completeBatch?.(batch)
    this.writing = true
    this.bytesSinceCheckpoint += batch.byteSize
    this.engine.write(batch).then(() => this.written(sequence, lanes), this.options.fatal)
  }

  private written(sequence: number, lanes: readonly BatchLane[]): void {
    this.writing = false
    for (const lane of lanes) {
      if (lane.removed) continue
      lane.writtenIndex = lane.writingIndex
      lane.target.state.written(sequence)
    }
    const oldest = this.dirtyLanes[0]?.dirtyOrder ?? Infinity
    const { waiters } = this
    this.waiters = waiters.filter(({ dirtyOrder }) => dirtyOrder >= oldest)
    for (const { dirtyOrder, done } of waiters) if (dirtyOrder < oldest) done()
    if (this.bytesSinceCheckpoint >= this.options.checkpointBytes) {
      this.checkpoint().catch(this.options.fatal)
    }
    this.writeIfPressed()
    this.options.written()
  }

  private async makeCheckpoint(): Promise<void> {
    for (const lane of this.options.lanes.values()) {
      // Most shards sleep most of the time.
      if (lane.durableIndex === lane.target.state.appliedIndex) continue
      lane.target.state.beforeCheckpoint()
      this.markDirty(lane)
    }
    await this.writtenUpToNow(false)
    const written = [...this.options.lanes.values()].map((lane) => ({
      lane,
      index: lane.writtenIndex,
    }))
    this.bytesSinceCheckpoint = 0
    await this.engine.flush()
    for (const { lane, index } of written) {
      if (lane.removed) continue
      lane.durableIndex = index
      // Also where nothing is new: followers may have caught up with what was kept for them.
      lane.target.durablyApplied(index)
    }
  }
}
