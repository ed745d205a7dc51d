/**
 * Applies committed entries of all shards of a node (docs/design/03-storage.md "Applying and
 * durability").
 *
 * Entries of one shard are applied strictly in order; shards take turns, and a shard whose next
 * entry lacks rows waits for them without holding up the others. An answer leaves as soon as its
 * entry is applied: the Raft log is the durable truth, the engine follows.
 *
 * On followers no caller waits for entries, so they gather first. The pump then applies some shards
 * at a time, a few entries of each. This costs less than applying each entry as it comes
 * (docs/decisions/0023). What has gathered is divided among several turns, so that the leader's
 * next entries are acknowledged in between.
 *
 * The effects stay in each machine's memory until engine-batches.ts writes them.
 */
import { assert } from '../../base/assert.ts'
import type { Timer } from '../../base/clock.ts'
import type { Entry, Message } from '../../raft/messages.ts'
import type { Engine } from '../../storage/engine.ts'
import { BatchLane, EngineBatches, type BatchOptions, type BatchTarget } from './engine-batches.ts'
import type { PendingRows } from './replicated-state.ts'
import { RowReader } from './row-reader.ts'

/** A shard whose entries are applied here. */
export interface ApplyTarget extends BatchTarget {
  /** A configuration change is to be applied, by the core first. */
  applyConfChange(entry: Entry): void
  entryApplied(entry: Entry): void
  /** All entries of one hand-out are applied: these acknowledgements may leave. */
  handOutApplied(responses: readonly Message[]): void
}

interface HandOut {
  readonly entries: readonly Entry[]
  readonly responses: readonly Message[]
}

/** A shard's place in the pump: what is to be applied, and what the engine lacks. */
class Lane extends BatchLane<ApplyTarget> {
  readonly handOuts: HandOut[] = []
  /** Position in the first hand-out. */
  position = 0
  /** True while its next entry lacks rows. */
  waiting = false
  /** Fetches under way for entries that were looked at before their turn. */
  early = 0
  /** Gathered entries up to here were looked at. */
  foreseenIndex = 0
  /** True while the lane is in `laggards`. */
  lags = false
  /** Bytes of the entries that have gathered. */
  gatheredBytes = 0
}

export interface ApplyPumpOptions extends BatchOptions {
  /** Something may go on: run a turn. */
  readonly wake: () => void
}

/** How long entries gather while no caller waits for them. */
const STRIDE_MS = 50
/**
 * How much of one shard gathers: a follower that is far behind must not get on by one hand-out a
 * stride.
 */
const GATHERED_BYTES_MAX = 128 * 1024

/** A `run` takes no further laggard after so many bytes: about a millisecond of work. */
const RUN_BYTES = 64 * 1024

function isNormal({ type }: Entry): boolean {
  return type === 'normal'
}

export class ApplyPump {
  private readonly options: ApplyPumpOptions
  private readonly lanes = new Map<ApplyTarget, Lane>()
  private readonly reader: RowReader
  private readonly batches: EngineBatches
  private runnable: Lane[] = []
  /** Lanes with entries that no caller waits for. */
  private laggards: Lane[] = []
  /** So many of the first laggards are due: their stride has ended. */
  private dueLaggards = 0
  /** Runs while there are laggards that are not due. */
  private strideTimer: Timer | undefined
  /** In this turn nothing gathers. */
  private inHaste = false

  constructor(engine: Engine, options: ApplyPumpOptions) {
    this.options = options
    this.reader = new RowReader(engine, options.fatal)
    this.batches = new EngineBatches(engine, {
      ...options,
      lanes: this.lanes,
      written: () => {
        if (this.runnable.length > 0) options.wake()
      },
    })
  }

  add(target: ApplyTarget): void {
    assert(!this.lanes.has(target), 'a target joins the pump once')
    this.lanes.set(target, new Lane(target))
  }

