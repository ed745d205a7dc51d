/**
 * The write-side state of one shard's log: the result of all its records, including those that are
 * not yet durable, and the file that contains the newest durable record of each kind. New records
 * are encoded from this state; for example, entries that replace others need a truncation record
 * first. It also supplies the records that must be rewritten before a file is freed.
 */
import { assert } from '../base/assert.ts'
import type { ByteWriter } from '../base/bytes.ts'
import { type ReplicaId, replicaId, type ShardId } from '../base/ids.ts'
import { type Entry, type HardState, NONE } from '../raft/messages.ts'
import { EMPTY_HARD_STATE, type ShardLog } from './shard-log.ts'
import {
  type LogPosition,
  type SnapshotMark,
  writeEntries,
  writeHardState,
  writeLogStart,
  writeReplicaRemoved,
  writeSnapshotMark,
  writeTruncate,
} from './wal-records.ts'

/** No replica, or no replica was ever removed. */
export const NO_REPLICA = replicaId(0)

export class ShardRecords {
  readonly shard: ShardId
  /**
   * The durable log; undefined until its start record is durable, and again once its removal is.
   */
  log: ShardLog | undefined
  /** Number of submitted appends that are not yet durable. */
  pending = 0

  /** The replica that the log belongs to; `NO_REPLICA` if there is no log. */
  replica = NO_REPLICA
  /** The lowest replica id that may still get a log on this node. */
  minReplicaId = NO_REPLICA
  private start: LogPosition = { index: 0, term: 0 }
  private last = 0
  private hardState: HardState = EMPTY_HARD_STATE
  private mark: SnapshotMark | undefined
  /** The start index in the newest record. Compaction advances `start` without writing a record. */
  private recordedStart = 0

  /**
   * File generations of the newest durable start (or mark) record and removal record; 0 if there is
   * none.
   */
  private startFile = 0
  private removalFile = 0

  constructor(shard: ShardId) {
    this.shard = shard
  }

  // Encoding. Each method writes records and updates this state accordingly.

  encodeStart(writer: ByteWriter, replica: ReplicaId, position: LogPosition): void {
    assert(this.replica === NO_REPLICA, () => `shard ${this.shard} already has a log`)
    assert(
      replica > NO_REPLICA && replica >= this.minReplicaId,
      () => `replica ${replica} of shard ${this.shard} was permanently removed`,
    )
    this.replica = replica
    this.start = position
    this.last = position.index
    this.recordedStart = position.index
    this.hardState = EMPTY_HARD_STATE
    this.mark = undefined
    writeLogStart(writer, this.shard, replica, position)
  }

  encodeMark(writer: ByteWriter, mark: SnapshotMark): void {
    this.assertHosted()
    assert(
      mark.index > this.start.index,
      () =>
        `snapshot at ${mark.index} of shard ${this.shard}, log starts after ${this.start.index}`,
    )
    if (this.last > this.start.index) {
      writeTruncate(writer, this.shard, this.replica, this.start.index)
    }
    writeSnapshotMark(writer, this.shard, this.replica, mark)
    this.start = { index: mark.index, term: mark.term }
    this.last = mark.index
    this.recordedStart = mark.index
    this.mark = mark
  }

  encodeEntries(writer: ByteWriter, entries: readonly Entry[], offsets: number[]): void {
    this.assertHosted()
    const first = entries[0]!.index
    const last = first + entries.length - 1
    assert(
      first > this.hardState.commit && first > this.start.index && first <= this.last + 1,
      () =>
        `entries from ${first} of shard ${this.shard}: start ${this.start.index}, commit ${this.hardState.commit}, ` +
        `last ${this.last}`,
    )
    assert(entries[entries.length - 1]!.index === last, 'entries with gaps')
    if (first <= this.last) writeTruncate(writer, this.shard, this.replica, first - 1)
    writeEntries(writer, this.shard, this.replica, entries, offsets)
    this.last = last
  }

  encodeHardState(writer: ByteWriter, state: HardState): void {
    this.assertHosted()
    assert(
      state.term >= this.hardState.term && state.commit <= this.last,
      () =>
        `hard state term ${state.term} commit ${state.commit} of shard ${this.shard}: had term ` +
        `${this.hardState.term}, last entry ${this.last}`,
    )
    assert(
      state.term > this.hardState.term ||
        this.hardState.vote === NONE ||
        state.vote === this.hardState.vote,
      () => `shard ${this.shard} votes for ${state.vote} and ${this.hardState.vote} in one term`,
    )
    this.hardState = state
    writeHardState(writer, this.shard, this.replica, state)
  }

