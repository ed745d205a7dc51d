/**
 * Event loop lag, measured as the delay of the node's own ticks. A separate monitoring timer would
 * wake idle nodes needlessly.
 */
export class EventLoopLag {
  private readonly listeners: ((lateMs: number) => void)[] = []

  /** Records that a tick ran `lateMs` milliseconds late. */
  record(lateMs: number): void {
    for (const listener of this.listeners) listener(lateMs)
  }

  /** Calls `listener` at every tick. */
  onTick(listener: (lateMs: number) => void): void {
    this.listeners.push(listener)
  }
}
