import assert from 'node:assert/strict'
import { connect } from 'node:http2'
import {
  Client,
  credentials,
  Metadata,
  type MethodDefinition,
  type Server,
  type ServiceError,
} from '@grpc/grpc-js'
import { systemClock } from '../../../../src/base/clock.ts'
import { RingKvError } from '../../../../src/base/errors.ts'
import { addCheckedService } from '../../../../src/net/grpc/checked-service.ts'
import { encodeError, ERROR_TRAILER } from '../../../../src/net/wire/error-codec.ts'
import { kvService } from '../../../../src/server/services/grpc/kv-service.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import type { Requester, SessionHandler } from '../../../../src/net/session/request-handler.ts'
import { addHealthAndReflection } from '../../../../src/net/grpc/server-extras.ts'
import { KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { listen, newServer, RecordingLog, until } from '../../../net/support.ts'
import { serviceOptions, testIntake } from '../intake/support.ts'

type Responder = (from: Requester, request: wire.Request) => void

describe('unary calls', () => {
  let server: Server
  let client: Client
  let responder: Responder
  let recorded: RecordingLog
  /** Offset of the server's clock. */
  let aheadMs: number
  const handler: SessionHandler = {
    opened: () => undefined,
    closed: () => undefined,
    request: (from, request) => responder(from, request),
  }

  beforeEach(async () => {
    recorded = new RecordingLog()
    aheadMs = 0
    server = newServer()
    const options = {
      clock: {
        ...systemClock,
        wallMicros: () => systemClock.wallMicros() + aheadMs * 1000,
      },
      log: recorded.log,
    }
    const service = kvService(handler, serviceOptions(testIntake(options)))
    addCheckedService(server, KV_SERVICE, service, (_call, _method, done) => done())
    client = new Client(await listen(server), credentials.createInsecure())
  })

  afterEach(() => {
    client.close()
    server.forceShutdown()
  })

  function call<In, Out>(
    method: MethodDefinition<In, Out>,
    request: unknown,
    deadline?: number,
  ): Promise<Out> {
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request as In,
        new Metadata(),
        deadline === undefined ? {} : { deadline },
        (error, response) => (error === null ? resolve(response!) : reject(error)),
      )
    })
  }

  it('pass every kind of request to the handler under the name that a session would use', async () => {
    const key = Buffer.from('k')
    const bodies: (string | undefined)[] = []
    responder = (from, request) => {
      bodies.push(request.body)
      from.respond(request.id, {
        get: {},
        batchGet: {},
        scan: {},
        written: {},
        batchPut: {},
        transact: {},
        begin: {},
        resolve: {},
      })
    }
    await call(KV_SERVICE.Get, { key })
    await call(KV_SERVICE.BatchGet, {})
    await call(KV_SERVICE.ScanPage, {})
    await call(KV_SERVICE.Put, { key })
    await call(KV_SERVICE.Delete, { key })
    await call(KV_SERVICE.Increment, { key, by: 1n })
    await call(KV_SERVICE.ListAppend, { key })
    await call(KV_SERVICE.ListPrepend, { key })
    await call(KV_SERVICE.ListRemove, { key })
    await call(KV_SERVICE.BatchPut, {})
    await call(KV_SERVICE.Transact, {})
    await call(KV_SERVICE.Begin, {})
    await call(KV_SERVICE.Commit, {})
    await call(KV_SERVICE.Resolve, {})
    assert.deepEqual(bodies, [
      'get',
      'batchGet',
      'scan',
      'put',
      'delete',
      'increment',
      'listAppend',
      'listPrepend',
      'listRemove',
      'batchPut',
      'transact',
      'begin',
      'commit',
      'resolve',
    ])
  })

  it('carry the request and the response', async () => {
    responder = (from, request) => {
      assert.equal(from.client, '')
      assert.equal(request.put?.value?.int, 5n)
      from.respond(request.id, { written: { timestamp: 9, value: { int: 2n ** 62n } } })
    }
    const written = await call(KV_SERVICE.Put, { key: Buffer.from('k'), value: { int: 5n } })
    assert.equal(written.timestamp, 9)
    assert.equal(written.value?.int, 2n ** 62n)
  })

  it('fail with the status of the code and the whole error in the trailers', async () => {
    responder = (from, request) => {
      const error = new RingKvError('VALUE_TOO_LARGE', 'too much')
      from.respond(request.id, { error: encodeError(error) })
    }
    await assert.rejects(call(KV_SERVICE.Put, {}), (error: ServiceError) => {
      assert.equal(error.code, 3)
      assert.equal(error.details, 'VALUE_TOO_LARGE: too much')
      const [trailer] = error.metadata.get(ERROR_TRAILER)
      assert.equal(wire.Error.decode(trailer as Buffer).message, 'too much')
      return true
    })
  })

  it('fail with a code for what cannot be decoded, and name the field', async () => {
    responder = () => assert.fail('it reached the handler')
    const asIs = (bytes: Buffer) => bytes
    const error = await new Promise<ServiceError>((resolve, reject) => {
      client.makeUnaryRequest(
        KV_SERVICE.Get.path,
        asIs,
        asIs,
        Buffer.from('18ffffffffffffffffff01', 'hex'),
        (failure) => (failure === null ? reject(new Error('answered')) : resolve(failure)),
      )
    })
    assert.equal(error.code, 3)
    assert.match(error.details, /^INVALID_ARGUMENT: at is 18446744073709551615, more than/)
    assert.ok(error.metadata.get(ERROR_TRAILER).length === 1)
  })

  it('fail without revealing the cause when the handler throws', async () => {
    responder = () => {
      throw new TypeError('secret')
    }
    await assert.rejects(call(KV_SERVICE.Get, {}), (error: ServiceError) => {
      assert.equal(error.code, 13)
      assert.doesNotMatch(error.details, /secret/)
      return true
    })
    assert.ok(recorded.has('handler-failed'))
  })

  it('pass their deadline on as a timeout', async () => {
    let timeoutMs = -1
    responder = (from, request) => {
      timeoutMs = request.timeoutMs
      from.respond(request.id, { get: {} })
    }
    await call(KV_SERVICE.Get, {}, systemClock.wallMicros() / 1000 + 60_000)
    // Minus the margin for the response's transit.
    assert.ok(timeoutMs > 50_000 && timeoutMs <= 59_750, String(timeoutMs))
    await call(KV_SERVICE.Get, {})
    assert.equal(timeoutMs, 0)
  })

  it('do nothing if their deadline passed before they arrived', async () => {
    responder = () => assert.fail('it was handled')
    aheadMs = 60_001
    const late = call(KV_SERVICE.Put, {}, systemClock.wallMicros() / 1000 + 60_000)
    await assert.rejects(late, { code: 4, details: /had passed when the request arrived/ })
  })

  it('end a stream with an error code before its deadline cuts it off', async () => {
    // The deadline passes while the first page is being built.
    responder = (from, request) => {
      aheadMs = 59_990
      from.respond(request.id, { scan: { cursor: Buffer.from('more') } })
    }
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Scan
    const error = await new Promise<ServiceError>((resolve) => {
      const stream = client.makeServerStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        new wire.ScanRequest(),
        new Metadata(),
        { deadline: Date.now() + 60_000 },
      )
      stream.on('data', () => undefined)
      stream.on('error', resolve)
    })
    const [trailer] = error.metadata.get(ERROR_TRAILER)
    assert.equal(wire.Error.decode(trailer as Buffer).name, 'DEADLINE')
  })

  it('fail individually with a code if the response is too large, including streams', async () => {
    const value = { bytes: Buffer.alloc(17 << 20) }
    responder = (from, request) => {
      if (request.body === 'get') from.respond(request.id, { get: { row: { value } } })
      else if (request.body === 'transact') {
        const results = [{ written: { timestamp: 9, value } }]
        from.respond(request.id, { transact: { succeeded: true, timestamp: 9, results } })
      } else from.respond(request.id, { scan: { rows: [{ value }] } })
    }
    await assert.rejects(call(KV_SERVICE.Get, {}), /ANSWER_TOO_LARGE: the response has/)
    const page = scan()
    await until(() => page.error() !== undefined)
    assert.match(page.error()!.message, /ANSWER_TOO_LARGE/)
    const happened = await call(KV_SERVICE.Transact, {})
    assert.equal(happened.succeeded, true)
    assert.equal(happened.resultsTooLarge, true)
    assert.equal(happened.timestamp, 9)
  })

  it('notify the handler when the caller disconnects', async () => {
    let caller: Requester | undefined
    responder = (from) => (caller = from)
    const pending = client.makeUnaryRequest(
      KV_SERVICE.Get.path,
      KV_SERVICE.Get.requestSerialize,
      KV_SERVICE.Get.responseDeserialize,
      new wire.GetRequest(),
      () => undefined,
    )
    await until(() => caller !== undefined)
    assert.equal(caller?.connected, true)
    pending.cancel()
    await until(() => caller?.connected === false)
    caller.respond(1, { get: {} })
  })

  function scan(): {
    pages: wire.ScanResponse[]
    ended: () => boolean
    error: () => Error | undefined
  } {
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Scan
    const stream = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new wire.ScanRequest({ prefix: Buffer.from('p') }),
    )
    const pages: wire.ScanResponse[] = []
    let ended = false
    let error: Error | undefined
    stream.on('data', (page: wire.ScanResponse) => pages.push(page))
    stream.on('end', () => (ended = true))
    stream.on('error', (failure: Error) => (error = failure))
    return { pages, ended: () => ended, error: () => error }
  }

  it('stream a scan page by page, each requested with the previous cursor', async () => {
    const cursors: string[] = []
    responder = (from, request) => {
      cursors.push(Buffer.from(request.scan!.cursor!).toString())
      const page = cursors.length
      const cursor = Buffer.from(page < 3 ? `after-${page}` : '')
      from.respond(request.id, { scan: { readAt: page, cursor } })
    }
    const result = scan()
    await until(result.ended)
    assert.deepEqual(cursors, ['', 'after-1', 'after-2'])
    assert.deepEqual(
      result.pages.map(({ readAt }) => readAt),
      [1, 2, 3],
    )
  })

  it('stream a watch response by response, each requested with the previous token', async () => {
    const tokens: string[] = []
    responder = (from, request) => {
      tokens.push(Buffer.from(request.watch!.token!).toString())
      if (tokens.length === 4) return
      from.respond(request.id, { watch: { token: Buffer.from(`t${tokens.length}`) } })
    }
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Watch
    const request = new wire.WatchRequest({ token: Buffer.from('t0') })
    const stream = client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
    )
    stream.on('data', () => undefined)
    stream.on('error', () => undefined)
    await until(() => tokens.length === 4)
    assert.deepEqual(tokens, ['t0', 't1', 't2', 't3'])
    stream.cancel()
  })

  it('end a scan with the error of a failed page', async () => {
    let asked = 0
    responder = (from, request) => {
      asked++
      if (asked === 1) from.respond(request.id, { scan: { cursor: Buffer.from('c') } })
      else {
        const error = encodeError(new RingKvError('SNAPSHOT_TOO_OLD', 'gone'))
        from.respond(request.id, { error })
      }
    }
    const result = scan()
    await until(() => result.error() !== undefined)
    assert.equal((result.error() as ServiceError).code, 11)
    assert.equal(result.pages.length, 1)
  })
})

