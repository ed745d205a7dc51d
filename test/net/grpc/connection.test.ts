/** These tests fail if grpc-js changes the private parts that connection.ts relies on. */
import assert from 'node:assert/strict'
import { createServer, constants, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo, Socket } from 'node:net'
import { credentials } from '@grpc/grpc-js'
import { dial } from '../../../src/net/grpc/channel.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { channelCredentials, TlsServerCredentials } from '../../../src/net/grpc/tls.ts'
import { readCredentials } from '../../../src/security/credentials.ts'
import { useGrpcNodes } from '../../client/grpc-node.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'
import { until } from '../support.ts'

describe('a dialed connection', () => {
  const { start, closing } = useGrpcNodes()

  it('has byte counters that keep rising on both sides after a TLS handshake', async () => {
    const directory = new CertificateSandbox()
    closing({ close: () => directory.remove() })
    await directory.store().createAuthority('test', DAY_MS)
    await directory.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    const material = readCredentials(directory.files('node-127.0.0.1'), Date.now())
    const node = await start('own', { credentials: new TlsServerCredentials(material) })
    const connection = closing(dial(node.address, channelCredentials(material), 1 << 20))
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Session
    const countersAfterCall = async (): Promise<number[]> => {
      const call = connection.makeBidiStreamRequest(path, requestSerialize, responseDeserialize)
      await new Promise((done) => call.on('status', done).resume().end())
      const [socket] = node.sockets
      return [connection.receivedBytes, socket!.bytesRead, socket!.bytesWritten]
    }
    const before = await countersAfterCall()
    const after = await countersAfterCall()
    assert(after.every((bytes, index) => bytes > before[index]!))
  })

  it('counts the bytes of incomplete messages in both directions, and notices a lost socket', async () => {
    const server = createServer()
    const sockets: Socket[] = []
    server.on('connection', (socket: Socket) => sockets.push(socket))
    const accepted = new Promise<ServerHttp2Stream>((done) => server.on('stream', done))
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
    const { port } = server.address() as AddressInfo
    const connection = dial(`127.0.0.1:${port}`, credentials.createInsecure(), 1 << 20)
    try {
      const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Session
      const call = connection.makeBidiStreamRequest(path, requestSerialize, responseDeserialize)
      call.on('error', () => undefined).resume()
      const stream = (await accepted).on('error', () => undefined)
      stream.respond({ [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc' })
      // The first 10,000 bytes of a message of 1 MiB.
      stream.write(Buffer.concat([Buffer.of(0, 0, 0x10, 0, 0), Buffer.alloc(10_000)]))
      await until(() => connection.receivedBytes > 10_000)
      const beforeUpload = connection.receivedBytes
      stream.resume()
      call.write(Buffer.alloc(1 << 20))
      await until(() => connection.receivedBytes > beforeUpload + 100)
      assert(!connection.wasInterrupted)
      sockets[0]!.destroy()
      await until(() => connection.wasInterrupted)
    } finally {
      connection.destroy()
      server.close()
    }
  })
})
