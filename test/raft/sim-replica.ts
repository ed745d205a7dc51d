/**
 * A replica with asynchronous storage that can crash at any time. Pending writes are lost,
 * completed writes survive, and the state machine reverts to its last flush.
 */
import assert from 'node:assert/strict'
import type { ReplicaId } from '../../src/base/ids.ts'
import {
  APPEND_THREAD,
  APPLY_THREAD,
  decodeConfChange,
  LogWrites,
  RawNode,
  type ConfState,
  type Entry,
  type Message,
  type RaftConfig,
  type ReadState,
  type Snapshot,
} from '../../src/raft/index.ts'
import { MemoryStorage } from './memory-storage.ts'

/** The state machine, which represents all entries up to `applied`. */
interface Machine {
  readonly applied: number
  readonly term: number
  readonly confState: ConfState
}

export interface SimObserver {
  /** Reports that an entry is durable on a replica. `previousTerm` is undefined if unknown. */
  stored(entry: Entry, previousTerm: number | undefined): void
  applied(entry: Entry): void
  read(replica: SimReplica, read: ReadState): void
}

export class SimReplica {
  readonly id: ReplicaId
  readonly storage = new MemoryStorage()
  node: RawNode | undefined
  private readonly observer: SimObserver
  private appends: Message[] = []
  private applies: Message[] = []
  private machine: Machine
  private flushed: Machine
  private logWrites: LogWrites | undefined

  /** Starts with `origin` installed. Index 0 means an uninitialized replica. */
  constructor(id: ReplicaId, origin: Snapshot, observer: SimObserver) {
    this.id = id
    this.observer = observer
    const { index, term, confState } = origin
    this.machine = { applied: index, term, confState }
    this.flushed = this.machine
    this.storage.install(origin)
    this.storage.newestSnapshot = (): Snapshot => ({
      index: this.machine.applied,
      term: this.machine.term,
      confState: this.machine.confState,
      data: Buffer.alloc(0),
    })
  }

  start(config: RaftConfig): void {
    this.machine = this.flushed
    this.storage.confState = this.flushed.confState
    this.node = new RawNode({ ...config, applied: this.flushed.applied }, this.storage)
    this.logWrites = new LogWrites(this.storage.hardState, this.node.commit)
  }

  crash(): void {
    this.node = undefined
    this.appends = []
    this.applies = []
  }

  /** Takes all Readys. Returns the messages that may be sent immediately. */
  drain(): readonly Message[] {
    const { node } = this
    const sent: Message[] = []
    while (node?.hasReady() === true) {
      const ready = node.ready()
      for (const read of ready.readStates) this.observer.read(this, read)
      for (const message of ready.messages) {
        if (message.to === APPEND_THREAD) this.appends.push(message)
        else if (message.to === APPLY_THREAD) this.applies.push(message)
        else sent.push(message)
      }
    }
    return sent
  }

  /** Performs the oldest pending write. Returns the messages that were waiting for it. */
  processAppend(nowMs: number): readonly Message[] {
    const work = this.appends.shift()
    if (work === undefined) return []
    const { snapshot } = work
    const write = this.logWrites!.take(work)
    if (typeof write === 'object') this.storage.hardState = write
    if (snapshot !== undefined) {
      this.storage.install(snapshot)
      this.machine = {
        applied: snapshot.index,
        term: snapshot.term,
        confState: snapshot.confState,
      }
      this.flushed = this.machine
    }
    this.storage.append(work.entries)
    const { hardState } = this.storage
    assert.ok(
      hardState.commit <= this.storage.lastIndex(),
      'the log contains every entry up to its commit index',
    )
    for (const entry of work.entries) {
      const previous = this.storage.term(entry.index - 1)
      this.observer.stored(entry, typeof previous === 'number' ? previous : undefined)
    }
    return this.response(work, nowMs)
  }

  /** Applies the oldest pending batch of committed entries. */
  processApply(nowMs: number): void {
    const work = this.applies.shift()
    if (work === undefined) return
    for (const entry of work.entries) {
      // A snapshot may have superseded entries that were queued before it.
      if (entry.index <= this.machine.applied) continue
      assert.equal(entry.index, this.machine.applied + 1, 'entries are applied in order')
      this.observer.applied(entry)
      const confState =
        entry.type === 'normal'
          ? this.machine.confState
          : this.node!.applyConfChange(decodeConfChange(entry.data))
      this.machine = { applied: entry.index, term: entry.term, confState }
    }
    this.response(work, nowMs)
  }

  /** Whether any write or apply is pending. */
  get isBusy(): boolean {
    return this.appends.length > 0 || this.applies.length > 0
  }

  get appliedIndex(): number {
    return this.machine.applied
  }

  /** The commit index that the replica would have after a restart now. */
  get durableCommit(): number {
    return Math.max(this.storage.hardState.commit, this.flushed.applied)
  }

  /** The membership according to the state machine. */
  get confState(): ConfState {
    return this.machine.confState
  }

  /** Whether a membership change after `index` is on disk or being written. */
  hasConfChangeAfter(index: number): boolean {
    const written = this.appends.flatMap(({ entries }) => entries)
    return [...this.storage.entriesStored, ...written].some(
      (entry) => entry.type !== 'normal' && entry.index > index,
    )
  }

  flush(): void {
    this.flushed = this.machine
  }

  /**
   * Compacts the part of the log that the flushed state machine covers, except for `keep` entries.
   */
  compact(keep: number): void {
    const index = this.flushed.applied - keep
    if (index > 0) this.storage.compact(index)
  }

  private response(work: Message, nowMs: number): readonly Message[] {
    const others: Message[] = []
    for (const response of work.responses) {
      if (response.to === this.id) this.node!.step(response, nowMs)
      else others.push(response)
    }
    return others
  }
}
