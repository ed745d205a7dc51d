/**
 * Decides which batches of the engine's write-ahead log may be replayed after a crash. That log is
 * seldom synced, so a power failure can lose a part of it and keep a later one. Each operation has
 * a sequence number, and replay must stop at the first missing number.
 */
export class BatchSequence {
  /** Sequence number of the first operation that is neither flushed nor accepted. */
  private next: number

  /** @param lastFlushed sequence number of the last operation that a flush made durable */
  constructor(lastFlushed: number) {
    this.next = lastFlushed + 1
  }

  /** Accepts the batch of `count` operations starting at `first`, unless a gap precedes it. */
  accept(first: number, count: number): boolean {
    if (first > this.next) return false
    this.next = Math.max(this.next, first + count)
    return true
  }
}
