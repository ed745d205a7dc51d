/**
 * Write-back of applied entries: writes their effects to the storage engine, in batches shared by
 * all shards of a node. The apply pump marks the shards that are dirty.
 *
 * Effects stay in each state machine's memory for a write delay before they are staged in a batch.
 * A row that is overwritten or deleted meanwhile costs nothing, and the fixed cost of a shard per
 * batch (its metadata row and low-water marks) is spread over more entries. A batch takes the
 * shards that are due, oldest first, up to a size limit: small batches cost more per row, and large
 * ones block the event loop while they are built. Shards that became dirty together are also due
 * together, so batches that no caller waits for are paced over the steps of the delay; a burst
 * would delay requests.
 *
 * When more than one batch is pending, the oldest shards are written early, so that each is written
 * once per delay.
 *
 * Invariants: a batch holds only whole entries, together with each shard's applied index, so the
 * engine always holds a consistent prefix of each shard's log. An entry counts as durable only if
 * its batch was written *before* the start of an engine flush that has since completed.
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { PendingRows, ReplicatedState } from './replicated-state.ts'

/** A replica whose effects are written in the batches. */
export interface BatchTarget {
  readonly state: ReplicatedState
  /** Called when everything up to this index is in the engine and would survive a power loss. */
  durablyApplied(index: number): void
}

/**
 * What keeps a shard from applying its next entry, if anything:
 * - these rows, which are being read for it;
 * - `prefetching`: a prefetch, which may be reading its rows;
 * - `replacing`: a snapshot is replacing its state. That ends a wait for rows;
 * - `removed`, which is final.
 */
type LaneState = 'runnable' | PendingRows | 'prefetching' | 'replacing' | 'removed'

/** The engine write state of one shard, called its _lane_. */
export class BatchLane<Target extends BatchTarget = BatchTarget> {
  readonly target: Target
  state: LaneState = 'runnable'
  /** Whether it has effects that no batch has yet. `overdue` ones must precede its next entry. */
  effects: 'clean' | 'dirty' | 'overdue' = 'clean'
  /** The step in which it became dirty; -Infinity if its delay was ended early. */
  dirtySince = 0
  /** Sequence number that orders the lanes by when they became dirty. */
  dirtyOrder = 0
  /** Size of the effects that are not staged yet, or of their log entries if those are larger. */
  pendingBytes = 0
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

  /** Whether its state machine is being given up, with any entry that has begun. */
  get isAbandoned(): boolean {
    return this.state === 'replacing' || this.state === 'removed'
  }
}

export interface BatchOptions {
  readonly scheduler: Scheduler
  /** How long a shard's effects accumulate, unless a caller waits or a size limit is reached. */
  readonly writeDelayMs: number
  /** Pending bytes at which a batch is written without delay. */
  readonly writeBytes: number
  /**
   * Backpressure: apply pauses while a write is in flight and more than this many bytes are
   * pending.
   */
  readonly maxPendingBytes: number
  /** Bytes written to the engine after which a durable checkpoint is made. */
  readonly checkpointBytes: number
  /** Called last for each batch, to add node-level rows. */
  readonly completeBatch?: (batch: WriteBatch) => void
  /** Reports an engine failure; the node must stop. */
  readonly fatal: (error: unknown) => void
}

interface EngineBatchesOptions extends BatchOptions {
  /** The lanes of all local shards. */
  readonly lanes: ReadonlyMap<unknown, BatchLane>
  /** Called after each engine write, which may end the backpressure on apply. */
  readonly written: () => void
}

/** Number of steps in the write delay. Each step writes what became dirty one delay earlier. */
const STEPS = 32
/** Rows after which a batch takes no more shards: building it blocks the event loop. */
const BATCH_ROWS = 500
/**
 * After this many steps without a batch, a shard with this many rows is written early. Batches thus
 * grow with the load: they are short pauses at a moderate rate, and efficient at the highest.
 */
const BUSY_ROWS = 256
const BUSY_STEPS = 3
/**
 * Pending rows at which a shard is due at once, because its rows cannot be split across batches.
 */
const SHARD_ROWS = 4000
/** The same two limits in bytes. While a batch is written, it is in memory three times. */
const BATCH_BYTES = 2 * 2 ** 20

function isFull({ target: { state }, pendingBytes, effects }: BatchLane): boolean {
  if (effects === 'overdue' || state.awaitsStage === true) return true
  return state.pendingRows >= SHARD_ROWS || pendingBytes >= BATCH_BYTES
}

