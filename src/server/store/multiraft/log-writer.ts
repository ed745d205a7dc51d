/**
 * Persists the entries and hard state of all Raft cores of a node with group commit: the log writes
 * of one event loop turn become **one** durable write.
 *
 * It also enforces Raft's rule that a message is sent only after the state that it depends on is
 * durable. The core attaches such messages (votes, vote requests, append acknowledgments) as
 * `responses` to a storage message. They wait here until their write is durable, and are delivered
 * in write order.
 *
 * The log does not hold a snapshot's rows, only a _snapshot mark_: the snapshot's index and term,
 * and the engine segment with its rows. A write with such a mark is followed by the snapshot's
 * installation (snapshot-installer.ts).
 */
import type { Clock } from '../../../base/clock.ts'
import type { Meters } from '../../../metrics/meters.ts'
import type { Message, Snapshot } from '../../../raft/messages.ts'
import type { LogItem, RaftLog } from '../../../storage/raft-log.ts'
import type { ApplyPump } from './apply-pump.ts'
import type { DiskStallDetector } from './disk-stall-detector.ts'
import type { DrivenGroup } from './driven-group.ts'
import type { SnapshotInstaller } from './snapshot-installer.ts'
import type { ReplicaOwner } from './replica-owner.ts'

export interface LogWriterOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly raftLog: RaftLog
  readonly meters: Pick<Meters, 'logWrites' | 'logBatches'>
  readonly owner: () => ReplicaOwner
  readonly fatal: (error: unknown) => void
}

/** Responses that must not be sent, or stepped locally, before a log write is durable. */
interface PendingResponses {
  readonly group: DrivenGroup
  readonly responses: readonly Message[]
  /** Whether they belong to a write of their own, or only wait for the group's earlier writes. */
  readonly hasOwnWrite: boolean
  /** A snapshot whose mark is in that write. It is installed before the responses are delivered. */
  readonly snapshot: Snapshot | undefined
  /** The index of the last entry in that write; undefined if it has none. */
  readonly lastIndex: number | undefined
}

export class LogWriter {
  private readonly options: LogWriterOptions
  private readonly pump: ApplyPump
  private readonly installer: SnapshotInstaller
  private readonly disk: DiskStallDetector
  private items: LogItem[] = []
  private entryCount = 0
  private pending: PendingResponses[] = []
  private lastWrite: Promise<void> = Promise.resolve()

  constructor(
    options: LogWriterOptions,
    pump: ApplyPump,
    installer: SnapshotInstaller,
    disk: DiskStallDetector,
  ) {
    this.options = options
    this.pump = pump
    this.installer = installer
    this.disk = disk
  }

  /** Resolves when the newest write is durable. */
  get written(): Promise<void> {
    return this.lastWrite
  }

  /** Adds a Raft core's storage message to this turn's write. */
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
      segment: this.options.owner().snapshotSegment(shard, snapshot),
      index: snapshot.index,
      term: snapshot.term,
    }
    if (snapshot !== undefined) this.pump.pause(group)
    this.items.push({ shard, hardState, entries, snapshotMark })
    group.writesInFlight++
    this.entryCount += entries.length
    const lastIndex = entries.at(-1)?.index
    this.pending.push({ group, responses, hasOwnWrite: true, snapshot, lastIndex })
    if (!state.mayDeferApply) this.pump.prefetch(group, entries)
  }

  /** Writes everything appended in this turn. Call at the end of the turn. */
  flush(): void {
    if (this.items.length === 0) return
    const { items, pending } = this
    this.items = []
    this.pending = []
    const { clock, raftLog, meters } = this.options
    if (this.entryCount > 0) meters.logBatches.observe(this.entryCount)
    this.entryCount = 0
    const startedMs = clock.monotonicMs()
    this.lastWrite = raftLog.append(items)
    this.disk.writeStarted()
    this.lastWrite.then(() => {
      this.disk.writeDone()
      meters.logWrites.observe(clock.monotonicMs() - startedMs)
      for (const { group, responses, hasOwnWrite, snapshot, lastIndex } of pending) {
        if (hasOwnWrite) group.writesInFlight--
        if (lastIndex !== undefined) group.replica.entriesReached?.('durable', lastIndex)
        if (snapshot === undefined) this.installer.deliverInOrder(group, responses)
        else this.installer.install(group, snapshot, responses)
      }
    }, this.options.fatal)
  }

  /** Delivers responses that have no write of their own, after the group's earlier writes. */
  private afterWrites(group: DrivenGroup, responses: readonly Message[]): void {
    if (responses.length === 0) return
    if (group.writesInFlight === 0) this.installer.deliverInOrder(group, responses)
    else if (this.items.length > 0) {
      this.pending.push({
        group,
        responses,
        hasOwnWrite: false,
        snapshot: undefined,
        lastIndex: undefined,
      })
    } else {
      this.lastWrite.then(() => this.installer.deliverInOrder(group, responses), this.options.fatal)
    }
  }
}
