/**
 * The apply loop: applies the committed entries of all shards of a node to their state machines.
 *
 * Each shard's entries are applied strictly in order. Shards take turns, and a shard whose next
 * entry needs rows from the engine waits for them without blocking the others. A reply is sent as
 * soon as its entry is applied: the Raft log provides durability, and the engine is written later.
 *
 * On a follower no caller waits for an entry, so apply is deferred for a short delay. Applying
 * several entries of a shard together is cheaper than applying each on arrival. The deferred work
 * is spread over several event loop turns, so that the leader's next appends are acknowledged in
 * between.
 *
 * An entry with much work pauses, and continues in a later turn (shard/evaluation/apply-limits.ts).
 *
 * The effects stay in each state machine's memory until engine-batches.ts writes them.
 */
import { assert } from '../../../base/assert.ts'
import type { Timer } from '../../../base/clock.ts'
import type { ApplyMeters } from '../../../metrics/apply-meters.ts'
import type { Entry, Message } from '../../../raft/messages.ts'
import type { ApplyLimits, ApplyWait } from '../../../shard/evaluation/apply-limits.ts'
import type { Engine } from '../../../storage/engine.ts'
import type { Pool } from '../../flow/memory/pool.ts'
import { ApplyMemory } from './apply-memory.ts'
import { BatchLane, EngineBatches, type BatchOptions, type BatchTarget } from './engine-batches.ts'
import type { PendingRows } from './replicated-state.ts'
import { RowReader } from './row-reader.ts'

/** A replica whose entries the pump applies. */
export interface ApplyTarget extends BatchTarget {
  /** Applies a configuration change, to the Raft core first. */
  applyConfChange(entry: Entry): void
  entryApplied(entry: Entry): void
  /** Called when all entries of a committed batch are applied, with the responses to deliver. */
  batchApplied(responses: readonly Message[]): void
}

interface CommittedBatch {
  readonly entries: readonly Entry[]
  readonly responses: readonly Message[]
}

/** The apply state of one shard, in addition to its engine write state. */
class Lane extends BatchLane<ApplyTarget> {
  readonly committed: CommittedBatch[] = []
  /** Position of the next entry in the first committed batch. */
  position = 0
  /** Its charge in the `apply` pool. */
  heldBytes = 0
  /** Number of prefetches in flight. */
  prefetches = 0
  /** Index of the last deferred entry that was checked for rows to prefetch. */
  prefetchedIndex = 0
  /** True while the lane is in `deferred`. */
  isDeferred = false
  /** Bytes of the deferred entries. */
  deferredBytes = 0
}

export interface ApplyPumpOptions extends BatchOptions {
  /** Requests a call of `run`, because some shard can make progress. */
  readonly wake: () => void
  readonly limits: ApplyLimits
  readonly pool: Pool
  readonly meters: ApplyMeters
}

/** How long apply is deferred when no caller waits for the entries. */
const APPLY_DELAY_MS = 50
/**
 * Maximum deferred bytes per shard. Without it, a follower that is catching up would apply only one
 * committed batch per delay.
 */
const DEFERRED_BYTES_MAX = 128 * 1024

/** Bytes after which `run` takes no more deferred lanes: about a millisecond of work. */
const RUN_BYTES = 64 * 1024

function isNormal({ type }: Entry): boolean {
  return type === 'normal'
}

export class ApplyPump {
  private readonly options: ApplyPumpOptions
  private readonly lanes = new Map<ApplyTarget, Lane>()
  private readonly reader: RowReader
  private readonly batches: EngineBatches
  private readonly memory: ApplyMemory<Lane>
  private runnable: Lane[] = []
  /** Lanes that wait for an engine write, or for the end of another lane's entry. */
  private readonly parked = new Set<Lane>()
  /** True from when `run` has done the work of one step until the event loop has turned. */
  private isYielding = false
  /** Lanes with entries that no caller waits for. */
  private deferred: Lane[] = []
  /** Number of lanes at the head of `deferred` whose delay has ended. */
  private dueCount = 0
  /** Runs while some deferred lane is not due yet. */
  private delayTimer: Timer | undefined
  /** Whether the next `run` must apply all deferred entries. */
  private isExpedited = false

  constructor(engine: Engine, options: ApplyPumpOptions) {
    this.options = options
    this.reader = new RowReader(engine, {
      ...options,
      loaded: (bytes) => options.meters.loaded(bytes),
    })
    this.memory = new ApplyMemory(options.pool)
    this.batches = new EngineBatches(engine, {
      ...options,
      lanes: this.lanes,
      written: () => this.unpark(),
    })
  }

  add(target: ApplyTarget): void {
    assert(!this.lanes.has(target), 'the target is already in the apply pump')
    this.lanes.set(target, new Lane(target))
  }

