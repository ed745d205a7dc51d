import assert from 'node:assert/strict'
import {
  Client,
  credentials,
  Metadata,
  Server,
  type ClientDuplexStream,
  type ServerDuplexStream,
} from '@grpc/grpc-js'
import { systemScheduler } from '../../../src/base/clock.ts'
import { RingKvError } from '../../../src/base/errors.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { RequestPool } from '../../../src/server/flow/memory/request-pool.ts'
import type { SessionHandler, SessionRequester } from '../../../src/net/session/request-handler.ts'
import { KV_SERVICE } from '../../../src/net/grpc/services.ts'
import {
  sessionDialer,
  type ClientSession,
  type SessionEvents,
} from '../../../src/net/session/session-client.ts'
import {
  serveSession,
  type SessionLimits,
} from '../../../src/server/services/grpc/session-server.ts'
import { listen, newServer, RecordingLog, until } from '../support.ts'
import {
  serviceOptions,
  SESSION_LIMITS,
  testIntake,
  testPools,
} from '../../server/services/intake/support.ts'

const HELLO = { client: Buffer.alloc(16, 0xab), actor: 'ada' }
const CLOCK = 1_700_000_000_000_000

type Responder = (from: SessionRequester, request: wire.Request) => void

/** Echoes a get's key as the value of its row. */
const echo: Responder = (from, request) => {
  from.respond(request.id, { get: { row: { key: request.get!.key!, timestamp: 1 } } })
}

class ScriptedHandler implements SessionHandler {
  responder: Responder = echo
  readonly sessions: SessionRequester[] = []
  readonly requests: wire.Request[] = []
  closedCount = 0

  opened(session: SessionRequester): void {
    this.sessions.push(session)
  }

  request(from: SessionRequester, request: wire.Request): void {
    this.requests.push(request)
    this.responder(from, request)
  }

  closed(): void {
    this.closedCount++
  }
}

class RecordingEvents implements SessionEvents {
  isOpen = false
  readonly clocks: number[] = []
  readonly routesSeen: wire.Routes.$Properties[] = []
  readonly closings: string[] = []
  leavings = 0
  readonly cutOffs: boolean[] = []

  opened(): void {
    this.isOpen = true
  }

  clock(reading: number): void {
    this.clocks.push(reading)
  }

  routes(routes: wire.Routes.$Properties): void {
    this.routesSeen.push(routes)
  }

  leaving(): void {
    this.leavings++
  }

  cpuState?: (state: wire.CpuState) => void

  cutOff(isCutOff: boolean): void {
    this.cutOffs.push(isCutOff)
  }

  closed(reason: string): void {
    this.closings.push(reason)
  }
}

class Responses {
  readonly all: wire.Response.$Properties[] = []
  brokenCount = 0
  readonly receiver = {
    onResponse: (response: wire.Response.$Properties) => void this.all.push(response),
    onBroken: () => {
      this.brokenCount++
    },
  }
}

