/**
 * Detects dead peers and closes their connections. gRPC's own keepalive cannot do that on a slow
 * link: a ping queues behind the data on its connection, so a short ping timeout would end every
 * long transfer. Here gRPC only sends the pings, and any byte from the peer proves that it is
 * alive.
 */
import type { Socket } from 'node:net'
import type { Server } from '@grpc/grpc-js'
import { everyInBackground, type Scheduler, type Timer } from '../../base/clock.ts'
import { http2ServersOf } from './grpc-internals.ts'

/** Interval of gRPC's pings, milliseconds. */
export const PING_INTERVAL_MS = 10_000
/** A connection is closed after this time without a byte from the peer, milliseconds. */
const SILENCE_MAX_MS = PING_INTERVAL_MS + 3_000
/** Silence is counted in checks, so a pause of this process is not blamed on the peer. */
const CHECK_INTERVAL_MS = 1_000
/** The slowest download that a server waits for, bytes per check. */
const DRAINED_BYTES_PER_CHECK = 16 << 10
/** Upper bound of the backlog estimate: two minutes at the slowest rate. */
const BACKLOG_BYTES_MAX = 120 * DRAINED_BYTES_PER_CHECK

export type MonitoredSocket = Pick<Socket, 'bytesRead' | 'bytesWritten'> & {
  destroy(): unknown
  once(event: 'close', run: () => void): unknown
}

interface Activity {
  bytesRead: number
  bytesWritten: number
  /** Written bytes that the slowest supported link would not have delivered yet. */
  backlogBytes: number
  silentMs: number
}

export class KeepaliveMonitor {
  private readonly scheduler: Pick<Scheduler, 'every'>
  private readonly backlogBytesMax: number
  private readonly sockets = new Map<MonitoredSocket, Activity>()
  private timer: Timer | undefined

  /**
   * A server sends window updates throughout an upload (receive-windows.ts). A client's
   * window can be large, so a server may receive nothing during a download: on that `side`
   * silence only counts once the written bytes have had time to arrive.
   */
  constructor(side: 'client' | 'server', scheduler: Pick<Scheduler, 'every'>) {
    this.scheduler = scheduler
    this.backlogBytesMax = side === 'server' ? BACKLOG_BYTES_MAX : 0
  }

  /** Monitors the socket until it closes. */
  add(socket: MonitoredSocket): void {
    this.sockets.set(socket, { bytesRead: 0, bytesWritten: 0, backlogBytes: 0, silentMs: 0 })
    this.timer ??= this.scheduler.every(CHECK_INTERVAL_MS, () => this.check())
    socket.once('close', () => {
      this.sockets.delete(socket)
      if (this.sockets.size > 0) return
      this.timer?.cancel()
      this.timer = undefined
    })
  }

  private check(): void {
    for (const [socket, activity] of this.sockets) {
      const { bytesRead, bytesWritten } = socket
      const backlogBytes =
        activity.backlogBytes + bytesWritten - activity.bytesWritten - DRAINED_BYTES_PER_CHECK
      activity.backlogBytes = Math.min(Math.max(0, backlogBytes), this.backlogBytesMax)
      activity.bytesWritten = bytesWritten
      if (bytesRead !== activity.bytesRead) activity.silentMs = 0
      else if (activity.backlogBytes === 0) activity.silentMs += CHECK_INTERVAL_MS
      activity.bytesRead = bytesRead
      if (activity.silentMs >= SILENCE_MAX_MS) socket.destroy()
    }
  }
}

/** Monitors every connection that this process dials. */
export const dialedConnections = new KeepaliveMonitor('client', { every: everyInBackground })

/** Monitors the connections that a listening server accepts. */
export function monitorConnections(
  server: Server,
  scheduler: Pick<Scheduler, 'every'> = { every: everyInBackground },
): void {
  const monitor = new KeepaliveMonitor('server', scheduler)
  for (const listener of http2ServersOf(server)) {
    listener.on('connection', (socket: Socket) => monitor.add(socket))
  }
}