/** Waits for the lanes that had become dirty up to `dirtyOrder`, and for the write in flight. */
interface Waiter {
  readonly dirtyOrder: number
  /** Whether batches are written back to back until this waiter is done. */
  readonly isExpedited: boolean
  readonly done: () => void
}

export class EngineBatches {
  private readonly engine: Engine
  private readonly options: EngineBatchesOptions
  /** In the order in which they became dirty. */
  private dirtyLanes: BatchLane[] = []
  private pendingBytes = 0
  private writing = false
  private step = 0
  private lastBatchStep = 0
  private lastDirtyOrder = 0
  /** Whether some lane has reached a size limit, and so is due early. */
  private hasFullLane = false
  /** Pacing credit: the number of lanes that should have been written by now. May be fractional. */
  private credit = 0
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

  /** Whether apply must pause until the write in flight completes. */
  get isBehind(): boolean {
    return this.writing && this.pendingBytes > this.options.maxPendingBytes
  }

  /** Records that an entry of `bytes` bytes was applied. */
  applied(lane: BatchLane, bytes: number): void {
    this.markDirty(lane)
    const more = Math.max(bytes, lane.target.state.pendingBytes - lane.pendingBytes)
    lane.pendingBytes += more
    this.pendingBytes += more
    if (isFull(lane)) this.hasFullLane = true
  }

  /** Records that the lane's state machine has effects to write. */
  markDirty(lane: BatchLane): void {
    if (lane.effects !== 'clean') return
    lane.effects = 'dirty'
    lane.dirtySince = this.step
    lane.dirtyOrder = ++this.lastDirtyOrder
    this.dirtyLanes.push(lane)
    this.startStep()
  }

  /** Makes the lane's effects due at once. */
  expedite(lane: BatchLane): void {
    if (lane.effects === 'clean') return
    lane.effects = 'overdue'
    this.hasFullLane = true
  }

  /** Writes a dirty lane in the next batch that has room. Unlike `expedite`, apply goes on. */
  endDelay(lane: BatchLane): void {
    lane.dirtySince = -Infinity
    this.hasFullLane = true
    this.write()
  }

  /** Call when the lane's state has been replaced, and the engine holds all of the new state. */
  replaced(lane: BatchLane): void {
    this.markClean(lane)
    this.dirtyLanes = this.dirtyLanes.filter((other) => other !== lane)
    lane.writtenIndex = lane.writingIndex = lane.target.state.stagedIndex
    lane.durableIndex = -1
  }

  /** Writes the next batch now if it should not wait for its step. */
  writeIfNeeded(): void {
    if (this.isUrgent || this.hasFullLane || this.credit >= 1) this.write()
  }

  /**
   * Stops the timer and writes the pending effects. Resolves when the engine may be closed, which
   * is after those writes and any checkpoint in progress.
   */
  async close(): Promise<void> {
    this.closed = true
    this.stepTimer?.cancel()
    this.stepTimer = undefined
    await Promise.all([this.caughtUp(), this.checkpointing])
  }

  /** Resolves when the engine holds everything that has been applied up to now. */
  caughtUp(): Promise<void> {
    return this.writtenUpToNow(true)
  }

  /** Makes everything applied so far durable in the engine, without speeding up its writes. */
  checkpoint(): Promise<void> {
    this.checkpointing ??= this.makeCheckpoint().finally(() => {
      this.checkpointing = undefined
    })
    return this.checkpointing
  }

  private writtenUpToNow(isExpedited: boolean): Promise<void> {
    if (this.dirtyLanes.length === 0 && !this.writing) return Promise.resolve()
    const dirtyOrder = this.lastDirtyOrder
    const written = new Promise<void>((done) =>
      this.waiters.push({ dirtyOrder, isExpedited, done }),
    )
    if (this.isUrgent) this.write()
    return written
  }

  private markClean(lane: BatchLane): void {
    lane.effects = 'clean'
    this.pendingBytes -= lane.pendingBytes
    lane.pendingBytes = 0
  }

  private startStep(): void {
    if (this.stepTimer !== undefined || this.closed) return
    this.stepTimer = this.options.scheduler.after(this.options.writeDelayMs / STEPS, () => {
      this.stepTimer = undefined
      this.step++
      this.addCredit()
      this.write()
      if (this.dirtyLanes.length > 0) this.startStep()
    })
  }