  encodeRemoval(writer: ByteWriter, minReplicaId: ReplicaId): void {
    assert(
      minReplicaId > this.replica && minReplicaId >= this.minReplicaId,
      () => `removal of replicas below ${minReplicaId} of shard ${this.shard}: has ${this.replica}`,
    )
    this.minReplicaId = minReplicaId
    this.replica = NO_REPLICA
    this.mark = undefined
    writeReplicaRemoved(writer, this.shard, minReplicaId)
  }

  // Changes that write no record.

  compactTo(position: LogPosition): void {
    if (position.index > this.start.index) this.start = position
  }

  clearMark(index: number): void {
    if (this.mark !== undefined && this.mark.index <= index) this.mark = undefined
  }

  // Space reclamation.

  /**
   * Records that the newest records of these kinds are durable in the file with this generation.
   */
  markDurable(kinds: DurableKinds, generation: number): void {
    if (kinds.start === true) this.startFile = generation
    if (kinds.removal === true) this.removalFile = generation
  }

  /**
   * Whether any records other than entries must be rewritten before the files up to `generation`
   * are freed.
   */
  needsRewrite(generation: number): boolean {
    if (this.minReplicaId !== NO_REPLICA && this.removalFile <= generation) return true
    if (this.replica === NO_REPLICA) return false
    // The newest hard state and mark are never in an older file than the start, because they are
    // written with it or after it.
    return this.recordedStart !== this.start.index || this.startFile <= generation
  }

  /** Rewrites all records except entries. */
  encodeRewrite(writer: ByteWriter): DurableKinds {
    const removal = this.minReplicaId !== NO_REPLICA
    if (removal) writeReplicaRemoved(writer, this.shard, this.minReplicaId)
    if (this.replica === NO_REPLICA) return { removal }
    if (this.mark !== undefined) {
      writeSnapshotMark(writer, this.shard, this.replica, this.mark)
    }
    writeLogStart(writer, this.shard, this.replica, this.start)
    writeHardState(writer, this.shard, this.replica, this.hardState)
    this.recordedStart = this.start.index
    return { removal, start: true }
  }

  /** Rewrites the whole log. `entries` must be all of its entries. */
  encodeMove(writer: ByteWriter, entries: readonly Entry[], offsets: number[]): DurableKinds {
    assert(this.pending === 0, 'a log is moved while an append to it is in flight')
    assert(
      entries[0]?.index === this.start.index + 1 && entries.length === this.last - this.start.index,
      () => `move of ${entries.length} entries of shard ${this.shard}, which ends at ${this.last}`,
    )
    writeTruncate(writer, this.shard, this.replica, this.start.index)
    const kinds = this.encodeRewrite(writer)
    writeEntries(writer, this.shard, this.replica, entries, offsets)
    return kinds
  }

  private assertHosted(): void {
    assert(this.replica !== NO_REPLICA, () => `no log of shard ${this.shard}`)
  }

  // Recovery.

  /** Initializes this state from the result of replay. */
  restore(found: RecoveredShard): void {
    this.log = found.log
    this.replica = found.replica
    this.minReplicaId = found.minReplicaId
    if (found.start !== undefined) this.start = found.start
    this.recordedStart = this.start.index
    this.last = found.log?.lastIndex() ?? 0
    this.hardState = found.log?.hardState() ?? EMPTY_HARD_STATE
    this.mark = found.log?.snapshotMark()
    this.startFile = found.startFile
    this.removalFile = found.removalFile
  }
}

/** The kinds of records that a frame holds: a start (a mark counts as one), a removal. */
export interface DurableKinds {
  readonly start?: boolean
  readonly removal?: boolean
}

/** The state of a shard after replay. */
export interface RecoveredShard {
  readonly log: ShardLog | undefined
  readonly replica: ReplicaId
  readonly minReplicaId: ReplicaId
  readonly start: LogPosition | undefined
  readonly startFile: number
  readonly removalFile: number
}
