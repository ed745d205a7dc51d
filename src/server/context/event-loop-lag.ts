/**
 * Event loop lag, measured as the delay of the node's own ticks. A separate monitoring timer would
 * wake idle nodes needlessly.
 */
export class EventLoopLag {
  private maxMs = 0
  private readonly listeners: ((lateMs: number) => void)[] = []

  /** Records that a tick ran `lateMs` milliseconds late. */
  record(lateMs: number): void {
    this.maxMs = Math.max(this.maxMs, lateMs)
    for (const listener of this.listeners) listener(lateMs)
  }

  /** Calls `listener` at every tick. */
  onTick(listener: (lateMs: number) => void): void {
    this.listeners.push(listener)
  }

  /** Returns the largest lag since the last call, in milliseconds. */
  takeMax(): number {
    const { maxMs } = this
    this.maxMs = 0
    return maxMs
  }
}
