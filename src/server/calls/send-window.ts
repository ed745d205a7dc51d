/**
 * Flow control for long polls. One write can complete thousands of waiting requests at once, and
 * their responses would all be encoded into the transport's queues. The window bounds the bytes of
 * responses that are being built or are not acknowledged yet; further senders wait in FIFO order.
 */

/** A response that is not acknowledged within this time stops counting, in milliseconds. */
export const ACKNOWLEDGE_MS = 1_000

interface Reservation {
  readonly bytes: number
  /** Monotonic milliseconds. */
  readonly untilMs: number
}

export class SendWindow {
  private readonly bytesMax: number
  private readonly reservations = new Map<object, Reservation>()
  private readonly waiting = new Map<object, () => void>()
  private used = 0
  private isResuming = false

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** Whether `sender` may send now. If not, `resume` is called when it is its turn. */
  admits(sender: object, resume: () => void): boolean {
    if (this.used < this.bytesMax) return true
    this.waiting.set(sender, resume)
    return false
  }

  /** Replaces the sender's reservation. It lasts until `release`, or until `untilMs`. */
  reserve(sender: object, bytes: number, untilMs: number): void {
    this.used += bytes - (this.reservations.get(sender)?.bytes ?? 0)
    if (bytes === 0) this.reservations.delete(sender)
    else this.reservations.set(sender, { bytes, untilMs })
    this.resumeWaiting()
  }

  release(sender: object): void {
    if (this.reservations.has(sender)) this.reserve(sender, 0, 0)
  }

  /** Removes a sender that has ended: its reservation and its position in the queue. */
  forget(sender: object): void {
    this.waiting.delete(sender)
    this.release(sender)
  }

  tick(nowMs: number): void {
    for (const [sender, { untilMs }] of this.reservations) {
      if (untilMs <= nowMs) this.release(sender)
    }
  }

  private resumeWaiting(): void {
    if (this.isResuming || this.waiting.size === 0) return
    this.isResuming = true
    try {
      for (const [sender, resume] of this.waiting) {
        if (this.used >= this.bytesMax) return
        this.waiting.delete(sender)
        resume()
      }
    } finally {
      this.isResuming = false
    }
  }
}