describe('session', () => {
  let server: Server
  let address: string
  let handler: ScriptedHandler
  let limits: SessionLimits
  let budget: RequestPool
  let recorded: RecordingLog
  let serverCalls: ServerDuplexStream<Buffer, Buffer>[]
  const sessions: ClientSession[] = []
  const clients: Client[] = []

  beforeEach(async () => {
    handler = new ScriptedHandler()
    limits = SESSION_LIMITS
    budget = new RequestPool(1 << 30)
    recorded = new RecordingLog()
    serverCalls = []
    server = newServer()
    const Session = (call: ServerDuplexStream<Buffer, Buffer>) => {
      serverCalls.push(call)
      const intake = testIntake({ log: recorded.log, pools: testPools({ requests: budget }) })
      serveSession(call, handler, serviceOptions(intake, { limits, clockReading: () => CLOCK }))
    }
    server.addService({ Session: KV_SERVICE.Session }, { Session })
    address = await listen(server)
  })

  afterEach(() => {
    for (const session of sessions.splice(0)) session.close()
    for (const client of clients.splice(0)) client.close()
    server.forceShutdown()
  })

  function dialOnly(events: SessionEvents, target = address): ClientSession {
    const session = sessionDialer({
      scheduler: systemScheduler,
      credentials: credentials.createInsecure(),
      connectTimeoutMs: 5000,
    })(target, HELLO, events)
    sessions.push(session)
    return session
  }

  async function open(events = new RecordingEvents()): Promise<ClientSession> {
    const session = dialOnly(events)
    await until(() => events.isOpen)
    return session
  }

  /** A client that writes arbitrary frames. */
  function rawCall(): ClientDuplexStream<Buffer, Buffer> & { frames: wire.ServerFrame[] } {
    const client = new Client(address, credentials.createInsecure())
    clients.push(client)
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Session
    const call = client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new Metadata(),
    )
    const frames: wire.ServerFrame[] = []
    call.on('data', (frame: Buffer) => frames.push(wire.ServerFrame.decode(frame)))
    return Object.assign(call, { frames })
  }

  /** Reads values of these sizes, `atOnce` at a time, and keeps the views of their frames. */
  async function readViews(sizes: number[], atOnce: number, copies: (index: number) => boolean) {
    const valueAt = (index: number) => Buffer.alloc(sizes[index]!, `${index},`)
    handler.responder = (from, { id }) =>
      from.respond(id, { get: { row: { value: { bytes: valueAt(id - 1) } } } })
    const session = await open()
    const views: Uint8Array[] = []
    const isIntact = (index: number) => valueAt(index).equals(views[index]!)
    let wrong = 0
    for (const index of sizes.keys()) {
      session.send(get('k'), {
        copiesResponse: copies(index),
        onResponse: (response) => {
          views[index] = response.get!.row!.value!.bytes!
          if (!isIntact(index)) wrong++
        },
        onBroken: () => wrong++,
      })
      if ((index + 1) % atOnce === 0) await until(() => views.length > index)
    }
    assert.equal(wrong, 0)
    return { buffers: new Set(views.map(({ buffer }) => buffer)).size, isIntact }
  }

  it('reuses the buffer of a frame whose receivers have copied their responses', async () => {
    const sizes = Array.from({ length: 8 }, (_, index) => 200_000 - index)
    assert.equal((await readViews(sizes, 1, () => true)).buffers, 1)
  })

  it('does not put a frame into a much larger buffer', async () => {
    assert.equal((await readViews([500_000, 100_000], 1, () => true)).buffers, 2)
  })

  for (const atOnce of [1, 2, 12]) {
    it(`never overwrites a response that may be kept, with ${atOnce} in flight`, async () => {
      const sizes = Array.from({ length: 48 }, (_, index) => (index % 4 ? 90_000 - index : 20))
      const copies = (index: number) => index % 5 !== 0
      const { isIntact } = await readViews(sizes, atOnce, copies)
      assert([...sizes.keys()].every((index) => copies(index) || isIntact(index)))
    })
  }

  const get = (text: string) => ({ get: { key: Buffer.from(text) } })
  const helloFrame = encodeMessage(wire.ClientFrame, { hello: HELLO })

  it('sends the hello before any request', async () => {
    const session = await open()
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    await until(() => responses.all.length === 1)
    const [from] = handler.sessions
    assert.equal(from?.client, 'ab'.repeat(16))
    assert.equal(from.actor, 'ada')
    assert.equal(from.wantsRoutes, true)
  })

  it('gives the handler less time than the client waits, so that the response arrives in time', async () => {
    const session = await open()
    const responses = new Responses()
    for (const timeoutMs of [1_000, 30, 0]) {
      session.send({ timeoutMs, ...get('a') }, responses.receiver)
    }
    await until(() => responses.all.length === 3)
    assert.deepEqual(
      handler.requests.map(({ timeoutMs }) => timeoutMs),
      [950, 15, 0],
    )
  })

  it('handles a large frame over several turns, in order, and completely before the end', async () => {
    const call = rawCall()
    const ids = Array.from({ length: 1000 }, (_, i) => i + 1)
    let inFirstTurn = 0
    let hasEnded = false
    handler.responder = (from, request) => {
      if (request.id === 1) setImmediate(() => (inFirstTurn = handler.requests.length))
      echo(from, request)
    }
    call.on('end', () => (hasEnded = true))
    call.write(helloFrame)
    for (const some of [ids.slice(0, 500), ids.slice(500)]) {
      const requests = some.map((id) => ({ id, ...get('a') }))
      call.write(encodeMessage(wire.ClientFrame, { requests }))
    }
    call.end()
    await until(() => hasEnded)
    assert.equal(inFirstTurn, 64)
    assert.deepEqual(
      call.frames.flatMap(({ responses }) => responses.map(({ id }) => id)),
      ids,
    )
  })

  it('does not handle the next frame in the turn that finished a large one', async () => {
    const call = rawCall()
    const ids = Array.from({ length: 1000 }, (_, i) => i + 1)
    let afterThatTurn = 0
    handler.responder = (from, request) => {
      if (request.id === 640) setImmediate(() => (afterThatTurn = handler.requests.length))
      echo(from, request)
    }
    call.write(helloFrame)
    for (const some of [ids.slice(0, 640), ids.slice(640)]) {
      const requests = some.map((id) => ({ id, ...get('a') }))
      call.write(encodeMessage(wire.ClientFrame, { requests }))
    }
    await new Promise((ended) => call.on('end', ended).end())
    assert.equal(handler.requests.length, ids.length)
    assert.equal(afterThatTurn, 640)
  })

  it('responds to thousands of requests individually, in few frames', async () => {
    const events = new RecordingEvents()
    const session = await open(events)
    const seen = new Map<string, string>()
    for (let i = 0; i < 5000; i++) {
      session.send(get(`key-${i}`), {
        onResponse: ({ get: body }) => {
          seen.set(`key-${i}`, Buffer.from(body!.row!.key!).toString())
        },
        onBroken: () => assert.fail('broken'),
      })
    }
    await until(() => seen.size === 5000)
    for (const [asked, responded] of seen) assert.equal(responded, asked)
    assert.ok(events.clocks.length < 100, `${events.clocks.length} frames for 5000 responses`)
    assert.ok(events.clocks.every((reading) => reading === CLOCK))
  })

  it('matches responses that arrive out of order', async () => {
    const held: wire.Request[] = []
    handler.responder = (from, request) => {
      held.push(request)
      if (held.length === 3) for (const late of held.reverse()) echo(from, late)
    }
    const session = await open()
    const responded: string[] = []
    for (const key of ['a', 'b', 'c']) {
      session.send(get(key), {
        onResponse: ({ get: body }) =>
          void responded.push(key + Buffer.from(body!.row!.key!).toString()),
        onBroken: () => assert.fail('broken'),
      })
    }
    await until(() => responded.length === 3)
    assert.deepEqual(responded, ['cc', 'bb', 'aa'])
  })

  it('pushes routes to clients', async () => {
    const events = new RecordingEvents()
    await open(events)
    await until(() => handler.sessions.length === 1)
    handler.sessions[0]!.pushRoutes({ full: true, nodes: [{ id: 4, address: 'somewhere' }] })
    await until(() => events.routesSeen.length === 1)
    assert.equal(events.routesSeen[0]?.nodes?.[0]?.address, 'somewhere')
  })

  it('reports the start and the end of a partition once each', async () => {
    const events = new RecordingEvents()
    const session = await open(events)
    await until(() => handler.sessions.length === 1)
    const [server] = handler.sessions
    server!.notifyCutOff(true)
    await until(() => events.cutOffs.length === 1)
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    await until(() => responses.all.length === 1)
    server!.notifyCutOff(false)
    await until(() => events.cutOffs.length === 2)
    assert.deepEqual(events.cutOffs, [true, false])
  })

  it('asks for the CPU state only for a client that listens to it', async () => {
    await open(new RecordingEvents())
    await until(() => handler.sessions.length === 1)
    const [events, states] = [new RecordingEvents(), [] as wire.CpuState[]]
    events.cpuState = (state) => void states.push(state)
    await open(events)
    await until(() => handler.sessions.length === 2)
    assert.deepEqual(
      handler.sessions.map(({ wantsCpuState }) => wantsCpuState),
      [false, true],
    )
    handler.sessions[1]!.notifyCpuState(wire.CpuState.CPU_STATE_SATURATED)
    await until(() => states.length > 0)
    assert.deepEqual(states, [wire.CpuState.CPU_STATE_SATURATED])
  })

  it('reports a break once to every open request', async () => {
    handler.responder = () => undefined
    const events = new RecordingEvents()
    const session = await open(events)
    const responses = new Responses()
    for (let i = 0; i < 10; i++) session.send(get('a'), responses.receiver)
    await until(() => handler.requests.length === 10)
    server.forceShutdown()
    await until(() => events.closings.length === 1)
    assert.equal(responses.brokenCount, 10)
    assert.equal(responses.all.length, 0)
  })

  it('notifies the node when a client disconnects, and ignores late responses', async () => {
    handler.responder = () => undefined
    const session = await open()
    session.send(get('a'), new Responses().receiver)
    await until(() => handler.requests.length === 1)
    session.close()
    await until(() => handler.closedCount === 1)
    assert.equal(handler.sessions[0]?.connected, false)
    echo(handler.sessions[0], handler.requests[0]!)
  })

  it('breaks open requests on close, without an event', async () => {
    handler.responder = () => undefined
    const events = new RecordingEvents()
    const session = await open(events)
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    session.close()
    session.close()
    assert.equal(responses.brokenCount, 1)
    await until(() => handler.closedCount === 1)
    assert.deepEqual(events.closings, [])
  })

  it('reports an address with no listener', async () => {
    server.forceShutdown()
    const events = new RecordingEvents()
    dialOnly(events)
    await until(() => events.closings.length === 1)
    assert.equal(events.isOpen, false)
  })

  it('rejects only the request that cannot be encoded', async () => {
    const session = await open()
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    const bad = { get: { key: Buffer.from('b'), at: 2 ** 60 } }
    assert.throws(() => session.send(bad, responses.receiver), RingKvError)
    session.send(get('c'), responses.receiver)
    await until(() => responses.all.length === 2)
    assert.equal(handler.requests.length, 2)
  })

  it('carries a request of many megabytes', async () => {
    const session = await open()
    const responses = new Responses()
    const bytes = Buffer.alloc(12 << 20, 7)
    session.send({ put: { key: Buffer.from('k'), value: { bytes } } }, responses.receiver)
    session.send(get('a'), responses.receiver)
    handler.responder = (from, request) => {
      if (request.get) echo(from, request)
      else from.respond(request.id, { written: { timestamp: request.put!.value!.bytes!.length } })
    }
    await until(() => responses.all.length === 2)
    assert.equal(responses.all[0]?.written?.timestamp, 12 << 20)
  })

  it('responds with an error and logs the cause when the handler throws', async () => {
    handler.responder = () => {
      throw new TypeError('bug')
    }
    const session = await open()
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    await until(() => responses.all.length === 1)
    assert.equal(responses.all[0]?.error?.name, 'INTERNAL')
    assert.ok(recorded.has('handler-failed'))
  })

  it('responds to a request of an unknown kind', async () => {
    const call = rawCall()
    call.write(helloFrame)
    call.write(encodeMessage(wire.ClientFrame, { requests: [{ id: 3 }] }))
    await until(() => call.frames.length > 0)
    assert.equal(call.frames[0]?.responses[0]?.error?.name, 'UNIMPLEMENTED')
    call.cancel()
    call.on('error', () => undefined)
  })

  it('accepts the hello anywhere in the first frame, and in parts', async () => {
    const actors = new Set<string>()
    handler.responder = (from, request) => {
      actors.add(from.actor)
      echo(from, request)
    }
    const requests = Array.from({ length: 100 }, (_, index) => ({ id: index + 1, ...get('x') }))
    const parts = [
      { hello: { actor: 'first' } },
      { requests },
      { hello: HELLO },
      { hello: { actor: 'last' } },
    ]
    const call = rawCall()
    call.on('error', () => undefined)
    call.write(Buffer.concat(parts.map((part) => encodeMessage(wire.ClientFrame, part))))
    const responses = () => call.frames.flatMap((frame) => frame.responses)
    await until(() => responses().filter((response) => response.get).length === requests.length)
    assert.deepEqual([...actors], ['last'])
    call.cancel()
  })

  it('responds to a malformed request under its id, and keeps the session', async () => {
    const call = rawCall()
    call.write(helloFrame)
    // id 7, then a get whose length reaches beyond the request
    const request = Buffer.from('08071a7f0a01', 'hex')
    const good = encodeMessage(wire.ClientFrame, { requests: [{ id: 8, ...get('x') }] })
    call.write(Buffer.concat([Buffer.from([0x12, request.length]), request, good]))
    await until(() => call.frames.flatMap((frame) => frame.responses).length === 2)
    const [malformed, fine] = call.frames.flatMap((frame) => frame.responses)
    assert.equal(malformed?.id, 7)
    assert.equal(malformed.error?.name, 'INVALID_ARGUMENT')
    assert.equal(fine?.id, 8)
    assert.ok(fine.get)
    call.cancel()
    call.on('error', () => undefined)
  })

  it('responds to an unreadable request under id 0, and serves the others in its frame', async () => {
    const call = rawCall()
    call.write(helloFrame)
    const bad = [
      Buffer.from('ffffffffff', 'hex'),
      // A string that is not UTF-8, before id 7.
      Buffer.from('320722051203eda0800807', 'hex'),
    ].map((bytes) => Buffer.concat([Buffer.from([0x12, bytes.length]), bytes]))
    const goods = [8, 9, 10].map((id) =>
      encodeMessage(wire.ClientFrame, { requests: [{ id, ...get('x') }] }),
    )
    call.write(Buffer.concat([goods[0]!, bad[0]!, goods[1]!, bad[1]!, goods[2]!]))
    const responses = () => call.frames.flatMap((frame) => frame.responses)
    await until(() => responses().length === 5)
    const ids = responses().map(({ id }) => id ?? 0)
    assert.deepEqual(
      ids.sort((a, b) => a - b),
      [0, 7, 8, 9, 10],
    )
    assert.equal(responses().filter((response) => response.get).length, 3)
    call.cancel()
    call.on('error', () => undefined)
  })

  for (const [what, frames] of [
    ['a frame without structure', [helloFrame, Buffer.from('12ffffff', 'hex')]],
    ['a request before the hello', [encodeMessage(wire.ClientFrame, { requests: [{ id: 1 }] })]],
    ['a second hello', [helloFrame, helloFrame]],
    ['a client id of the wrong size', [encodeMessage(wire.ClientFrame, { hello: {} })]],
  ] as const) {
    it(`ends the session on ${what}`, async () => {
      handler.responder = () => undefined
      const call = rawCall()
      let failure: (Error & { code?: number }) | undefined
      call.on('error', (error: Error) => (failure = error))
      for (const frame of frames) call.write(frame)
      await until(() => failure !== undefined)
      assert.equal(failure?.code, 3)
      assert.ok(recorded.has('malformed-frame'))
    })
  }

  const own = { id: 1, ...get('a') }
  const big = { id: 5, put: { value: { bytes: Buffer.alloc(17 << 20) } } }
  const relation = 77 as never
  const alone: readonly (readonly [string, wire.Request.$Properties, number, RegExp])[] = [
    ['a request without an id', { ...get('a') }, 0, /needs an id/],
    ['an id that is already in use', own, 0, /id 1 is already in use/],
    ['a request that is too large', big, 5, /more than the limit of 16777216/],
    [
      'an unknown enum number',
      { id: 6, transact: { compare: [{ relation }] } },
      6,
      /^transact\.compare\[0\]\.relation has the number 77/,
    ],
  ]
  for (const [what, bad, respondedAs, message] of alone) {
    it(`rejects only ${what}, and serves the requests before and after it in its frame`, async () => {
      const held: (() => void)[] = []
      handler.responder = (from, request) => void held.push(() => echo(from, request))
      const call = rawCall()
      call.on('error', () => undefined)
      call.write(helloFrame)
      const requests = [own, bad, { id: 9, ...get('z') }]
      call.write(encodeMessage(wire.ClientFrame, { requests }))
      await until(() => held.length === 2)
      for (const responder of held) responder()
      const responses = () => call.frames.flatMap((frame) => frame.responses)
      await until(() => responses().length === 3)
      const byId = new Map(responses().map((response) => [response.id, response]))
      assert.match(byId.get(respondedAs)?.error?.message ?? '', message)
      for (const id of [1, 9]) assert.ok(byId.get(id)?.get, String(id))
      call.cancel()
    })
  }

  it('names the field of an integer that is too large, and serves the others in its frame', async () => {
    const call = rawCall()
    call.on('error', () => undefined)
    call.write(helloFrame)
    // Request { id: 7, put: { expiry: 2^64 - 1 } }
    const bad = Buffer.from('0807320b28ffffffffffffffffff01', 'hex')
    const fine = encodeMessage(wire.Request, { id: 8, ...get('a') })
    const frame = (bytes: Buffer) => Buffer.concat([Buffer.from([0x12, bytes.length]), bytes])
    call.write(Buffer.concat([frame(bad), frame(fine)]))
    const responses = () => call.frames.flatMap(({ responses: some }) => some)
    await until(() => responses().length === 2)
    assert.match(responses()[0]?.error?.message ?? '', /^put\.expiry is 18446744073709551615/)
    assert.ok(responses()[1]?.get)
    call.cancel()
  })

  it('survives an oversized response, and serves the other requests', async () => {
    const rows = Array.from({ length: 70 }, () => ({ value: { bytes: Buffer.alloc(1_000_000) } }))
    handler.responder = (from, request) => {
      if (request.body === 'batchGet') from.respond(request.id, { batchGet: { rows } })
      else echo(from, request)
    }
    const session = await open()
    const responses = new Responses()
    session.send(get('a'), responses.receiver)
    session.send({ batchGet: {} }, responses.receiver)
    session.send(get('b'), responses.receiver)
    await until(() => responses.all.length === 3)
    assert.equal(responses.all.filter((responder) => responder.get).length, 2)
    const rejected = responses.all.find(({ error }) => error)
    assert.equal(rejected?.error?.name, 'ANSWER_TOO_LARGE')
    assert.equal(responses.brokenCount, 0)
  })

  it('rejects requests beyond the limit of open ones, and resumes when some complete', async () => {
    limits = { ...SESSION_LIMITS, openRequests: 4 }
    handler.responder = () => undefined
    const session = await open()
    const responses = new Responses()
    for (let i = 0; i < 6; i++) session.send(get('a'), responses.receiver)
    await until(() => responses.all.length === 2)
    for (const { error } of responses.all) {
      assert.equal(error?.name, 'OVERLOADED')
      assert.ok((error.retryAfterMs ?? 0) > 0)
    }
    for (const request of handler.requests) echo(handler.sessions[0]!, request)
    handler.responder = echo
    session.send(get('b'), responses.receiver)
    await until(() => responses.all.length === 7)
    assert.ok(responses.all.at(-1)?.get)
  })

  it('rejects requests beyond the limit of open bytes', async () => {
    limits = { ...SESSION_LIMITS, openBytes: 1000 }
    handler.responder = () => undefined
    const session = await open()
    const responses = new Responses()
    for (let i = 0; i < 3; i++) session.send(get('x'.repeat(400)), responses.receiver)
    await until(() => responses.all.length === 1)
    assert.equal(responses.all[0]?.error?.name, 'OVERLOADED')
    assert.equal(handler.requests.length, 2)
  })

  it('rejects requests beyond the budget of all sessions, counting disconnected ones', async () => {
    budget = new RequestPool(10_000)
    handler.responder = () => undefined
    const [first, second] = [await open(), await open()]
    const responses = new Responses()
    for (let i = 0; i < 2; i++) first.send(get('x'.repeat(400)), responses.receiver)
    await until(() => handler.requests.length === 2)
    for (let i = 0; i < 3; i++) second.send(get('x'.repeat(400)), responses.receiver)
    await until(() => responses.all.length === 1)
    assert.equal(responses.all[0]?.error?.name, 'OVERLOADED')
    const requests = [...handler.requests]
    const server = handler.sessions[0]!
    first.close()
    await until(() => !server.connected)
    assert(budget.usedBytes > 8_000, 'what is still being done counts')
    for (const request of requests.slice(0, 2)) echo(server, request)
    for (const request of requests.slice(2)) echo(handler.sessions[1]!, request)
    await until(() => responses.all.length >= 3)
    assert.equal(budget.usedBytes, 0)
  })

  it('stops reading from a client that does not read its responses, and loses none of them', async () => {
    limits = { ...SESSION_LIMITS, openBytes: 1 << 20 }
    const row = Buffer.alloc(1 << 16, 1)
    handler.responder = (from, request) => {
      from.respond(request.id, { get: { row: { key: row, timestamp: request.id } } })
    }
    const call = rawCall()
    call.pause()
    call.write(helloFrame)
    const total = 150
    for (let id = 1; id <= total; id++) {
      call.write(encodeMessage(wire.ClientFrame, { requests: [{ id, ...get('a') }] }))
    }
    await until(() => serverCalls[0]?.isPaused() === true)
    const handledWhilePaused = handler.requests.length
    assert.ok(handledWhilePaused < total, `${handledWhilePaused} of ${total}`)
    call.resume()
    const ids = () => call.frames.flatMap((frame) => frame.responses.map(({ id }) => id))
    await until(() => ids().length === total)
    assert.deepEqual(
      ids(),
      Array.from({ length: total }, (_, i) => i + 1),
    )
    call.cancel()
    call.on('error', () => undefined)
  })

  it('rejects a frame beyond the size limit of the server', async () => {
    const tiny = new Server({ 'grpc.max_receive_message_length': 1000 })
    tiny.addService(
      { Session: KV_SERVICE.Session },
      {
        Session: (call: ServerDuplexStream<Buffer, Buffer>) =>
          serveSession(call, handler, serviceOptions(testIntake({ log: recorded.log }))),
      },
    )
    const target = await listen(tiny)
    try {
      const events = new RecordingEvents()
      const session = dialOnly(events, target)
      await until(() => events.isOpen)
      const responses = new Responses()
      session.send(get('x'.repeat(4000)), responses.receiver)
      await until(() => events.closings.length === 1)
      assert.equal(responses.brokenCount, 1)
      assert.equal(handler.requests.length, 0)
    } finally {
      tiny.forceShutdown()
    }
  })

  it('sends every response to a client that has half-closed, then ends', async () => {
    handler.responder = () => undefined
    const call = rawCall()
    let ended = false
    call.on('end', () => (ended = true))
    call.write(helloFrame)
    call.write(encodeMessage(wire.ClientFrame, { requests: [{ id: 5, ...get('a') }] }))
    await until(() => handler.requests.length === 1)
    call.end()
    echo(handler.sessions[0]!, handler.requests[0]!)
    await until(() => ended)
    assert.equal(call.frames[0]?.responses[0]?.id, 5)
  })
})