  /** Stops applying to the target, and drops the effects that it has not staged yet. */
  remove(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    lane.state = 'removed'
    this.lanes.delete(target)
    this.charge(lane)
  }

  /**
   * Pauses the target until `resume`, because a snapshot is replacing its state. Its queued entries
   * are dropped, but their responses are delivered, since the Raft core counts them. Its effects
   * are no longer written either; `caughtUp` waits for a batch that is already in flight.
   */
  pause(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    lane.state = 'replacing'
    this.charge(lane)
    const dropped = lane.committed.splice(0)
    lane.position = 0
    for (const { responses } of dropped) target.batchApplied(responses)
  }

  /** Call when the target's state has been replaced, and the engine holds all of the new state. */
  resume(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    lane.state = 'runnable'
    this.batches.replaced(lane)
    this.runnable.push(lane)
  }

  /** Queues one batch of committed entries from the Raft core. */
  enqueue(target: ApplyTarget, entries: readonly Entry[], responses: readonly Message[]): void {
    const lane = this.lanes.get(target)
    assert(lane !== undefined, 'committed entries for a shard that is not in the apply pump')
    lane.committed.push({ entries, responses })
    if (target.state.mayDeferApply && this.mayDefer(lane, entries)) this.defer(lane)
    else this.runnable.push(lane)
  }

