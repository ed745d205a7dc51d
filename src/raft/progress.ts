/**
 * The leader's view of one peer's log (nextIndex and matchIndex in Raft, figure 2), and the peer's
 * flow-control state:
 *
 * - `probe`: the index up to which the logs match is unknown. The leader sends one append and waits
 *   for a response to it or to a heartbeat.
 * - `replicate`: that index is known. Appends are pipelined within the in-flight window.
 * - `snapshot`: the leader has compacted entries that the peer needs. No append is sent until the
 *   snapshot has arrived or failed.
 *
 * Invariants: `match < next`, and `match` never decreases within a term.
 */
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import { Inflights, type InflightLimits } from './inflights.ts'

export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/** The part of a peer's progress that callers of the core may read. */
export interface ProgressView {
  readonly id: ReplicaId
  /** Highest index known to be durable on the peer. */
  readonly match: number
  /** Index of the next entry to send. */
  readonly next: number
  readonly state: ProgressState
  /** Whether the peer has responded since the last quorum check. */
  readonly recentlyActive: boolean
  /** Index of the snapshot that is being sent; 0 outside state `snapshot`. */
  readonly pendingSnapshot: number
  /** Highest commit index sent to the peer. */
  readonly sentCommit: number
  readonly paused: boolean
  readonly inflights: { readonly count: number; readonly full: boolean }
}

export class Progress implements ProgressView {
  readonly id: ReplicaId
  readonly inflights: Inflights
  match = 0
  next: number
  state: ProgressState = 'probe'
  recentlyActive = true
  pendingSnapshot = 0
  sentCommit = 0
  /** The latest heartbeat round of this term that the peer has acknowledged. */
  ackedRound = 0
  private flowPaused = false

  /** Progress of a new peer: `next` is the index to try first. */
  constructor(id: ReplicaId, next: number, limits: InflightLimits) {
    this.id = id
    this.next = next
    this.inflights = new Inflights(limits)
  }

  /** True while no append may be sent. */
  get paused(): boolean {
    return this.state === 'snapshot' || this.flowPaused
  }

  /** Resets all state at the start of a term. */
  reset(match: number, next: number): void {
    this.match = match
    this.next = next
    this.recentlyActive = false
    this.sentCommit = 0
    this.ackedRound = 0
    this.enter('probe')
  }

  becomeProbe(): void {
    // After a snapshot, assume that the peer has it, even if its response has not arrived.
    this.next =
      this.state === 'snapshot'
        ? Math.max(this.match + 1, this.pendingSnapshot + 1)
        : this.match + 1
    this.enter('probe')
    this.lowerSentCommit()
  }

  becomeReplicate(): void {
    this.next = this.match + 1
    this.enter('replicate')
  }

  becomeSnapshot(snapshotIndex: number): void {
    this.enter('snapshot')
    this.pendingSnapshot = snapshotIndex
    this.next = snapshotIndex + 1
    this.sentCommit = snapshotIndex
  }

  /** Records that an append with `count` entries and `bytes` of data was sent. */
  sent(count: number, bytes: number): void {
    if (this.state === 'replicate') {
      if (count > 0) {
        this.next += count
        this.inflights.add(this.next - 1, bytes)
      }
      this.flowPaused = this.inflights.full
      return
    }
    assert(this.state === 'probe', 'append sent to a peer that waits for a snapshot')
    if (count > 0) this.flowPaused = true
  }

  /** Records that the peer has everything up to `index`. Returns whether `match` advanced. */
  acknowledge(index: number): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.flowPaused = false
    return true
  }

  /**
   * Records that the peer rejected the append after index `rejected`; the logs may match at `hint`.
   * Returns false, and changes nothing, for a stale or duplicate response.
   */
  reject(rejected: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false
      this.next = this.match + 1
    } else {
      if (rejected !== this.next - 1) return false
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1)
      this.flowPaused = false
    }
    this.lowerSentCommit()
    return true
  }

  /** Whether `commit` could raise the peer's commit index. */
  mayBumpCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1
  }

  /** Allows another append, because the peer has responded. */
  resume(): void {
    this.flowPaused = false
  }

  /** Stops appends until the peer responds. */
  pause(): void {
    this.flowPaused = true
  }

  private lowerSentCommit(): void {
    this.sentCommit = Math.min(this.sentCommit, this.next - 1)
  }

  private enter(state: ProgressState): void {
    this.state = state
    this.flowPaused = false
    this.pendingSnapshot = 0
    this.inflights.clear()
  }
}
