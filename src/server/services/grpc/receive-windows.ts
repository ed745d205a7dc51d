/**
 * Sizes the HTTP/2 receive windows of a server's connections. grpc-js leaves them at 64 KiB, which
 * limits an upload to that much per round trip. A large window for every connection would defeat
 * backpressure, because each stream that the server stops reading buffers a whole window.
 *
 * A connection therefore gets a large window only while it carries much data, and only as many
 * clients get one as their memory allows. The others keep working with 64 KiB.
 */
import type { Scheduler, Timer } from '../../../base/clock.ts'
import type { Connection } from '../intake/connections.ts'

const KIB = 2 ** 10
/** HTTP/2's initial window, in bytes. */
export const SMALL_WINDOW_BYTES = 64 * KIB - 1
export const LARGE_WINDOW_BYTES = 2048 * KIB
export const WINDOW_CHECK_INTERVAL_MS = 2_000
/** A connection gets the large window when it receives this many bytes within one interval. */
const GROW_BYTES = 48 * KIB
/** It keeps the window while it receives this many bytes per interval, or holds as many unread. */
const KEEP_BYTES = 512 * KIB
/** Bytes between two window updates that show a sender its progress, as the small window does. */
const PROGRESS_BYTES = 32 * KIB
/** HTTP/2's largest window, in bytes. */
const WINDOW_BYTES_MAX = 2 ** 31 - 1

export class ReceiveWindows {
  private readonly bytesMax: () => number
  /** The bytes that each connection has received in this interval. */
  private readonly recent = new Map<Connection, number>()
  /** The connections with a large window, and whether it counts against `bytesMax`. */
  private readonly large = new Map<Connection, boolean>()
  private bytes = 0
  private readonly timer: Timer

  /** @param bytesMax the current limit on the sum of the large windows of clients */
  constructor(bytesMax: () => number, scheduler: Pick<Scheduler, 'every'>) {
    this.bytesMax = bytesMax
    this.timer = scheduler.every(WINDOW_CHECK_INTERVAL_MS, () => this.check())
  }

  close(): void {
    this.timer.cancel()
  }

  received(connection: Connection, bytes: number): void {
    const before = this.recent.get(connection) ?? 0
    const session = connection.session!
    let recent = before + bytes
    if (recent >= GROW_BYTES && this.grow(connection)) recent += KEEP_BYTES
    this.recent.set(connection, recent)
    // HTTP/2 sends a window update only after half a window. On a slow link the sender would
    // receive nothing for that long, and take the server for dead. Growing the window by a byte
    // forces an update, which unlike a ping needs no acknowledgment behind the queued data.
    if (connection.windowBytes === 0 || (before % PROGRESS_BYTES) + bytes < PROGRESS_BYTES) return
    connection.windowBytes = Math.min(connection.windowBytes + 1, WINDOW_BYTES_MAX)
    session.setLocalWindowSize(connection.windowBytes)
  }

  private grow(connection: Connection): boolean {
    const session = connection.session!
    const isClient = connection.stage !== 'node'
    if (this.large.has(connection) || session.pendingSettingsAck) return false
    if (isClient && this.bytes + LARGE_WINDOW_BYTES > this.bytesMax()) return false
    if (isClient) this.bytes += LARGE_WINDOW_BYTES
    this.large.set(connection, isClient)
    connection.windowBytes ||= LARGE_WINDOW_BYTES
    session.setLocalWindowSize(connection.windowBytes)
    session.settings({ initialWindowSize: LARGE_WINDOW_BYTES })
    return true
  }

  private check(): void {
    for (const [connection, isClient] of this.large) {
      const session = connection.session!
      if (!session.destroyed) {
        const inUse = Math.max(this.recent.get(connection) ?? 0, connection.unreadBytes)
        if (inUse >= KEEP_BYTES || session.pendingSettingsAck) continue
        session.settings({ initialWindowSize: SMALL_WINDOW_BYTES })
      }
      this.large.delete(connection)
      if (isClient) this.bytes -= LARGE_WINDOW_BYTES
    }
    this.recent.clear()
  }
}