  /** Prefetches the rows that newly appended entries will need once they are committed. */
  prefetch(target: ApplyTarget, entries: readonly Entry[]): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    for (const entry of entries) if (isNormal(entry)) this.prefetchOne(lane, entry)
  }

  /** Makes the next `run` apply all deferred entries, including those that arrive in this turn. */
  expedite(): void {
    this.isExpedited = true
    if (this.deferred.length > 0) this.options.wake()
  }

  /**
   * Schedules an engine write for a target that has changes that no applied entry caused.
   * @param isUrgent whether to skip the write delay
   */
  markDirty(target: ApplyTarget, isUrgent = false): void {
    const lane = this.lanes.get(target)
    if (lane === undefined || lane.state === 'replacing') return
    this.batches.markDirty(lane)
    if (isUrgent) this.batches.endDelay(lane)
  }

  /** Applies all entries that are ready. Call at the end of a turn, and after `wake`. */
  run(): void {
    if (!this.isYielding) this.runLanes()
    this.reader.start()
    this.batches.writeIfNeeded()
  }

  /** Gives up the entries that have paused, and their shards' effects. The log has them all. */
  abandonEntries(): void {
    for (const { target } of this.lanes.values()) if (target.state.isMidEntry) this.remove(target)
  }

  /**
   * Stops the timers and writes the pending effects. Resolves when the engine may be closed, which
   * is after any checkpoint in progress.
   */
  async close(): Promise<void> {
    this.delayTimer?.cancel()
    this.delayTimer = undefined
    await Promise.all([this.batches.close(), this.reader.close()])
  }

  /** Resolves when the engine holds everything that has been applied up to now. */
  caughtUp(): Promise<void> {
    return this.batches.caughtUp()
  }

  /** Makes everything applied so far durable in the engine, without speeding up its writes. */
  checkpoint(): Promise<void> {
    return this.batches.checkpoint()
  }

  private endDelay(): void {
    this.delayTimer?.cancel()
    this.delayTimer = undefined
    this.dueCount = this.deferred.length
  }

  /**
   * Makes deferred lanes runnable: all of them if expedited, otherwise those that are due, up to
   * `RUN_BYTES`.
   */
  private takeDeferred(): void {
    if (this.isExpedited) this.endDelay()
    const bytesMax = this.isExpedited ? Infinity : RUN_BYTES
    this.isExpedited = false
    let taken = 0
    for (let bytes = 0; taken < this.dueCount && bytes < bytesMax; taken++) {
      const lane = this.deferred[taken]!
      bytes += lane.deferredBytes
      lane.isDeferred = false
      this.runnable.push(lane)
    }
    if (taken === 0) return
    this.deferred.splice(0, taken)
    this.dueCount -= taken
    if (this.dueCount > 0) this.options.scheduler.endOfTurn(this.options.wake)
  }

  /** Ends after the work of one step, so that a replica that catches up does not block the node. */
  private runLanes(): void {
    const { limits, meters, scheduler, wake } = this.options
    this.takeDeferred()
    const lanes = this.runnable
    if (lanes.length === 0) return
    this.runnable = []
    const { stepWork } = limits
    let work = 0
    for (let i = 0; i < lanes.length; i++) {
      work += this.runLane(lanes[i]!, stepWork - work)
      if (work < stepWork && !this.isYielding) continue
      this.isYielding = true
      this.runnable = [...lanes.slice(i + 1), ...this.runnable]
      scheduler.endOfTurn(() => {
        this.isYielding = false
        wake()
      })
      break
    }
    meters.worked(work, this.memory.usedBytes)
  }

  /** Returns the work that it has done. */
  private runLane(lane: Lane, workMax: number): number {
    lane.deferredBytes = 0
    let work = 0
    while (lane.committed.length > 0 && lane.state === 'runnable') {
      const { state } = lane.target
      const isMidEntry = state.isMidEntry === true
      if (work >= workMax || (!isMidEntry && this.batches.isBehind)) {
        this.runnable.push(lane)
        break
      }
      if (lane.effects === 'overdue' && !isMidEntry) this.batches.writeIfNeeded()
      if (isMidEntry ? !this.memory.mayContinue(lane) : lane.effects === 'overdue') {
        this.parked.add(lane)
        break
      }
      const batch = lane.committed[0]!
      const entry = batch.entries[lane.position]
      if (entry === undefined) {
        lane.committed.shift()
        lane.position = 0
        lane.target.batchApplied(batch.responses)
        continue
      }
      const wait = this.applyOne(lane, entry)
      if (entry.type === 'normal') work += state.lastWork ?? 0
      if (wait !== undefined || isMidEntry || lane.heldBytes > 0) this.charge(lane)
      if (wait !== undefined) {
        this.wait(lane, wait)
        break
      }
      lane.position++
      this.batches.applied(lane, entry.data.length)
      lane.target.entryApplied(entry)
    }
    return work
  }

  private wait(lane: Lane, wait: ApplyWait<PendingRows>): void {
    if (wait.kind === 'paused') {
      this.isYielding = true
      this.runnable.push(lane)
    } else if (wait.kind === 'blocked') {
      this.batches.expedite(lane)
      this.parked.add(lane)
    } else this.awaitRows(lane, wait.fetch)
  }

  private charge(lane: Lane): void {
    const { heldBytes = 0, isMidEntry = false } = lane.isAbandoned ? {} : lane.target.state
    if (this.memory.hold(lane, heldBytes, isMidEntry)) this.unpark()
  }

  private unpark(): void {
    for (const lane of this.parked) this.runnable.push(lane)
    this.parked.clear()
    if (this.runnable.length > 0) this.options.wake()
  }

  private applyOne(lane: Lane, entry: Entry): ApplyWait<PendingRows> | undefined {
    if (entry.type === 'normal') return lane.target.state.apply(entry)
    lane.target.applyConfChange(entry)
    return undefined
  }

  /**
   * Blocks the lane until the rows for its next entry are read. A prefetch may already be reading
   * them.
   */
  private awaitRows(lane: Lane, rows: PendingRows): void {
    if (lane.prefetches === 0 || lane.target.state.isMidEntry === true) {
      lane.state = rows
      this.reader.request(rows, () => this.rowsRead(lane, rows))
    } else lane.state = 'prefetching'
    this.prefetchDeferred(lane)
  }

  /** Deferred entries are not prefetched on arrival, because they rarely need any rows. */
  private prefetchDeferred(lane: Lane): void {
    lane.prefetchedIndex = Math.max(lane.prefetchedIndex, lane.target.state.appliedIndex + 1)
    for (const { entries } of lane.committed) {
      for (const entry of entries) {
        if (entry.index <= lane.prefetchedIndex) continue
        lane.prefetchedIndex = entry.index
        if (isNormal(entry)) this.prefetchOne(lane, entry)
      }
    }
  }

  private prefetchOne(lane: Lane, entry: Entry): void {
    const rows = lane.target.state.prefetch(entry)
    if (rows === undefined) return
    lane.prefetches++
    this.reader.request(rows, () => {
      lane.prefetches--
      this.rowsRead(lane, 'prefetching')
    })
  }

  private mayDefer(lane: Lane, entries: readonly Entry[]): boolean {
    for (const { data } of entries) lane.deferredBytes += data.length
    return lane.deferredBytes < DEFERRED_BYTES_MAX && entries.every(isNormal)
  }

  private defer(lane: Lane): void {
    if (lane.isDeferred) return
    lane.isDeferred = true
    this.deferred.push(lane)
    this.delayTimer ??= this.options.scheduler.after(APPLY_DELAY_MS, () => {
      this.endDelay()
      this.options.wake()
    })
  }

  /** Makes the lane runnable if it still waits for that read. */
  private rowsRead(lane: Lane, read: PendingRows | 'prefetching'): void {
    this.charge(lane)
    if (lane.state !== read) return
    lane.state = 'runnable'
    this.runnable.push(lane)
    this.options.wake()
  }
}