  /**
   * When more than one batch is pending, each step earns credit for an equal share of the lanes.
   */
  private addCredit(): void {
    // No credit accrues during a write, so that a slow write is not followed by a burst.
    if (this.writing) return
    let rows = 0
    for (const { target } of this.dirtyLanes) rows += target.state.pendingRows
    this.credit = rows > BATCH_ROWS ? this.credit + this.dirtyLanes.length / STEPS : 0
  }

  /** Whether a caller is waiting, the timer is stopped, or too many bytes are pending. */
  private get isUrgent(): boolean {
    const isAwaited = this.waiters.some(({ isExpedited }) => isExpedited)
    return isAwaited || this.closed || this.pendingBytes >= this.options.writeBytes
  }

  /** Takes lanes that are due until the batch is full. */
  private takeDueLanes(): BatchLane[] {
    const { isUrgent } = this
    const dueSince = this.step - STEPS
    const hasPaused = this.step - this.lastBatchStep >= BUSY_STEPS
    const taken: BatchLane[] = []
    const left: BatchLane[] = []
    let rows = 0
    let bytes = 0
    this.hasFullLane = false
    for (const lane of this.dirtyLanes) {
      const isLaneFull = isFull(lane)
      const hasCredit = taken.length + 1 <= this.credit
      const isEarly = hasPaused && taken.length === 0 && lane.target.state.pendingRows >= BUSY_ROWS
      const isDue = isUrgent || hasCredit || isLaneFull || isEarly || lane.dirtySince <= dueSince
      if (lane.target.state.isMidEntry === true && !lane.isAbandoned) {
        // Otherwise a shard whose every entry pauses might never be written.
        if (isDue) lane.effects = 'overdue'
        left.push(lane)
      } else if (isDue && rows < BATCH_ROWS && bytes < BATCH_BYTES) {
        taken.push(lane)
        rows += lane.target.state.pendingRows
        bytes += Math.max(lane.pendingBytes, lane.target.state.rewrittenBytes ?? 0)
      } else {
        left.push(lane)
        if (isLaneFull || lane.dirtySince === -Infinity) this.hasFullLane = true
      }
    }
    this.dirtyLanes = left
    this.credit = left.length === 0 ? 0 : Math.max(0, this.credit - taken.length)
    return taken
  }

  /**
   * Writes the next batch if any lane is due. With a write in flight, its completion checks again.
   */
  private write(): void {
    if (this.writing) return
    const lanes = this.takeDueLanes()
    if (lanes.length === 0) return
    this.lastBatchStep = this.step
    const batch = new WriteBatch()
    const sequence = ++this.sequence
    for (const lane of lanes) {
      this.markClean(lane)
      // A state that a snapshot is replacing must not be written: its rows, including `meta`, would
      // overwrite the new ones. The exception is a state with rows for the right-hand shard of a
      // split; the snapshot waits for that write (`caughtUp`).
      if (lane.state === 'removed') continue
      if (lane.state === 'replacing' && lane.target.state.hasChildRows !== true) continue
      lane.target.state.stage(sequence, batch)
      lane.writingIndex = lane.target.state.stagedIndex
    }
    this.options.completeBatch?.(batch)
    this.writing = true
    this.bytesSinceCheckpoint += batch.byteSize
    this.engine.write(batch).then(() => this.written(sequence, lanes), this.options.fatal)
  }

  private written(sequence: number, lanes: readonly BatchLane[]): void {
    this.writing = false
    for (const lane of lanes) {
      if (lane.state === 'removed') continue
      lane.writtenIndex = lane.writingIndex
      lane.target.state.written(sequence)
    }
    const oldest = this.dirtyLanes[0]?.dirtyOrder ?? Infinity
    const { waiters } = this
    this.waiters = waiters.filter(({ dirtyOrder }) => dirtyOrder >= oldest)
    for (const { dirtyOrder, done } of waiters) if (dirtyOrder < oldest) done()
    if (!this.closed && this.bytesSinceCheckpoint >= this.options.checkpointBytes) {
      this.checkpoint().catch(this.options.fatal)
    }
    this.writeIfNeeded()
    this.options.written()
  }

  private async makeCheckpoint(): Promise<void> {
    for (const lane of this.options.lanes.values()) {
      // Most shards are hibernating, and have applied nothing since the last checkpoint.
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
      if (lane.state === 'removed') continue
      lane.durableIndex = index
      // Also if the index is unchanged: followers may have caught up, so that more log can be
      // truncated.
      lane.target.durablyApplied(index)
    }
  }
}
