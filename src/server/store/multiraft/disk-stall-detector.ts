/**
 * Detects a stalled Raft log disk. A leader with a stalled disk can still replicate, and even
 * commit through its followers, but it never applies and so never responds. Its heartbeats
 * meanwhile prevent an election, so it must give up its leadership itself.
 *
 * Time is counted in ticks, so that a pause of the process is not mistaken for a disk stall.
 */
export class DiskStallDetector {
  private readonly stalledAfterTicks: number
  private started = 0
  private done = 0
  private doneBefore = 0
  private ticks = 0

  constructor(stalledAfterTicks: number) {
    this.stalledAfterTicks = stalledAfterTicks
  }

  writeStarted(): void {
    this.started++
  }

  writeDone(): void {
    this.done++
  }

  /** Call once per tick. */
  tick(): void {
    const hasNoProgress = this.started > this.done && this.done === this.doneBefore
    this.ticks = hasNoProgress ? this.ticks + 1 : 0
    this.doneBefore = this.done
  }

  /** Whether writes are pending and none has completed for `stalledAfterTicks`. */
  get isStalled(): boolean {
    return this.ticks >= this.stalledAfterTicks
  }
}
