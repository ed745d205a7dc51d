/**
 * Distinguishes a slow link from a dead node. While a long message is in transit no frame arrives,
 * but bytes do: the message itself, or the node's window updates for an upload. Window updates
 * arrive only every 32 KiB, so a session that has shown such gaps is temporarily allowed a longer
 * silence.
 */
import type { Session } from './session.ts'

/** Shorter gaps, such as those before a keepalive ping, fit the usual limits. Milliseconds. */
const GAP_MS_MIN = 350
/** Longest gap between two arrivals that is taken into account, milliseconds. */
const GAP_MS_MAX = 2_000
/** How long a gap is remembered, milliseconds. */
const GAP_MEMORY_MS = 30_000

export class LinkProgress {
  private bytes = 0
  private hasFrame = false
  private gapMs = 0
  private gapUntilMs = 0

  frameReceived(): void {
    this.hasFrame = true
  }

  /**
   * Whether bytes, but no whole frame, have arrived since the last call.
   * @param silentMs time since the previous arrival
   */
  hasAdvanced(session: Session | undefined, silentMs: number, nowMs: number): boolean {
    const bytes = session?.receivedBytes ?? 0
    const hasAdvanced = bytes !== this.bytes && !this.hasFrame
    this.bytes = bytes
    this.hasFrame = false
    const gapMs = Math.min(silentMs, GAP_MS_MAX)
    if (hasAdvanced && gapMs >= GAP_MS_MIN && (gapMs >= this.gapMs || nowMs >= this.gapUntilMs)) {
      this.gapMs = gapMs
      this.gapUntilMs = nowMs + GAP_MEMORY_MS
    }
    return hasAdvanced
  }

  /** Silence to allow in addition to the usual limits, milliseconds. */
  graceMs(nowMs: number): number {
    return nowMs < this.gapUntilMs ? 2 * this.gapMs : 0
  }
}
