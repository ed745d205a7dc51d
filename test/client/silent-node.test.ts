import assert from 'node:assert/strict'
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { serveFixture, STATUS } from '../cli/admin-fixture.ts'

describe('AdminClient: the first node accepts connections but does not respond', () => {
  const sockets: Socket[] = []
  let silent: Server
  let node: { address: string; close: () => void }

  before(async () => {
    silent = createServer((socket) => {
      socket.on('error', () => undefined)
      sockets.push(socket)
    })
    await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done))
    node = await serveFixture()
  })

  after(() => {
    silent.close()
    // These sockets are never read, so they would not notice that the peer has closed.
    for (const socket of sockets) socket.destroy()
    node.close()
  })

  it('fails over to another node before the deadline', async () => {
    const { port } = silent.address() as AddressInfo
    const admin = new AdminClient([`127.0.0.1:${port}`, node.address], { timeoutMs: 4000 })
    try {
      assert.equal((await admin.call('Status')).clusterId, STATUS.clusterId)
    } finally {
      admin.close()
    }
  })
})