describe('standard services', () => {
  const HEALTH_CHECK = '/grpc.health.v1.Health/Check'
  const pass = (bytes: Buffer) => bytes
  let server: Server
  let client: Client

  beforeEach(() => {
    server = newServer()
  })

  afterEach(() => {
    client.close()
    server.forceShutdown()
  })

  it('report whether the node is serving, and describe the API by reflection', async () => {
    const health = addHealthAndReflection(server)
    const address = await listen(server)
    client = new Client(address, credentials.createInsecure())
    const check = () =>
      new Promise<string>((resolve, reject) => {
        client.makeUnaryRequest(HEALTH_CHECK, pass, pass, Buffer.alloc(0), (error, response) =>
          error === null ? resolve(response!.toString('hex')) : reject(error),
        )
      })
    assert.equal(await check(), '0802')
    health.setServing(true)
    assert.equal(await check(), '0801')

    const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'
    const call = client.makeBidiStreamRequest(path, pass, pass, new Metadata())
    const listed = new Promise<string>((resolve, reject) => {
      call.on('data', (responder: Buffer) => resolve(responder.toString('latin1')))
      call.on('error', reject)
    })
    // ServerReflectionRequest { list_services: "*" }
    call.write(Buffer.from('3a012a', 'hex'))
    const services = await listed
    call.end()
    for (const name of ['Kv', 'Admin', 'Raft', 'Internal']) {
      assert.ok(services.includes(`ringkv.v1.${name}`), name)
    }

    // A client that keeps sending and never reads must not fill the node's memory with responses. A
    // gRPC client would read and buffer them itself.
    const session = connect(`http://${address}`)
    const greedy = session.request({
      ':method': 'POST',
      ':path': path,
      te: 'trailers',
      'content-type': 'application/grpc',
    })
    session.on('error', () => undefined)
    greedy.on('error', () => undefined)
    const host = Buffer.concat([Buffer.from('0aff7f', 'hex'), Buffer.alloc(16_383, 'h')])
    const question = Buffer.concat([host, Buffer.from('"\fringkv.v1.Kv')])
    const prefix = Buffer.alloc(5)
    prefix.writeUInt32BE(question.length, 1)
    const message = Buffer.concat([prefix, question])
    let asked = 0
    const ask = (): void => {
      for (let isTaken = true; isTaken && asked < 2_000; asked++) isTaken = greedy.write(message)
    }
    greedy.on('drain', ask)
    ask()
    // The server reads only as much as the connection buffers, however long the test waits.
    for (let before = -1; asked !== before;) {
      before = asked
      for (let i = 0; i < 200; i++) assert.equal(await check(), '0801')
    }
    assert(!greedy.closed && asked < 200, `${asked} questions were taken`)
    session.destroy()
  })
})
