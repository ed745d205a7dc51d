/**
 * Heartbeat rounds, and the two kinds of linearizable read that depend on them (thesis, section
 * 6.4).
 *
 * A round is one heartbeat broadcast. Rounds are numbered from 1 in each term; every heartbeat
 * carries the number, and its response echoes it. A round that a quorum has acknowledged proves
 * that no later leader had been elected when the round *started*:
 *
 * - **ReadIndex**: a read may be served at the commit index of its arrival, once a round that
 *   started at or after its arrival is acknowledged. A new leader does not know the commit index
 *   until an entry of its term is committed.
 * - **Lease**: a replica that acknowledges a heartbeat promises not to vote for one election
 *   timeout after it *received* it. The leader may therefore serve reads until (start of the latest
 *   acknowledged round) + election timeout − margin, on its monotonic clock. If that clock may have
 *   stopped since (a suspended machine), the round grants no lease, no matter when its responses
 *   arrive.
 *
 * A leader that sends `MsgTimeoutNow` forfeits its lease for the rest of the term, because the
 * resulting election ignores these promises.
 */

/** A batch of reads that may now be served, as soon as `index` is applied. */
export interface ReadState {
  /** The caller's identifier for the batch. */
  readonly context: number
  readonly index: number
}

interface PendingRead extends ReadState {
  readonly round: number
}

/**
 * Number of rounds whose start times are kept. A response to an older round proves liveness but
 * does not extend the lease.
 */
const REMEMBERED_ROUNDS = 64

export class HeartbeatRounds {
  /** Number of the newest round; 0 before the first of this term. */
  last = 0
  /** The latest round that a quorum has acknowledged. */
  private acked = 0
  private leaseForfeited = false
  /** Rounds before this one do not extend the lease. */
  private leaseFrom = 0
  private pending: PendingRead[] = []
  private readonly startedMs: number[] = []

  /** Forgets the rounds and pending reads of the old term. */
  reset(): void {
    this.last = 0
    this.acked = 0
    this.leaseForfeited = false
    this.leaseFrom = 0
    if (this.pending.length > 0) this.pending = []
  }

  /** Starts a round. Its heartbeats must be sent after this call. */
  begin(nowMs: number): number {
    this.last++
    this.startedMs[this.last % REMEMBERED_ROUNDS] = nowMs
    return this.last
  }

  /**
   * Records that a quorum of the *current* membership has acknowledged `round`. The number may
   * decrease when the membership changes, because a lease granted by the old voters does not bind
   * the new ones.
   */
  setAcked(round: number): void {
    this.acked = Math.min(round, this.last)
  }

  /** Queues a read until the latest round is acknowledged. */
  addRead(context: number, index: number): void {
    this.pending.push({ context, index, round: this.last })
  }

  /** Moves every read whose round is acknowledged to `into`, in arrival order. */
  takeAckedReads(into: ReadState[]): void {
    if (this.pending.length === 0) return
    let count = 0
    while (count < this.pending.length && this.pending[count]!.round <= this.acked) count++
    for (const { context, index } of this.pending.splice(0, count)) into.push({ context, index })
  }

  get hasPendingReads(): boolean {
    return this.pending.length > 0
  }

  /** Gives up the lease for the rest of this term. */
  forfeitLease(): void {
    this.leaseForfeited = true
  }

  /** Invalidates the lease until a round that starts after this call is acknowledged. */
  dropLease(): void {
    this.leaseFrom = this.last + 1
  }

  /**
   * Whether a lease of `durationMs` from the start of the latest acknowledged round is valid at
   * `nowMs`.
   * @param clockStepMs rounds that started at or before this time do not count
   */
  isLeaseValid(nowMs: number, durationMs: number, clockStepMs: number): boolean {
    if (this.leaseForfeited || this.acked < this.leaseFrom) return false
    return this.isAckedWithin(nowMs, durationMs, clockStepMs)
  }

  /**
   * Whether a quorum has acknowledged a round that started less than `withinMs` before `nowMs`, and
   * after `clockStepMs`.
   */
  isAckedWithin(nowMs: number, withinMs: number, clockStepMs: number): boolean {
    const round = this.acked
    if (round === 0 || this.last - round >= REMEMBERED_ROUNDS) return false
    const startedMs = this.startedMs[round % REMEMBERED_ROUNDS]!
    return startedMs > clockStepMs && nowMs < startedMs + withinMs
  }
}
