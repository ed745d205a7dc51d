/** Misbehaving clients on real sockets. A well-behaved client must be served throughout. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import {
  connect as connectHttp2,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
} from 'node:http2'
import { connect, type Socket } from 'node:net'
import { Client, credentials, Metadata, Server, type ServiceError } from '@grpc/grpc-js'
import sinon from 'sinon'
import { EvictingPool } from '../../../../src/server/flow/memory/pool.ts'
import { RequestPool } from '../../../../src/server/flow/memory/request-pool.ts'
import { ResponsePool } from '../../../../src/server/flow/memory/response-pool.ts'
import { systemScheduler, type Scheduler } from '../../../../src/base/clock.ts'
import { dial, SERVER_OPTIONS } from '../../../../src/net/grpc/channel.ts'
import type { Connections } from '../../../../src/server/services/intake/connections.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { channelCredentials, TlsServerCredentials } from '../../../../src/net/grpc/tls.ts'
import { addCheckedService } from '../../../../src/net/grpc/checked-service.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import { ERROR_TRAILER } from '../../../../src/net/wire/error-codec.ts'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import { readCredentials } from '../../../../src/security/credentials.ts'
import { CertificateSandbox, DAY_MS } from '../../../security/support.ts'
import { listen, RecordingLog, until } from '../../../net/support.ts'
import { GrpcStreams } from '../../../../src/server/services/grpc/grpc-streams.ts'
import type { Intake } from '../../../../src/server/services/intake/intake.ts'
import { waitOptions } from '../../../flow/waiting.ts'
import {
  serviceOptions,
  SESSION_LIMITS,
  testConnections,
  testIntake,
  testPools,
} from './support.ts'

const MIB = 2 ** 20
const PER_ADDRESS = 4
const STREAMS_MAX = 16
const UNTAKEN_MAX = 8 * MIB
const GREETING_MS = 5_000
const SILENT_MS = 10_000
const VALUE = Buffer.alloc(MIB / 2)

/** The wire bytes of a unary get. */
function requestOf(key: string): Buffer {
  const message = encodeMessage(wire.GetRequest, { key: Buffer.from(key) })
  return Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message])
}

function wasCutOff({ rstCode }: ClientHttp2Stream): boolean {
  return rstCode === constants.NGHTTP2_ENHANCE_YOUR_CALM
}

/** Timeouts that fire only when the test triggers them. */
class Timeouts {
  private readonly waiting = new Map<number, Set<() => void>>()
  readonly scheduler: Scheduler = {
    ...systemScheduler,
    after: (delayMs, run) => {
      const runs = this.waiting.get(delayMs) ?? new Set()
      this.waiting.set(delayMs, runs.add(run))
      return { cancel: () => void runs.delete(run) }
    },
    every: (intervalMs, run) => {
      const again = (): void => {
        this.scheduler.after(intervalMs, again)
        run()
      }
      return this.scheduler.after(intervalMs, again)
    },
  }

  pass(delayMs: number): void {
    const runs = [...(this.waiting.get(delayMs) ?? [])]
    this.waiting.delete(delayMs)
    for (const run of runs) run()
  }
}

