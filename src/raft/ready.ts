/**
 * `Ready`: the batch of work that the core gives its caller, as in etcd/raft. The caller
 *
 * 1. persists `hardState`, `snapshot` (replacing the whole log) and then `entries`, with a sync if
 *    `mustSync`,
 * 2. sends `messages`; with synchronous storage only after step 1. Only a leader's appends may be
 *    sent earlier (thesis, section 10.2.1): its term is already durable, so it cannot be elected in
 *    that term again,
 * 3. applies `committedEntries` in order, calling `applyConfChange` for every membership change,
 * 4. with synchronous storage, calls `advance` before requesting the next Ready.
 *
 * With asynchronous storage, steps 1 and 3 are emitted in `messages`, in order, as
 * `MsgStorageAppend` to `APPEND_THREAD` and `MsgStorageApply` to `APPLY_THREAD`. Each carries the
 * messages to deliver (or to step back into this core) once its work is durable or applied; the
 * Ready's own fields are then informational. Any number of Readys may be outstanding. A
 * `MsgStorageAppend` carries a hard state if its term, vote or commit is nonzero. `LogWrites`
 * (log-writes.ts) decides what has to be written.
 */
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import {
  APPEND_THREAD,
  APPLY_THREAD,
  message,
  type Entry,
  type HardState,
  type Message,
  type Snapshot,
} from './messages.ts'
import type { ReadState } from './read-index.ts'
import type { RaftState, Role } from './state.ts'

/** State that need not be durable: the leader, and this replica's role. */
interface SoftState {
  readonly lead: ReplicaId
  readonly role: Role
}

export interface Ready {
  /** Undefined if unchanged. */
  readonly softState: SoftState | undefined
  /** Undefined if unchanged. */
  readonly hardState: HardState | undefined
  /** Batches of reads that may be served once their index is applied. */
  readonly readStates: readonly ReadState[]
  /** Entries to append to the stable log. They replace those at their indexes and after. */
  readonly entries: readonly Entry[]
  /** Snapshot that replaces log and state machine. */
  readonly snapshot: Snapshot | undefined
  readonly committedEntries: readonly Entry[]
  readonly messages: readonly Message[]
  /**
   * True if there are entries, or if term or vote changed. A commit index alone may wait for the
   * next write.
   */
  readonly mustSync: boolean
}

export class ReadyAssembler {
  private readonly state: RaftState
  private readonly isAsync: boolean
  private reportedLead: ReplicaId
  private reportedRole: Role
  private reportedTerm: number
  private reportedVote: ReplicaId
  private reportedCommit: number
  /**
   * The messages that `advance` will step; undefined while no Ready is outstanding. For synchronous
   * storage only.
   */
  private toAdvance: Message[] | undefined

  /** The current values of `state` count as already reported. */
  constructor(state: RaftState) {
    this.state = state
    this.isAsync = state.config.asyncStorageWrites
    this.reportedLead = state.lead
    this.reportedRole = state.role
    this.reportedTerm = state.term
    this.reportedVote = state.vote
    this.reportedCommit = state.log.committed
  }

  get hasReady(): boolean {
    const { state } = this
    return (
      state.queueNow.length > 0 ||
      state.queueAfterAppend.length > 0 ||
      state.log.unstable.hasNextEntries ||
      this.softStateChanged ||
      this.hardStateChanged ||
      state.log.unstable.nextSnapshot !== undefined ||
      state.log.hasEntriesToApply(this.isAsync) ||
      state.readStates.length > 0
    )
  }

  /** Takes all work. The Ready is empty if there is none. */
  take(): Ready {
    assert(this.toAdvance === undefined, 'ready before the previous Ready was advanced')
    const { state } = this
    const { log } = state
    const entries = log.unstable.nextEntries()
    const snapshot = log.unstable.nextSnapshot
    const hardState = this.hardStateChanged ? this.hardState() : undefined
    const softState = this.softStateChanged ? { lead: state.lead, role: state.role } : undefined
    const mustSync =
      entries.length > 0 || state.term !== this.reportedTerm || state.vote !== this.reportedVote
    const committedEntries = log.entriesToApply(this.isAsync)
    const { readStates } = state
    const messages = this.isAsync
      ? this.routeAsync(hardState, entries, snapshot, committedEntries)
      : this.routeSync(snapshot, committedEntries)
    this.accept(committedEntries)
    return {
      softState,
      hardState,
      readStates,
      entries,
      snapshot,
      committedEntries,
      messages,
      mustSync,
    }
  }

