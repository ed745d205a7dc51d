/**
 * Event loop lag, measured as the delay of the node's own ticks. A separate monitoring timer would
 * wake idle nodes needlessly.
 */
export class Lateness {
  private mostMs = 0
  private readonly listeners: ((lateMs: number) => void)[] = []

  /** Records that a tick ran `lateMs` milliseconds late. */
  note(lateMs: number): void {
    this.mostMs = Math.max(this.mostMs, lateMs)
    for (const listener of this.listeners) listener(lateMs)
  }

  /** Calls `listener` at every tick. */
  onTick(listener: (lateMs: number) => void): void {
    this.listeners.push(listener)
  }

  /** Returns the largest lag since the last call, in milliseconds. */
  take(): number {
    const { mostMs } = this
    this.mostMs = 0
    return mostMs
  }
}