describe('a server with misbehaving clients', () => {
  let server: Server
  let address: string
  let good: Client
  let timeouts: Timeouts
  let log: RecordingLog
  let intake: Intake
  let connections: Connections
  let budget: RequestPool
  let untaken: EvictingPool
  let unsent: ResponsePool
  let sockets: Socket[]
  let sessions: ClientHttp2Session[]
  /** Requests for "hold" wait here. */
  let held: (() => void)[]

  function makeServer(): void {
    timeouts = new Timeouts()
    log = new RecordingLog()
    budget = new RequestPool(MIB)
    untaken = new EvictingPool(UNTAKEN_MAX)
    unsent = new ResponsePool(waitOptions(), UNTAKEN_MAX)
    const shared = { scheduler: timeouts.scheduler, log: log.log }
    intake = testIntake({
      ...shared,
      pools: testPools({ requests: budget, uploads: untaken, responses: unsent }),
    })
    connections = testConnections({ ...shared, perAddress: PER_ADDRESS })
    server = new Server({ ...SERVER_OPTIONS, 'grpc.max_concurrent_streams': STREAMS_MAX })
    const service = kvService(
      {
        opened: () => undefined,
        closed: () => undefined,
        request: (from, { id, get }) => {
          const response = () => from.respond(id, { get: { row: { value: { bytes: VALUE } } } })
          if (Buffer.from(get!.key!).toString() === 'hold') held.push(response)
          else response()
        },
      },
      serviceOptions(intake, { connections }),
    )
    addCheckedService(server, KV_SERVICE, service, (_call, _method, done) => done())
  }

  function applyLimits(): void {
    const background = timeouts.scheduler
    new GrpcStreams(server, { intake, connections, clusterId: 'c', timeoutMs: 60_000, background })
  }

  beforeEach(async () => {
    ;[sockets, sessions, held] = [[], [], []]
    makeServer()
    address = await listen(server)
    applyLimits()
    good = new Client(address, credentials.createInsecure())
    await get()
  })

  afterEach(() => {
    good.close()
    for (const socket of sockets) socket.destroy()
    for (const session of sessions) session.destroy()
    server.forceShutdown()
  })

  function get(key = 'k', client = good): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Get
      client.makeUnaryRequest(
        ...([path, requestSerialize, responseDeserialize] as const),
        new wire.GetRequest({ key: Buffer.from(key) }),
        new Metadata(),
        (error, response) => (error === null ? resolve(response) : reject(error)),
      )
    })
  }

  /** Opens a connection that sends these bytes, and reports how it ends. */
  function connectAndSend(bytes: string | Buffer = ''): {
    readonly socket: Socket
    readonly end: Promise<unknown>
  } {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
    sockets.push(socket)
    socket.on('error', () => undefined)
    socket.on('data', () => undefined)
    socket.write(bytes)
    // The connection may be reset, which counts as a normal end here.
    return { socket, end: new Promise((resolve) => socket.on('close', resolve)) }
  }

  function http2(): ClientHttp2Session {
    const session = connectHttp2(`http://${address}`, {
      maxSessionMemory: 1000,
      maxSendHeaderBlockLength: 16 * MIB,
    })
    sessions.push(session)
    session.on('error', () => undefined)
    return session
  }

  function open(session: ClientHttp2Session, method: string, headers = {}): ClientHttp2Stream {
    const stream = session.request({
      ':method': 'POST',
      ':path': `/ringkv.v1.Kv/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    })
    stream.on('error', () => undefined)
    return stream
  }

  it('closes connections that send nothing, half a preface, garbage or HTTP/1', async () => {
    const greeting = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
    const silent = [
      connectAndSend(),
      connectAndSend(greeting.slice(0, 9)),
      connectAndSend(greeting),
    ]
    await Promise.all([
      connectAndSend(Buffer.alloc(99, 0xee)).end,
      connectAndSend('GET / HTTP/1.1\r\n\r\n').end,
    ])
    timeouts.pass(GREETING_MS)
    await Promise.all(silent.map(({ end }) => end))
    await get()
  })

  it('limits connections per address, and accepts new ones after some have closed', async () => {
    const more = Array.from({ length: PER_ADDRESS - 1 }, http2)
    await Promise.all(more.map((session) => once(session, 'remoteSettings')))
    const tooMany = http2()
    await once(tooMany, 'close')
    await until(() => log.has('too-many-connections'))
    more[0]!.close()
    await once(more[0]!, 'close')
    const next = http2()
    await once(next, 'remoteSettings')
    await get()
    assert.equal(next.closed, false)
  })

  it('rejects a thousand calls on one connection', async () => {
    const session = http2()
    await once(session, 'remoteSettings')
    assert.equal(session.remoteSettings.maxConcurrentStreams, STREAMS_MAX)
    const streams = Array.from({ length: 1000 }, () => open(session, 'Get'))
    for (const stream of streams) stream.end(requestOf('hold'))
    await until(() => held.length === STREAMS_MAX)
    await get()
    assert.equal(held.length, STREAMS_MAX)
  })

  it('rejects headers larger than 64 KiB', async () => {
    const session = http2()
    await once(session, 'remoteSettings')
    const stream = session.request({ ':path': '/ringkv.v1.Kv/Get', much: 'x'.repeat(100_000) })
    stream.on('error', () => undefined)
    await until(() => stream.closed || session.closed)
    await get()
    assert.equal(intake.tickets, 0)
  })

  it('cuts off the client with the largest unfinished message', async () => {
    const session = http2()
    const prefix = Buffer.from([0, 3, 0, 0, 0])
    const streams = Array.from({ length: 8 }, () => open(session, 'Session'))
    for (const stream of streams) stream.write(Buffer.concat([prefix, Buffer.alloc(3 * MIB)]))
    await until(() => streams.some(wasCutOff))
    assert(!streams.every(wasCutOff))
    await get()
  })

  it('refuses the stalest upload with OVERLOADED, and never executes it', async () => {
    const session = http2()
    const message = encodeMessage(wire.GetRequest, { key: Buffer.alloc(3 * MIB) })
    const bytes = Buffer.concat([Buffer.alloc(5), message])
    bytes.writeUInt32BE(message.length, 1)
    const outcomes: string[] = []
    const streams: ClientHttp2Stream[] = []
    for (let at = 0; at < 3; at++) {
      const stream = open(session, 'Get').resume()
      stream.on('response', (headers) => {
        outcomes.push(`${at} ${/OVERLOADED/.exec(String(headers['grpc-message']))?.[0] ?? 'OK'}`)
      })
      streams.push(stream)
      stream.write(bytes.subarray(0, -1))
      await until(() => untaken.usedBytes === (at + 1) * (bytes.length - 1) || outcomes.length > 0)
    }
    for (const stream of streams.slice(0, 2)) stream.end(bytes.subarray(-1))
    await until(() => outcomes.length === 2 && streams[0]!.closed)
    assert.deepEqual(outcomes, ['0 OVERLOADED', '1 OK'])
    assert(intake.bytes.received < 2 * message.length)
    session.destroy()
    await until(() => untaken.usedBytes === 0)
  })

  it('ends calls that send nothing, or stall in their first message', async () => {
    const session = http2()
    const streams = Array.from({ length: 4 }, () => open(session, 'Session'))
    const [, partial, whole, slow] = streams as [unknown, ...ClientHttp2Stream[]]
    const hello = encodeMessage(wire.ClientFrame, { hello: { client: Buffer.alloc(16, 1) } })
    const message = Buffer.concat([Buffer.from([0, 0, 0, 0, hello.length]), hello])
    partial!.write(message.subarray(0, 1))
    whole!.write(message)
    for (let at = 0; at < 3; at++) {
      slow!.write(message.subarray(at, at + 1))
      await get()
      timeouts.pass(SILENT_MS)
    }
    await until(() => streams.filter(wasCutOff).length === 2)
    await get()
    assert.deepEqual(streams.map(wasCutOff), [true, true, false, false])
  })

  it('refuses a unary call whose message is late with OVERLOADED', async () => {
    const response = once(open(http2(), 'Get'), 'response')
    let headers: Record<string, string> | undefined
    void response.then(([received]) => (headers = received))
    await until(() => (timeouts.pass(SILENT_MS), headers !== undefined))
    const error = wire.Error.decode(Buffer.from(headers![ERROR_TRAILER]!, 'base64'))
    assert.equal(error.name, 'OVERLOADED')
  })

  it('ends a session whose first frame has no hello', async () => {
    const stream = open(http2(), 'Session')
    stream.write(Buffer.alloc(5))
    const [trailers] = (await once(stream.resume(), 'trailers')) as [Record<string, string>]
    assert.match(decodeURIComponent(trailers['grpc-message']!), /must carry a hello/)
  })

  function sessionWithGets(count: number): ClientHttp2Stream {
    const stream = open(http2(), 'Session')
    const requests = Array.from({ length: count }, (_, at) => ({
      id: at + 1,
      get: { key: Buffer.from('k') },
    }))
    const hello = { client: Buffer.alloc(16, 1) }
    const frame = encodeMessage(wire.ClientFrame, { hello, requests })
    const prefix = Buffer.alloc(5)
    prefix.writeUInt32BE(frame.length, 1)
    stream.write(Buffer.concat([prefix, frame]))
    return stream
  }

  it('holds no memory for a session that has read its responses', async () => {
    for (const count of [1, 3, 6]) {
      let bytes = 0
      sessionWithGets(count).on('data', ({ length }: Buffer) => (bytes += length))
      await until(() => bytes > count * VALUE.length && unsent.usedBytes === 0)
    }
  })

  it('cuts off a session that does not read its responses in time', async () => {
    const stream = sessionWithGets(6)
    await until(() => unsent.usedBytes > MIB)
    await until(() => (timeouts.pass(SESSION_LIMITS.slowReaderMs), stream.closed))
    assert(wasCutOff(stream))
    assert(log.has('slow-reader'))
    assert.equal(unsent.usedBytes, 0)
    await get()
  })

  it('bounds the responses buffered for clients that do not read them', async () => {
    const streams = [http2(), http2()].flatMap((session) =>
      Array.from({ length: STREAMS_MAX }, () => open(session, 'Get').end(requestOf('k'))),
    )
    await until(() => streams.some(wasCutOff))
    assert(unsent.usedBytes <= UNTAKEN_MAX)
    await get()
    for (const session of sessions) session.destroy()
    await until(() => unsent.usedBytes === 0)
  })

  it('counts an unread response beyond its deadline, and then delivers it whole', async () => {
    const clock = sinon.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const stream = open(http2(), 'Get', { 'grpc-timeout': '1S' })
    try {
      await once(stream.end(requestOf('k')), 'response')
      await clock.tickAsync(1000)
    } finally {
      clock.restore()
    }
    assert(unsent.usedBytes > VALUE.length)
    const [chunks, [trailers]] = await Promise.all([stream.toArray(), once(stream, 'trailers')])
    const { row } = wire.GetResponse.decode(Buffer.concat(chunks).subarray(5))
    assert.deepEqual([row!.value!.bytes, trailers['grpc-status']], [VALUE, '0'])
    await until(() => unsent.usedBytes === 0)
  })

  it('cuts off a response that is not read once the memory is needed', async () => {
    const stream = open(http2(), 'Get').end(requestOf('k'))
    await until(() => unsent.usedBytes > VALUE.length)
    for (let i = 0; i < 5; i++) unsent.evictStalled(2)
    assert(unsent.usedBytes > 0)
    unsent.limitTo(1 / 64)
    await until(() => (unsent.evictStalled(2), stream.closed))
    assert(wasCutOff(stream))
  })

  it('counts unary calls like session requests, and suggests a retry delay', async () => {
    const waiting = get('hold')
    await until(() => held.length === 1)
    assert.equal(intake.tickets, 1)
    const rest = MIB - budget.usedBytes
    assert(budget.usedBytes > 0 && budget.take(rest))
    await assert.rejects(get(), (error: ServiceError) => {
      assert.match(error.details, /OVERLOADED/)
      const [trailer] = error.metadata.get(ERROR_TRAILER)
      return wire.Error.decode(trailer as Buffer).retryAfterMs > 0
    })
    budget.release(rest)
    held[0]!()
    await waiting
    assert.deepEqual([intake.tickets, budget.usedBytes], [0, 0])
    await until(() => unsent.usedBytes === 0)
  })

  it('accepts nodes even if clients at the same address have used all their connections', async () => {
    const directory = new CertificateSandbox()
    await directory.store().createAuthority('test', DAY_MS)
    await directory.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    await directory.store().create({ user: 'ada' }, DAY_MS)
    const of = (name: string) => readCredentials(directory.files(name), Date.now())
    server.forceShutdown()
    makeServer()
    const port = await new Promise<number>((resolve) => {
      const own = new TlsServerCredentials(of('node-127.0.0.1'))
      server.bindAsync('127.0.0.1:0', own, (_error, bound) => resolve(bound))
    })
    applyLimits()
    const as = (name: string, count: number) =>
      Array.from({ length: count }, () =>
        dial(`127.0.0.1:${port}`, channelCredentials(of(name)), MIB),
      )
    const clients = [...as('client-ada', PER_ADDRESS), ...as('node-127.0.0.1', 2 * PER_ADDRESS)]
    for (const client of clients) await get('k', client)
    const [tooMany] = as('client-ada', 1)
    await assert.rejects(get('k', tooMany))
    for (const client of [...clients, tooMany!]) client.close()
    // Closed connections free their slots.
    await until(() => connections.size === 0)
    const [again] = as('client-ada', 1)
    await get('k', again)
    again!.close()
    // A certificate that is not signed by the cluster's CA can claim to be a node's.
    await until(() => connections.size === 0)
    await directory.store('other', Date.now(), 'forged').createAuthority('other', DAY_MS)
    await directory.store('other', Date.now(), 'forged').create({ hosts: ['127.0.0.1'] }, DAY_MS)
    const forged = readCredentials(directory.files('node-127.0.0.1', 'forged'), Date.now())
    const { ca } = of('client-ada')
    const posing = Array.from({ length: PER_ADDRESS + 1 }, () =>
      dial(`127.0.0.1:${port}`, channelCredentials({ ...forged, ca }), MIB),
    )
    const responses = await Promise.allSettled(posing.map((client) => get('k', client)))
    for (const client of posing) client.close()
    assert(responses.some(({ status }) => status === 'rejected'))
    directory.remove()
  })
})
