import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Http2Stream, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import type { Duplex, Readable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import {
  credentials,
  Metadata,
  Server,
  status,
  type ClientDuplexStream,
  type ServerDuplexStream,
  type StatusObject,
} from '@grpc/grpc-js'
import { GatherList } from '../../../src/base/gather-list.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { dial, REQUEST_BYTES_MAX, SERVER_OPTIONS } from '../../../src/net/grpc/channel.ts'
import {
  useDirectClientFrames,
  useDirectServerFrames,
} from '../../../src/net/grpc/direct-frames.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import { listen, until } from '../support.ts'

const { path } = KV_SERVICE.Session
const WINDOW_BYTES = 1 << 16
const GRPC_HEADERS = { 'content-type': 'application/grpc' }

function framed(message: Buffer, isCompressed = false): Buffer {
  const prefix = Buffer.of(Number(isCompressed), 0, 0, 0, 0)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

function collect(call: Readable): Buffer[] {
  const messages: Buffer[] = []
  call.on('data', (message: Buffer) => messages.push(message))
  return messages
}

/** Sends bytes as an HTTP/2 frame of their own. */
function sendChunk(stream: Http2Stream, chunk: Buffer): Promise<unknown> {
  return new Promise((done) => stream.write(chunk, done))
}

describe('direct frames', () => {
  let cleanups: (() => void)[]
  /** How often grpc-js has serialized or deserialized a message, on either side. */
  let libraryCalls: number
  let directBytes: number | undefined
  const counted = (message: Buffer): Buffer => {
    libraryCalls++
    return KV_SERVICE.Session.responseSerialize(message)
  }
  /** How often it has serialized one. */
  let serialized: number
  const serialize = (message: Buffer): Buffer => {
    serialized++
    return counted(message)
  }

  beforeEach(() => {
    cleanups = []
    libraryCalls = serialized = 0
    directBytes = undefined
  })

  afterEach(() => {
    for (const cleanup of cleanups) cleanup()
  })

  async function serve(): Promise<{ address: string; accepted: Promise<Duplex> }> {
    const server = new Server(SERVER_OPTIONS)
    cleanups.push(() => server.forceShutdown())
    const Session = {
      ...KV_SERVICE.Session,
      requestDeserialize: counted,
      responseSerialize: serialize,
    }
    const accepted = new Promise<Duplex>((done) => {
      const handler = (call: ServerDuplexStream<Buffer, Buffer>): void => {
        useDirectServerFrames(call, directBytes)
        call.sendMetadata(new Metadata())
        done(call)
      }
      server.addService({ Session }, { Session: handler })
    })
    return { address: await listen(server), accepted }
  }

  function open(address: string): ClientDuplexStream<Buffer, Buffer> {
    const connection = dial(address, credentials.createInsecure(), WINDOW_BYTES)
    cleanups.push(() => connection.destroy())
    const call = connection.makeBidiStreamRequest(path, serialize, counted)
    useDirectClientFrames(call)
    return call.on('error', () => undefined)
  }

  async function pair(): Promise<{ client: ClientDuplexStream<Buffer, Buffer>; server: Duplex }> {
    const { address, accepted } = await serve()
    const client = open(address)
    await once(client, 'metadata')
    return { client, server: await accepted }
  }

  /** A server's call, and the bare HTTP/2 stream of its client. */
  async function serverWithRawPeer(): Promise<[Readable, Http2Stream]> {
    const { address, accepted } = await serve()
    const session = connect(`http://${address}`).on('error', () => undefined)
    cleanups.push(() => session.destroy())
    const headers = { ...GRPC_HEADERS, ':method': 'POST', ':path': path, 'grpc-encoding': 'gzip' }
    const stream = session.request(headers).on('error', () => undefined)
    return [await accepted, stream]
  }

  async function clientWithRawPeer(): Promise<[ClientDuplexStream<Buffer, Buffer>, Http2Stream]> {
    const server = createServer()
    cleanups.push(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const call = open(`127.0.0.1:${(server.address() as AddressInfo).port}`)
    const [stream] = (await once(server, 'stream')) as [ServerHttp2Stream]
    stream.on('error', () => undefined).respond({ ...GRPC_HEADERS, 'grpc-encoding': 'gzip' })
    return [call, stream]
  }

  it('skip the library for every small message', async () => {
    const { client, server } = await pair()
    server.on('data', (message: Buffer) => server.write(message))
    const echoes = collect(client)
    const sent = Array.from({ length: 20 }, (_, size) => Buffer.alloc(size, size))
    for (const [index, message] of sent.entries()) {
      await new Promise((accepted) => client.write(message, accepted))
      await until(() => echoes.length > index)
    }
    assert.deepEqual(echoes, sent)
    assert.equal(libraryCalls, 0)
  })

  it('skip it for the large messages of a server that allows them, and keep the order', async () => {
    directBytes = 1 << 20
    const { client, server } = await pair()
    const sizes = [65_537, 3, 65_536, 1 << 20, 2 << 20, 70_000, 5]
    const sent = sizes.map((size) => Buffer.alloc(size, `${size}`))
    for (const message of sent) server.write(message)
    assert.equal(server.writableLength, 3, 'the queue has the oversized one and those after it')
    server.end()
    const received = collect(client)
    await once(client, 'end')
    assert.deepEqual(received, sent)
  })

  it('leave a message in parts to the library until the server has responded', async () => {
    const { address, accepted } = await serve()
    open(address).write(new GatherList([Buffer.of(1), Buffer.of(2, 3)], 3) as never)
    const received = collect(await accepted)
    await until(() => received.length === 1)
    assert.deepEqual([received, serialized], [[Buffer.of(1, 2, 3)], 1])
  })

  it('do not overtake messages that the library has queued before the response', async () => {
    const [call, peer] = await clientWithRawPeer()
    const sent = [300_000, 20, 10].map((size) => Buffer.alloc(size, `${size}`))
    // The first exceeds the window of the peer, which does not read yet, so the second must wait.
    for (const message of sent.slice(0, -1)) call.write(message)
    await once(call, 'metadata')
    await until(() => call.writableLength === 0)
    call.end(sent.at(-1))
    const chunks = collect(peer)
    await once(peer, 'end')
    const expected = Buffer.concat(sent.map((message) => framed(message)))
    assert(Buffer.concat(chunks).equals(expected), 'the messages arrive in order')
  })

  it('end the call with an error for a message above the limit of the sender', async () => {
    const { client } = await pair()
    client.resume().write(Buffer.alloc(REQUEST_BYTES_MAX + 1))
    const result = await new Promise<StatusObject>((done) => client.on('status', done))
    assert.equal(result.code, status.RESOURCE_EXHAUSTED)
  })

  for (const [from, to] of [
    ['client', 'server'],
    ['server', 'client'],
  ] as const) {
    it(`send the ${from}'s messages in parts, which the library does not copy`, async () => {
      const { [from]: writer, [to]: reader } = await pair()
      const sent = [[3, 5000, 1], [70_000], [9, 1 << 20, 4, 200_000], [1, 2]].map((sizes) =>
        sizes.map((size) => Buffer.alloc(size, `${size}`)),
      )
      const expected = sent.map((parts) => Buffer.concat(parts))
      const accepted: number[] = []
      for (const [index, parts] of sent.entries())
        writer.write(new GatherList(parts, expected[index]!.length), () => accepted.push(index))
      const received = collect(reader)
      await until(() => received.length === sent.length && accepted.length === sent.length)
      assert.deepEqual(received, expected)
      assert.deepEqual(accepted, [0, 1, 2, 3])
      assert.equal(serialized, 0)
    })

    it(`keep the order from ${from} to ${to} among large messages and pauses`, async () => {
      const { [from]: writer, [to]: reader } = await pair()
      const random = new SeededRandom(1)
      const received: number[] = []
      reader.on('data', (message: Buffer) => {
        received.push(reader.isPaused() ? -1 : message.readUInt32BE())
        if (random.integer(0, 4) === 0) reader.pause()
      })
      const sent = Array.from({ length: 300 }, (_, index) => index)
      for (const index of sent) {
        const message = Buffer.alloc(random.integer(0, 12) === 0 ? 100_000 : 10)
        message.writeUInt32BE(index)
        writer.write(message)
        for (let turns = random.integer(0, 6); turns > 0; turns--) await nextTurn()
        if (random.integer(0, 2) === 0) reader.resume()
      }
      writer.end()
      await until(() => reader.resume().readableEnded)
      assert.deepEqual(received, sent)
    })

    it(`do not let a message of the ${from} overtake those that the library has queued`, async () => {
      const { [from]: writer, [to]: reader } = await pair()
      const sent = [300_000, 70_000, 10].map((size) => Buffer.alloc(size))
      for (const message of sent) {
        writer.write(message)
        await nextTurn()
      }
      const received = collect(reader)
      await until(() => received.length === sent.length)
      assert.deepEqual(
        received.map(({ length }) => length),
        sent.map(({ length }) => length),
      )
    })

    it(`stop accepting the messages of the ${from} while the ${to} does not read`, async () => {
      const { [from]: writer, [to]: reader } = await pair()
      const received = collect(reader)
      reader.pause()
      let accepted = 0
      const writeNext = (): void => {
        writer.write(Buffer.alloc(10_000), () => ++accepted < 100 && writeNext())
      }
      writeNext()
      // The other direction is still open, and its round trips let the writer get as far as it can.
      const replies = collect(writer)
      for (let count = 1; count <= 100; count++) {
        reader.write(Buffer.of(1))
        await until(() => replies.length === count)
      }
      assert.equal(received.length, 0)
      assert(accepted < 50, `${accepted} messages were accepted`)
      reader.resume()
      await until(() => received.length === 100)
    })
  }

  for (const [side, withRawPeer] of [
    ['server', serverWithRawPeer],
    ['client', clientWithRawPeer],
  ] as const) {
    it(`leave partial and compressed messages to the library of a ${side}`, async () => {
      const [call, peer] = await withRawPeer()
      const received = collect(call)
      const plain = Buffer.from('plain')
      await sendChunk(peer, framed(plain))
      await until(() => received.length === 1)
      // The body of this message looks like a whole message itself.
      const nested = framed(plain)
      await sendChunk(peer, framed(nested).subarray(0, 5))
      await sendChunk(peer, nested)
      await until(() => received.length === 2)
      const compressed = Buffer.from('compressed')
      await sendChunk(peer, framed(gzipSync(compressed), true))
      await sendChunk(peer, framed(plain))
      await sendChunk(peer, Buffer.concat([framed(plain), framed(nested)]))
      await until(() => received.length === 6)
      assert.deepEqual(received, [plain, nested, compressed, plain, plain, nested])
    })
  }

  it("deliver a server's last message before its error", async () => {
    const { client, server } = await pair()
    const received = collect(client)
    server.write(Buffer.of(1))
    server.emit('error', { code: status.UNAVAILABLE, details: 'leaving' })
    const result = await new Promise<StatusObject>((done) => client.on('status', done))
    assert.equal(result.details, 'leaving')
    assert.deepEqual(received, [Buffer.of(1)])
  })

  it('drop messages that are written to a cancelled call', async () => {
    const { client, server } = await pair()
    const received = collect(server)
    client.cancel()
    client.write(Buffer.of(1))
    await once(server, 'cancelled')
    assert.equal(server.write(Buffer.of(1)), false)
    assert.deepEqual(received, [])
  })
})
