/**
 * Heartbeat rounds, and the two ways to read that depend on them (thesis, section 6.4; design
 * docs/design/02-raft.md "Reads").
 *
 * Rounds are numbered from 1 in each term of a leader; the number travels in every heartbeat and
 * comes back in its answer. A round that a quorum has answered proves that no later leader had been
 * elected when the round *began*:
 *
 * - **ReadIndex**: a read may be served at the commit index of its arrival once a round that began
 *   at or after its arrival is answered. A new leader knows no commit index of its own before an
 *   entry of its term is committed.
 * - **Lease**: a replica that answers promises not to vote for an election timeout after it
 *   *received* the heartbeat. So the leader may serve until (begin of the newest answered round) +
 *   election timeout − margin, on its monotonic clock. If that clock may have stood still since
 *   (a suspended machine), the round grants no lease, whenever its responses arrive.
 *
 * A leader that tells another replica to campaign gives up its lease for the rest of the term,
 * because such an election ignores the promises.
 */

/** A batch of reads that may now be served, as soon as `index` is applied. */
export interface ReadState {
  /** The caller's name for the batch. */
  readonly context: number
  readonly index: number
}

interface PendingRead extends ReadState {
  readonly round: number
}

/**
 * Begin times are kept for this many rounds. An answer to an older round proves liveness but
 * extends no lease.
 */
const REMEMBERED_ROUNDS = 64

export class HeartbeatRounds {
  /** Number of the newest round; 0 before the first of this term. */
  last = 0
  /** Newest round that a quorum has answered. */
  private answered = 0
  private leaseForfeited = false
  /** Rounds before this one extend no lease. */
  private leaseFrom = 0
  private pending: PendingRead[] = []
  private readonly beganMs: number[] = []

  /** Forgets the rounds and pending reads of the old term. */
  reset(): void {
    this.last = 0
    this.answered = 0
    this.leaseForfeited = false
    this.leaseFrom = 0
    if (this.pending.length > 0) this.pending = []
  }

  /** Begins a round; its heartbeats leave after this. */
  begin(nowMs: number): number {
    this.last++
    this.beganMs[this.last % REMEMBERED_ROUNDS] = nowMs
    return this.last
  }

  /**
   * A quorum of the *present* membership has answered `round`. The number may fall when the
   * membership changes, because a lease that the old voters granted does not bind the new ones.
   */
  setAnswered(round: number): void {
    this.answered = Math.min(round, this.last)
  }

  /** Notes a read that waits for the answers to the newest round. */
  addRead(context: number, index: number): void {
    this.pending.push({ context, index, round: this.last })
  }

  /** Moves every read whose round is answered to `into`, in order of arrival. */
  takeAnswered(into: ReadState[]): void {
    if (this.pending.length === 0) return
    let count = 0
    while (count < this.pending.length && this.pending[count]!.round <= this.answered) count++
    for (const { context, index } of this.pending.splice(0, count)) into.push({ context, index })
  }

  get hasPendingReads(): boolean {
    return this.pending.length > 0
  }

  /** There is no lease for the rest of this term. */
  forfeitLease(): void {
    this.leaseForfeited = true
  }

  /** There is no lease until a round that begins after this is answered. */
  dropLease(): void {
    this.leaseFrom = this.last + 1
  }

  /**
   * Whether a lease of `durationMs` from the begin of the newest answered round holds at `nowMs`.
   * @param clockStepMs rounds that began at or before this time do not count
   */
  leaseHolds(nowMs: number, durationMs: number, clockStepMs: number): boolean {
    if (this.leaseForfeited || this.answered < this.leaseFrom) return false
    return this.isAnswered(nowMs, durationMs, clockStepMs)
  }

  /**
   * Whether a quorum has answered a round that began less than `withinMs` before `nowMs`, and after
   * `clockStepMs`.
   */
  isAnswered(nowMs: number, withinMs: number, clockStepMs: number): boolean {
    const round = this.answered
    if (round === 0 || this.last - round >= REMEMBERED_ROUNDS) return false
    const beganMs = this.beganMs[round % REMEMBERED_ROUNDS]!
    return beganMs > clockStepMs && nowMs < beganMs + withinMs
  }
}