  /** Completes the outstanding Ready. Returns the messages to step, in order. */
  takeAdvance(): readonly Message[] {
    assert(!this.isAsync, 'advance with asynchronous storage')
    assert(this.toAdvance !== undefined, 'advance without a Ready')
    const messages = this.toAdvance
    this.toAdvance = undefined
    return messages
  }

  /**
   * Turns storage work into messages. The messages that wait for the work become their responses.
   */
  private routeAsync(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    snapshot: Snapshot | undefined,
    committedEntries: readonly Entry[],
  ): readonly Message[] {
    const { queueNow, queueAfterAppend, id } = this.state
    const needsAppend =
      entries.length > 0 ||
      hardState !== undefined ||
      snapshot !== undefined ||
      queueAfterAppend.length > 0
    if (needsAppend) {
      const stored = this.appendResponse(snapshot)
      if (stored !== undefined) queueAfterAppend.push(stored)
      queueNow.push(
        message('MsgStorageAppend', {
          from: id,
          to: APPEND_THREAD,
          entries,
          snapshot,
          responses: queueAfterAppend,
          ...hardState,
        }),
      )
    }
    const applied = this.applyResponse(committedEntries)
    if (applied !== undefined) {
      queueNow.push(
        message('MsgStorageApply', {
          from: id,
          to: APPLY_THREAD,
          entries: committedEntries,
          responses: [applied],
        }),
      )
    }
    return queueNow
  }

  /**
   * The caller stores before it sends, so only this replica's messages to itself must wait for
   * `advance`.
   */
  private routeSync(
    snapshot: Snapshot | undefined,
    committedEntries: readonly Entry[],
  ): readonly Message[] {
    const { queueNow, queueAfterAppend, id } = this.state
    const own: Message[] = []
    for (const outgoing of queueAfterAppend) {
      if (outgoing.to === id) own.push(outgoing)
      else queueNow.push(outgoing)
    }
    const stored = this.appendResponse(snapshot)
    if (stored !== undefined) own.push(stored)
    const applied = this.applyResponse(committedEntries)
    if (applied !== undefined) own.push(applied)
    this.toAdvance = own
    return queueNow
  }

  private get softStateChanged(): boolean {
    return this.state.lead !== this.reportedLead || this.state.role !== this.reportedRole
  }

  private get hardStateChanged(): boolean {
    const { term, vote, log } = this.state
    const changed =
      term !== this.reportedTerm ||
      vote !== this.reportedVote ||
      log.committed !== this.reportedCommit
    return changed && (term !== 0 || vote !== 0 || log.committed !== 0)
  }

  private hardState(): HardState {
    const { term, vote, log } = this.state
    return { term, vote, commit: log.committed }
  }

  /**
   * Builds the acknowledgment that all storage work emitted so far, including this Ready's, is
   * durable.
   */
  private appendResponse(snapshot: Snapshot | undefined): Message | undefined {
    const { log, id, term } = this.state
    const hasEntries = log.unstable.length > 0
    if (!hasEntries && snapshot === undefined) return undefined
    // The term lets the core recognize a response that predates another leader's entries (the ABA
    // problem).
    return message('MsgStorageAppendResp', {
      from: APPEND_THREAD,
      to: id,
      term,
      logTerm: hasEntries ? log.lastTerm : 0,
      index: hasEntries ? log.lastIndex : 0,
      snapshot,
    })
  }

  private applyResponse(committedEntries: readonly Entry[]): Message | undefined {
    if (committedEntries.length === 0) return undefined
    const { id } = this.state
    return message('MsgStorageApplyResp', { from: APPLY_THREAD, to: id, entries: committedEntries })
  }

  private accept(committedEntries: readonly Entry[]): void {
    const { state } = this
    this.reportedLead = state.lead
    this.reportedRole = state.role
    this.reportedTerm = state.term
    this.reportedVote = state.vote
    this.reportedCommit = state.log.committed
    // The Ready owns the old arrays now.
    state.queueNow = []
    state.queueAfterAppend = []
    state.readStates = []
    if (!state.config.coalescedHeartbeats) state.roundQueued = false
    state.log.unstable.acceptInProgress()
    if (committedEntries.length > 0) state.log.markApplying(committedEntries, this.isAsync)
  }
}