  /** Nothing more is applied to the target, and what it has not sealed yet is dropped. */
  remove(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane !== undefined) lane.removed = true
    this.lanes.delete(target)
  }

  /**
   * Nothing more is applied to the target until `resume`, and what waits for it is dropped: a
   * snapshot takes its place. The acknowledgements of what was dropped are delivered, since the
   * core counts them. Nothing more is written of it either, but a batch may be under way:
   * `caughtUp` says when it is not.
   */
  hold(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    lane.held = true
    const dropped = lane.handOuts.splice(0)
    lane.position = 0
    for (const { responses } of dropped) target.handOutApplied(responses)
  }

  /** The target's state is another one now; the engine holds all of it. */
  resume(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    lane.held = false
    this.batches.replaced(lane)
    this.runnable.push(lane)
  }

  /** Committed entries, in order, of one hand-out of the core. */
  enqueue(target: ApplyTarget, entries: readonly Entry[], responses: readonly Message[]): void {
    const lane = this.lanes.get(target)
    assert(lane !== undefined, 'entries for a shard that is not here')
    lane.handOuts.push({ entries, responses })
    if (target.state.mayLag && this.mayGather(lane, entries)) this.lag(lane)
    else this.runnable.push(lane)
  }

  /**
   * Fetches rows that entries in the log will need, so that they are there when these are
   * committed.
   */
  foresee(target: ApplyTarget, entries: readonly Entry[]): void {
    const lane = this.lanes.get(target)
    if (lane === undefined) return
    for (const entry of entries) if (isNormal(entry)) this.foreseeOne(lane, entry)
  }

  /**
   * A caller waits for entries that were put off, or will come in this turn: the next `run` applies
   * all of them.
   */
  hurry(): void {
    this.inHaste = true
    if (this.laggards.length > 0) this.options.wake()
  }

  /** The target's state has something for the engine without having applied anything. */
  unsealed(target: ApplyTarget): void {
    const lane = this.lanes.get(target)
    if (lane !== undefined && !lane.held) this.batches.markDirty(lane)
  }

  /** Applies what can be applied now. Call at the end of a turn, and after `wake`. */
  run(): void {
    this.takeLaggards()
    const lanes = this.runnable
    this.runnable = []
    for (const lane of lanes) this.runLane(lane)
    this.reader.start()
    this.batches.writeIfPressed()
  }

  /**
   * No timer runs any more: what is dirty is written now. Resolves when the engine may be closed: a
   * checkpoint under way still needs it.
   */
  close(): Promise<void> {
    this.strideTimer?.cancel()
    this.strideTimer = undefined
    return this.batches.close()
  }

  /** Resolves when the engine holds everything that has been applied up to now. */
  caughtUp(): Promise<void> {
    return this.batches.caughtUp()
  }

  /** Makes everything applied so far durable in the engine, at the pace of its writes. */
  checkpoint(): Promise<void> {
    return this.batches.checkpoint()
  }

  private endStride(): void {
    this.strideTimer?.cancel()
    this.strideTimer = undefined
    this.dueLaggards = this.laggards.length
  }

  /** Makes laggards runnable: all in haste, else as many of those that are due as fit a run. */
  private takeLaggards(): void {
    if (this.inHaste) this.endStride()
    const bytesMax = this.inHaste ? Infinity : RUN_BYTES
    this.inHaste = false
    let taken = 0
    for (let bytes = 0; taken < this.dueLaggards && bytes < bytesMax; taken++) {
      const lane = this.laggards[taken]!
      bytes += lane.gatheredBytes
      lane.lags = false
      this.runnable.push(lane)
    }
    if (taken === 0) return
    this.laggards.splice(0, taken)
    this.dueLaggards -= taken
    if (this.dueLaggards > 0) this.options.scheduler.endOfTurn(this.options.wake)
  }

  private runLane(lane: Lane): void {
    lane.gatheredBytes = 0
    while (lane.handOuts.length > 0 && !lane.waiting && !lane.removed && !lane.held) {
      if (this.batches.isBehind) {
        this.runnable.push(lane)
        return
      }
      const handOut = lane.handOuts[0]!
      const entry = handOut.entries[lane.position]
      if (entry === undefined) {
        lane.handOuts.shift()
        lane.position = 0
        lane.target.handOutApplied(handOut.responses)
        continue
      }
      const rows = this.applyOne(lane, entry)
      if (rows !== undefined) {
        this.awaitRows(lane, rows)
        return
      }
      lane.position++
      this.batches.applied(lane, entry.data.length)
      lane.target.entryApplied(entry)
    }
  }

  private applyOne(lane: Lane, entry: Entry): PendingRows | undefined {
    if (entry.type === 'normal') return lane.target.state.apply(entry)
    lane.target.applyConfChange(entry)
    return undefined
  }

  /** The lane's next entry lacks rows. They may be on their way already. */
  private awaitRows(lane: Lane, rows: PendingRows): void {
    lane.waiting = true
    if (lane.early === 0) this.reader.want(rows, () => this.goOn(lane))
    this.foreseeGathered(lane)
  }

  /** What has gathered was not looked at when it came: mostly nothing is missing. */
  private foreseeGathered(lane: Lane): void {
    lane.foreseenIndex = Math.max(lane.foreseenIndex, lane.target.state.appliedIndex + 1)
    for (const { entries } of lane.handOuts) {
      for (const entry of entries) {
        if (entry.index <= lane.foreseenIndex) continue
        lane.foreseenIndex = entry.index
        if (isNormal(entry)) this.foreseeOne(lane, entry)
      }
    }
  }

  private foreseeOne(lane: Lane, entry: Entry): void {
    const rows = lane.target.state.foresee(entry)
    if (rows === undefined) return
    lane.early++
    this.reader.want(rows, () => {
      lane.early--
      if (lane.waiting) this.goOn(lane)
    })
  }

  private mayGather(lane: Lane, entries: readonly Entry[]): boolean {
    for (const { data } of entries) lane.gatheredBytes += data.length
    return lane.gatheredBytes < GATHERED_BYTES_MAX && entries.every(isNormal)
  }

  private lag(lane: Lane): void {
    if (lane.lags) return
    lane.lags = true
    this.laggards.push(lane)
    this.strideTimer ??= this.options.scheduler.after(STRIDE_MS, () => {
      this.endStride()
      this.options.wake()
    })
  }

  private goOn(lane: Lane): void {
    lane.waiting = false
    if (lane.removed) return
    this.runnable.push(lane)
    this.options.wake()
  }
}
