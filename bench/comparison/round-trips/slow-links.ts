/** TCP proxies on loopback that delay every byte, in place of a wide-area network. */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'

const HOST = '127.0.0.1'

export class SlowLinks {
  private readonly delayMs: number
  private readonly servers: Server[] = []

  constructor(roundTripMs: number) {
    this.delayMs = roundTripMs / 2
  }

  /** Returns a port that leads to `port`. */
  readonly to = async (port: number): Promise<number> => {
    const server = createServer({ noDelay: true }, (caller) => {
      const callee = connect({ host: HOST, port, noDelay: true })
      this.relay(caller, callee)
      this.relay(callee, caller)
    })
    this.servers.push(server)
    await once(server.listen(0, HOST), 'listening')
    return (server.address() as AddressInfo).port
  }

  close(): void {
    for (const server of this.servers) server.close()
  }

  /** Timers of one duration fire in the order of their creation, so the bytes stay in order. */
  private relay(from: Socket, to: Socket): void {
    from.on('data', (bytes) => setTimeout(() => to.write(bytes), this.delayMs))
    from.on('close', () => setTimeout(() => to.destroy(), this.delayMs))
    // An error closes the socket.
    from.on('error', () => undefined)
  }
}
