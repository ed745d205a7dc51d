/** What apply has loaded and done (evaluation/apply-limits.ts), in total and at most at once. */
export class ApplyMeters {
  /** Bytes of the rows that it has read from the engine, and the most in one read. */
  loadedBytes = 0
  sliceBytesMax = 0
  /** Its work, and the most without a turn of the event loop. */
  work = 0
  stepWorkMax = 0
  /** The most bytes that the `apply` pool has held. */
  heldBytesMax = 0

  loaded(bytes: number): void {
    this.loadedBytes += bytes
    if (bytes > this.sliceBytesMax) this.sliceBytesMax = bytes
  }

  worked(work: number, heldBytes: number): void {
    this.work += work
    if (work > this.stepWorkMax) this.stepWorkMax = work
    if (heldBytes > this.heldBytesMax) this.heldBytesMax = heldBytes
  }
}
