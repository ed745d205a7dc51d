/** Receive windows on real sockets, observed from a plain HTTP/2 client. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2'
import { Server, type ServerDuplexStream } from '@grpc/grpc-js'
import { SERVER_OPTIONS } from '../../../../src/net/grpc/channel.ts'
import {
  LARGE_WINDOW_BYTES,
  SMALL_WINDOW_BYTES,
  WINDOW_CHECK_INTERVAL_MS,
} from '../../../../src/server/services/grpc/receive-windows.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { listen, until } from '../../../net/support.ts'
import { INTERNAL_SERVICE } from '../../../../src/net/grpc/services.ts'
import { GrpcStreams } from '../../../../src/server/services/grpc/grpc-streams.ts'
import { EvictingPool } from '../../../../src/server/flow/memory/pool.ts'
import { testConnections, testIntake, testPools } from '../intake/support.ts'

const KIB = 2 ** 10
const MESSAGE_BYTES = 16 * KIB
/** A gRPC message with its five-byte header. */
const MESSAGE = Buffer.alloc(MESSAGE_BYTES)
MESSAGE.writeUInt32BE(MESSAGE_BYTES - 5, 1)

const NODE_PATH = INTERNAL_SERVICE.Forward.path
const same = (bytes: Buffer): Buffer => bytes
const UPLOAD = {
  path: '/test/Upload',
  requestStream: true,
  responseStream: true,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
}

describe('receive windows', () => {
  let server: Server
  let address: string
  let time: FakeTime
  let sessions: ClientHttp2Session[]
  let calls: ServerDuplexStream<Buffer, Buffer>[]
  let isReading: boolean
  let isNode: boolean
  let received: number

  beforeEach(async () => {
    ;[sessions, calls, isReading, isNode, received] = [[], [], true, false, 0]
    time = new FakeTime()
    server = new Server(SERVER_OPTIONS)
    const upload = (call: ServerDuplexStream<Buffer, Buffer>): void => {
      calls.push(call)
      call.on('data', () => (received += MESSAGE_BYTES))
      if (!isReading) call.pause()
    }
    server.addService(
      { upload: UPLOAD, forward: { ...UPLOAD, path: NODE_PATH } },
      { upload, forward: upload },
    )
    address = await listen(server)
    const intake = testIntake({
      pools: testPools({ uploads: new EvictingPool(2 * LARGE_WINDOW_BYTES) }),
    })
    const connections = testConnections()
    new GrpcStreams(server, { intake, connections, clusterId: 'c', timeoutMs: 1, background: time })
  })

  afterEach(() => {
    for (const session of sessions) session.destroy()
    server.forceShutdown()
  })

  async function dial(): Promise<ClientHttp2Session> {
    const session = connect(`http://${address}`, { maxSessionMemory: 1_000 })
    sessions.push(session)
    await once(session, 'remoteSettings')
    return session
  }

  function open(session: ClientHttp2Session): ClientHttp2Stream {
    const path = isNode ? NODE_PATH : UPLOAD.path
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' }
    return session.request(headers).on('error', () => undefined)
  }

  function send(stream: ClientHttp2Stream, bytes: number): void {
    for (let sent = 0; sent < bytes; sent += MESSAGE_BYTES) stream.write(MESSAGE)
  }

  async function upload(stream: ClientHttp2Stream, bytes: number): Promise<void> {
    const total = received + bytes
    send(stream, bytes)
    await until(() => received === total)
  }

  /** The stream window that the server has announced, after the frames in flight have arrived. */
  async function windowOf(session: ClientHttp2Session): Promise<number | undefined> {
    for (let trip = 0; trip < 2; trip++) await new Promise((done) => session.ping(done))
    return session.remoteSettings.initialWindowSize
  }

  const passChecks = (count: number) => time.pass(count * WINDOW_CHECK_INTERVAL_MS)

  it('grow for an upload, shrink after it, and keep the stream working', async () => {
    const session = await dial()
    const stream = open(session)
    await upload(stream, 32 * KIB)
    assert.equal(await windowOf(session), SMALL_WINDOW_BYTES)
    for (let round = 0; round < 2; round++) {
      // Less than half of the large window, so that the server has not yet returned the credit.
      await upload(stream, 768 * KIB)
      assert.equal(await windowOf(session), LARGE_WINDOW_BYTES)
      assert(session.state.remoteWindowSize! > 1024 * KIB, 'the connection window is small')
      await passChecks(1)
      assert.equal(await windowOf(session), LARGE_WINDOW_BYTES)
      await passChecks(1)
      assert.equal(await windowOf(session), SMALL_WINDOW_BYTES)
    }
  })

  it('are large for only as many clients as the budget allows, and for every node', async () => {
    const windowAfterUpload = async (): Promise<number | undefined> => {
      const session = await dial()
      await upload(open(session), 256 * KIB)
      return windowOf(session)
    }
    assert.equal(await windowAfterUpload(), LARGE_WINDOW_BYTES)
    assert.equal(await windowAfterUpload(), SMALL_WINDOW_BYTES)
    isNode = true
    assert.equal(await windowAfterUpload(), LARGE_WINDOW_BYTES)
    isNode = false
    await passChecks(2)
    assert.equal(await windowAfterUpload(), LARGE_WINDOW_BYTES)
  })

  it('hold back a stream that is not read, without cutting it off', async () => {
    isReading = false
    const session = await dial()
    const stream = open(session)
    send(stream, 4 * LARGE_WINDOW_BYTES)
    await until(() => session.socket.bytesWritten >= LARGE_WINDOW_BYTES)
    await windowOf(session)
    await passChecks(3)
    // The buffered data still occupies the connection's share of the budget.
    assert.equal(await windowOf(session), LARGE_WINDOW_BYTES)
    assert(session.socket.bytesWritten < 1.5 * LARGE_WINDOW_BYTES, 'the server accepted too much')
    calls[0]!.resume()
    await until(() => received === 4 * LARGE_WINDOW_BYTES)
  })

  it('cut off streams of one connection that together buffer more than the budget', async () => {
    isReading = false
    const session = await dial()
    const streams = [1, 2, 3, 4, 5].map(() => open(session))
    for (const stream of streams) send(stream, 2 * LARGE_WINDOW_BYTES)
    const isCutOff = ({ rstCode }: ClientHttp2Stream): boolean =>
      rstCode === constants.NGHTTP2_ENHANCE_YOUR_CALM
    await until(() => streams.filter(isCutOff).length >= 3)
  })

  it('show a slow sender its progress long before half of the window is used', async () => {
    const session = await dial()
    const stream = open(session)
    await upload(stream, 64 * KIB)
    await windowOf(session)
    for (let step = 0; step < 4; step++) {
      const { bytesRead } = session.socket
      await upload(stream, 32 * KIB)
      await until(() => session.socket.bytesRead > bytesRead)
    }
  })
})
