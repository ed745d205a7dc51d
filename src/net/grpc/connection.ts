/**
 * A gRPC client that tracks its sockets. grpc-js reports only complete messages, and its `close`
 * leaves a socket open during connect, handshake or a blocked flush, which keeps the process alive.
 */
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import { Client, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js'
import { dialedConnections } from './keepalive.ts'

export class Connection extends Client {
  private readonly sockets = new Set<Socket>()
  private bytesOfClosedSockets = 0
  private lostSocket = false

  /** `options` must select a local subchannel pool: the global one is shared with other clients. */
  constructor(address: string, credentials: ChannelCredentials, options: ChannelOptions) {
    super(address, credentials, options)
    replaceTcpConnect(this, (target) => this.openSocket(target))
  }

  /** Bytes received so far, including those of incomplete messages and of flow control. */
  get receivedBytes(): number {
    let bytes = this.bytesOfClosedSockets
    for (const socket of this.sockets) bytes += socket.bytesRead
    return bytes
  }

  /** Whether an established socket has closed. A later call may reach another process. */
  get wasInterrupted(): boolean {
    return this.lostSocket
  }

  /** Closes the client and its sockets at once. Calls in flight fail, unsent bytes are dropped. */
  destroy(): void {
    this.close()
    for (const socket of this.sockets) socket.destroy()
  }

  private openSocket(target: NetConnectOpts): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = connect(target, () => resolve(socket))
      this.sockets.add(socket)
      dialedConnections.add(socket)
      socket.on('error', reject)
      socket.once('close', () => {
        this.sockets.delete(socket)
        this.bytesOfClosedSockets += socket.bytesRead
        this.lostSocket ||= socket.bytesRead > 0
        reject(new Error('Socket closed'))
      })
    })
  }
}

type TcpConnect = (target: NetConnectOpts) => Promise<Socket>

/** Private parts of grpc-js. test/net/grpc/connection.test.ts fails when they change. */
interface ChannelInternals {
  readonly internalChannel?: {
    readonly subchannelPool?: {
      getOrCreateSubchannel(...all: readonly unknown[]): {
        readonly connector?: { tcpConnect: TcpConnect }
      }
    }
  }
}

/** With a grpc-js that lacks these parts, calls still work, without the socket features. */
function replaceTcpConnect(client: Client, tcpConnect: TcpConnect): void {
  const pool = (client.getChannel() as ChannelInternals).internalChannel?.subchannelPool
  if (pool === undefined) return
  const create = pool.getOrCreateSubchannel.bind(pool)
  pool.getOrCreateSubchannel = (...all) => {
    const subchannel = create(...all)
    if (subchannel.connector !== undefined) subchannel.connector.tcpConnect = tcpConnect
    return subchannel
  }
}
