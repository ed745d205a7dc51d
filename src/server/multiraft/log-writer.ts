/**
 * Writes what the Raft cores of a node want to store, and keeps the rule that nothing leaves before
 * what it promises is durable (docs/design/02-raft.md "Multi-Raft").
 *
 * The log writes of all groups in one turn go out as **one** durable write. What promises something
 * (votes, requests for them, append acknowledgements) comes from the core as `responses` of a
 * storage message. They wait here until the write behind them is durable, and leave in the order of
 * the writes. A write with the mark of a snapshot is followed by its installation
 * (snapshot-installs.ts).
 */
import type { Clock } from '../../base/clock.ts'
import type { Segment, ShardId } from '../../base/ids.ts'
import type { Message, Snapshot } from '../../raft/messages.ts'
import type { LogItem, RaftLog } from '../../storage/raft-log.ts'
import type { ApplyPump } from './apply-pump.ts'
import type { DiskWatch } from './disk-watch.ts'
import type { DrivenGroup } from './driven-group.ts'
import type { SnapshotInstalls } from './snapshot-installs.ts'
import { WriteTimes } from './write-times.ts'

export interface LogWriterOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly raftLog: RaftLog
  /** Where the rows of a snapshot that the core has accepted are. */
  readonly snapshotSegment: (shard: ShardId, snapshot: Snapshot) => Segment
  readonly fatal: (error: unknown) => void
}

/** Messages that must not leave (or be stepped) before a log write is durable. */
interface Promised {
  readonly group: DrivenGroup
  readonly responses: readonly Message[]
  /** Whether a write of this group stands behind them, or only earlier ones do. */
  readonly write: boolean
  /** Its mark is in that write: it becomes the replica's state before the responses leave. */
  readonly snapshot: Snapshot | undefined
}

export class LogWriter {
  readonly times = new WriteTimes()
  private readonly options: LogWriterOptions
  private readonly pump: ApplyPump
  private readonly installs: SnapshotInstalls
  private readonly disk: DiskWatch
  private items: LogItem[] = []
  private promised: Promised[] = []
  private lastWrite: Promise<void> = Promise.resolve()

  constructor(
    options: LogWriterOptions,
    pump: ApplyPump,
    installs: SnapshotInstalls,
    disk: DiskWatch,
  ) {
    this.options = options
    this.pump = pump
    this.installs = installs
    this.disk = disk
  }

  /** Resolves when the newest write is durable. */
  get written(): Promise<void> {
    return this.lastWrite
  }

  /** Storage work of one core: written with everything else of this turn. */
  append(group: DrivenGroup, message: Message): void {
    const { shard, state } = group.replica
    const { entries, snapshot, responses } = message
    const write = group.logWrites.take(message)
    if (write === 'none') {
      this.afterWrites(group, responses)
      return
    }
    const hardState = write === 'entries-alone' ? undefined : write
    const snapshotMark = snapshot && {
      segment: this.options.snapshotSegment(shard, snapshot),
      index: snapshot.index,
      term: snapshot.term,
    }
    if (snapshot !== undefined) this.pump.hold(group)
    this.items.push({ shard, hardState, entries, snapshotMark })
    group.writesInFlight++
    this.promised.push({ group, responses, write: true, snapshot })
    if (!state.mayLag) this.pump.foresee(group, entries)
  }

  /** The turn ends: writes all that was appended in it. */
  flush(): void {
    if (this.items.length === 0) return
    const { items, promised } = this
    this.items = []
    this.promised = []
    const { clock, raftLog } = this.options
    const beganMs = clock.monotonicMs()
    this.lastWrite = raftLog.append(items)
    this.disk.writeBegun()
    this.lastWrite.then(() => {
      this.disk.writeDone()
      this.times.took(clock.monotonicMs() - beganMs)
      for (const { group, responses, write, snapshot } of promised) {
        if (write) group.writesInFlight--
        if (snapshot === undefined) this.installs.deliverInOrder(group, responses)
        else this.installs.install(group, snapshot, responses)
      }
    }, this.options.fatal)
  }

  /** Responses that depend on earlier writes only. */
  private afterWrites(group: DrivenGroup, responses: readonly Message[]): void {
    if (responses.length === 0) return
    if (group.writesInFlight === 0) this.installs.deliverInOrder(group, responses)
    else if (this.items.length > 0) {
      this.promised.push({ group, responses, write: false, snapshot: undefined })
    } else {
      this.lastWrite.then(() => this.installs.deliverInOrder(group, responses), this.options.fatal)
    }
  }
}
