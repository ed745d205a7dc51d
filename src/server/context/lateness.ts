/**
 * How late this process does things: the node's own ticks come later than they are due while
 * something else keeps the event loop. A monitor of its own would wake idle nodes for nothing.
 */
export class Lateness {
  private mostMs = 0
  private readonly listeners: ((lateMs: number) => void)[] = []

  /** A tick was late by so many milliseconds. */
  note(lateMs: number): void {
    this.mostMs = Math.max(this.mostMs, lateMs)
    for (const listener of this.listeners) listener(lateMs)
  }

  /** Calls `listener` at every tick. */
  onTick(listener: (lateMs: number) => void): void {
    this.listeners.push(listener)
  }

  /** By how much a tick was late since the last call, milliseconds, at most. */
  take(): number {
    const { mostMs } = this
    this.mostMs = 0
    return mostMs
  }
}
