import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { connect } from 'node:net'
import { KeepaliveMonitor, monitorConnections } from '../../../src/net/grpc/keepalive.ts'
import { FakeTime } from '../../client/fake-time.ts'
import { listen, newServer, until } from '../support.ts'

class FakeSocket extends EventEmitter {
  bytesRead = 0
  bytesWritten = 0
  destroyed = false

  destroy(): void {
    this.destroyed = true
    this.emit('close')
  }
}

function monitored(side: 'client' | 'server'): { time: FakeTime; socket: FakeSocket } {
  const time = new FakeTime()
  const socket = new FakeSocket()
  new KeepaliveMonitor(side, time).add(socket)
  return { time, socket }
}

describe('keepalive', () => {
  for (const side of ['client', 'server'] as const) {
    it(`keeps a ${side}'s connection while bytes arrive, and closes it 13 s after the last`, async () => {
      const { time, socket } = monitored(side)
      for (let i = 0; i < 5; i++) {
        socket.bytesRead++
        await time.pass(12_000)
      }
      assert(!socket.destroyed)
      await time.pass(2_000)
      assert(socket.destroyed)
      assert.equal(time.planned, 0)
    })
  }

  it('gives a silent client the time to download what the server has written', async () => {
    const { time, socket } = monitored('server')
    socket.bytesWritten = 1 << 20
    await time.pass(70_000)
    assert(!socket.destroyed)
    await time.pass(10_000)
    assert(socket.destroyed)
  })

  it('gives a silent server no extra time for an upload', async () => {
    const { time, socket } = monitored('client')
    socket.bytesWritten = 1 << 20
    await time.pass(13_000)
    assert(socket.destroyed)
  })

  it('closes a silent connection of a real server', async () => {
    const time = new FakeTime()
    const server = newServer()
    const address = await listen(server)
    monitorConnections(server, time)
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => 0)
    try {
      socket.resume()
      await until(() => time.planned > 0)
      await time.pass(15_000)
      await until(() => socket.destroyed)
    } finally {
      socket.destroy()
      server.forceShutdown()
    }
  })
})
