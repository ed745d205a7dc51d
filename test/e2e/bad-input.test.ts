/**
 * Sends requests that no well-behaved client would send, directly over gRPC. Each must fail with an
 * error that explains the problem, change nothing, and leave the connection usable.
 */
import assert from 'node:assert/strict'
import { RingKvError, type ErrorCode } from '../../src/base/errors.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import {
  ADMIN_SERVICE,
  INTERNAL_SERVICE,
  KV_SERVICE,
  RAFT_SERVICE,
  type Method,
} from '../../src/net/grpc/services.ts'
import { useCluster } from './harness/cluster.ts'
import { errorOf, RawClient, type RawSession } from './harness/raw-client.ts'

const KEY = Buffer.from('sentinel')

describe('bad input', () => {
  const cluster = useCluster()
  let client: RawClient
  let session: RawSession
  let version = 0
  let sequence = 0

  before(async () => {
    client = new RawClient(cluster.current.node(1).listen)
    const put = { key: KEY, value: { string: 'unchanged' } }
    version = (await client.call(KV_SERVICE.Put, put)).timestamp
  })
  beforeEach(() => {
    session = client.session().hello()
  })
  afterEach(async () => {
    session.close()
    const { row } = await client.call(KV_SERVICE.Get, { key: KEY })
    assert.equal(row?.timestamp, version, 'the sentinel key was changed')
  })
  after(() => client.close())

  async function unaryError(call: Promise<unknown>): Promise<ErrorCode> {
    try {
      await call
    } catch (error) {
      assert(error instanceof RingKvError, `no coded error: ${String(error)}`)
      assert.doesNotMatch(error.message, /\bat \S+:\d+/, 'the message contains a stack trace')
      return error.code
    }
    throw new Error('the call succeeded unexpectedly')
  }

  /** Every write on a session needs an operation id. */
  function newHeader(): wire.WriteHeader.$Properties {
    return { id: { sequence: ++sequence, expiry: version + 60_000_000 } }
  }

  async function assertServes(on: RawSession): Promise<void> {
    const { get } = await on.request({ get: { key: KEY } })
    assert.equal(get?.row?.value?.string, 'unchanged')
  }

  // ---- invalid requests, as unary calls and on a session ----------------------------------------

  const value = { string: 'x' }
  const put = (more: object) => ({ put: { key: KEY, value, ...more } })
  const operations = (count: number) =>
    Array.from({ length: count }, (_, index) => ({
      put: { key: Buffer.from(`t:${index}`), value },
    }))
  const big = (bytes: number) => ({ bytes: Buffer.alloc(bytes) })
  const list = (length: number) => ({ list: { elements: new Array(length).fill({ int: 1n }) } })

  const invalid: readonly (readonly [string, ErrorCode, wire.Request.$Properties])[] = [
    ['an empty key', 'KEY_INVALID', put({ key: Buffer.alloc(0) })],
    ['a key of 4097 bytes', 'KEY_INVALID', put({ key: Buffer.alloc(4097, 1) })],
    ['a read of an empty key', 'KEY_INVALID', { get: { key: Buffer.alloc(0) } }],
    ['a large value', 'VALUE_TOO_LARGE', put({ value: big((1 << 20) + 1) })],
    ['a long list', 'VALUE_TOO_LARGE', put({ value: list(1 << 20) })],
    ['no value', 'INVALID_ARGUMENT', put({ value: null })],
    ['a value without a type', 'INVALID_ARGUMENT', put({ value: {} })],
    ['an unknown keyspace', 'KEYSPACE_UNKNOWN', put({ keyspace: 'nowhere' })],
    ['a read in an unknown keyspace', 'KEYSPACE_UNKNOWN', { get: { keyspace: 'no', key: KEY } }],
    ['an unknown policy', 'INVALID_ARGUMENT', put({ onConflict: 99 })],
    ['a malformed context', 'CONFLICT', put({ context: Buffer.from('rubbish') })],
    ['own dots', 'INVALID_ARGUMENT', put({ ownDots: [3] })],
    ['an increment of a string', 'TYPE_MISMATCH', { increment: { key: KEY, by: 1n } }],
    ['a list append to a string', 'TYPE_MISMATCH', { listAppend: { key: KEY, elements: [value] } }],
    ['too many operations', 'TXN_TOO_LARGE', { transact: { then: operations(1025) } }],
    [
      'a transaction with too many bytes',
      'TXN_TOO_LARGE',
      {
        transact: {
          then: operations(10).map(({ put: { key } }) => ({
            put: { key, value: big(1_000_000) },
          })),
        },
      },
    ],
    ['a read at a future timestamp', 'CLOCK_AHEAD', { get: { key: KEY, at: 2 ** 52 } }],
    ['a scan at a future timestamp', 'CLOCK_AHEAD', { scan: { at: 2 ** 52 } }],
    ['a minimum timestamp in the future', 'CLOCK_AHEAD', { begin: { floor: 2 ** 52 } }],
    ['a malformed cursor', 'INVALID_ARGUMENT', { scan: { cursor: Buffer.from('rubbish') } }],
    [
      'an id that expires in the far future',
      'CLOCK_AHEAD',
      put({ header: { id: { client: Buffer.alloc(16, 7), sequence: 1, expiry: 2 ** 52 } } }),
    ],
    [
      'an id of the wrong length',
      'INVALID_ARGUMENT',
      put({ header: { id: { client: Buffer.alloc(5), sequence: 1, expiry: 1 } } }),
    ],
    [
      'an id that has expired',
      'OUTCOME_EXPIRED',
      put({ header: { id: { client: Buffer.alloc(16, 7), sequence: 1, expiry: 1 } } }),
    ],
    ['an actor of 65 bytes', 'INVALID_ARGUMENT', put({ actor: 'a'.repeat(65) })],
    [
      'a comparison without a relation',
      'INVALID_ARGUMENT',
      { transact: { compare: [{ key: KEY, value }], then: operations(1) } },
    ],
    ['an operation without a kind', 'INVALID_ARGUMENT', { transact: { then: [{}] } }],
    ['an empty commit', 'INVALID_ARGUMENT', { commit: {} }],
    ['a resolve request without an id', 'INVALID_ARGUMENT', { resolve: { keys: [{ key: KEY }] } }],
  ]
  const unaryMethods = {
    get: KV_SERVICE.Get,
    scan: KV_SERVICE.ScanPage,
    put: KV_SERVICE.Put,
    increment: KV_SERVICE.Increment,
    listAppend: KV_SERVICE.ListAppend,
    transact: KV_SERVICE.Transact,
    begin: KV_SERVICE.Begin,
    commit: KV_SERVICE.Commit,
    resolve: KV_SERVICE.Resolve,
  } as const

  for (const [what, code, request] of invalid) {
    it(`rejects ${what} with ${code}`, async () => {
      const [body] = Object.keys(request) as (keyof typeof unaryMethods)[]
      const method = unaryMethods[body!] as Method<unknown, unknown>
      const message = request[body!]!
      assert.equal(await unaryError(client.call(method, message)), code)
      // On a session, the actor comes from the hello message.
      if (what.startsWith('an actor')) return
      const header = 'header' in message ? message.header : newHeader()
      assert.equal(errorOf(await session.request({ [body!]: { ...message, header } })), code)
      await assertServes(session)
    })
  }

  // ---- malformed bytes --------------------------------------------------------------------------

  it('closes only the affected session on a malformed frame', async () => {
    const other = client.session().hello()
    await assertServes(other)
    session.sendBytes(Buffer.from([0x0f, 0xff, 0xff, 0xff, 0xff]))
    const { code, details } = await session.ended
    assert.equal(code, 3, details)
    await assertServes(other)
    other.close()
  })

  it('rejects a request that extends beyond its frame', async () => {
    const frame = encodeMessage(wire.ClientFrame, { requests: [{ id: 1, get: { key: KEY } }] })
    session.sendBytes(frame.subarray(0, frame.length - 3))
    assert.equal((await session.ended).code, 3)
  })

  it('responds to a request with a malformed body by its id, and keeps the session open', async () => {
    // Field 2 of the frame contains id = 77, then a `get` (field 3) whose length exceeds the frame.
    session.sendBytes(Buffer.from([0x12, 0x06, 0x08, 77, 0x1a, 0x05, 0x0a, 0x7f]))
    assert.equal(errorOf(await session.responseTo(77)), 'INVALID_ARGUMENT')
    await assertServes(session)
  })

  it('rejects a request of an unknown kind with UNIMPLEMENTED', async () => {
    // First a message in field 1000, then a request without a body.
    session.sendBytes(Buffer.from([0x12, 0x06, 0x08, 78, 0xc2, 0x3e, 0x01, 0x00]))
    assert.equal(errorOf(await session.responseTo(78)), 'UNIMPLEMENTED')
    session.sendBytes(Buffer.from([0x12, 0x02, 0x08, 79]))
    assert.equal(errorOf(await session.responseTo(79)), 'UNIMPLEMENTED')
    await assertServes(session)
  })

  it('ignores unknown fields', async () => {
    const future = Buffer.from([0xc2, 0x3e, 0x02, 0x01, 0x02])
    const get = Buffer.concat([encodeMessage(wire.GetRequest, { key: KEY }), future])
    const response = await client.callBytes(KV_SERVICE.Get.path, get)
    assert.equal(wire.GetResponse.decode(response).row?.value?.string, 'unchanged')
    session.sendBytes(future)
    await assertServes(session)
  })

  it('closes a session that omits the hello message or sends it twice', async () => {
    const withoutHello = client.session()
    void withoutHello.request({ get: { key: KEY } })
    assert.equal((await withoutHello.ended).code, 3)
    session.hello()
    assert.equal((await session.ended).code, 3)
  })

  it('rejects bytes that do not decode as a message', async () => {
    const call = client.callBytes(KV_SERVICE.Put.path, Buffer.from([0x0a, 0xff]))
    assert.equal(await unaryError(call), 'INVALID_ARGUMENT')
  })

  it('rejects a message that exceeds the size limit', async () => {
    const bytes = Buffer.alloc(15 << 20)
    const value = { bytes }
    assert.equal(
      await unaryError(client.call(KV_SERVICE.Put, { key: KEY, value })),
      'VALUE_TOO_LARGE',
    )
    const beyond = client.callBytes(KV_SERVICE.Put.path, Buffer.alloc(17 << 20))
    assert.equal(await unaryError(beyond), 'INVALID_ARGUMENT')
    session.sendBytes(Buffer.alloc(17 << 20))
    assert.equal((await session.ended).code, 3)
  })

  it('does not execute a call whose deadline has passed', async () => {
    const late = client.call(KV_SERVICE.Put, { key: KEY, value }, -1000)
    await assert.rejects(late, (error: { code: number | string }) =>
      [4, 'DEADLINE'].includes(error.code),
    )
  })

  it('responds to every request of a flood of mostly invalid ones', async () => {
    const requests = Array.from({ length: 3000 }, (_, index) =>
      session.request(index % 3 === 0 ? { get: { key: KEY } } : { get: { key: Buffer.alloc(0) } }),
    )
    const responses = await Promise.all(requests)
    responses.forEach((response, index) => {
      assert.equal(errorOf(response), index % 3 === 0 ? undefined : 'KEY_INVALID')
    })
  })

  it('rejects invalid keyspace definitions', async () => {
    const create = (request: wire.CreateKeyspaceRequest.$Properties): Promise<unknown> =>
      client.call(ADMIN_SERVICE.CreateKeyspace, request)
    for (const name of ['', 'with blank', 'x'.repeat(1000)]) {
      assert.equal(await unaryError(create({ name })), 'INVALID_ARGUMENT')
    }
    const other = { name: 'default', partition: { kind: wire.PartitionRule.Kind.KIND_ALL } }
    assert.equal(await unaryError(create(other)), 'ALREADY_EXISTS')
  })

  it('reports an unknown method as not implemented', async () => {
    const call = client.callBytes('/ringkv.v1.Kv/Destroy', Buffer.alloc(0))
    await assert.rejects(call, (error: { code: number }) => error.code === 12)
  })

  // ---- standard services ------------------------------------------------------------------------

  it('responds to health checks', async () => {
    for (const service of ['', 'ringkv.v1.Kv']) {
      const request = Buffer.concat([Buffer.from([0x0a, service.length]), Buffer.from(service)])
      const response = await client.callBytes('/grpc.health.v1.Health/Check', request)
      assert.deepEqual([...response], [0x08, 0x01], 'not SERVING')
    }
  })

  it('lists its services by reflection', async () => {
    // A ServerReflectionRequest with list_services (field 7). The response has the names as plain
    // text.
    const stream = client.stream('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo')
    const response = new Promise<string>((resolve, reject) => {
      stream.on('data', (bytes: Buffer) => resolve(bytes.toString('latin1')))
      stream.on('error', reject)
    })
    stream.write(Buffer.from([0x3a, 0x00]))
    const names = await response
    stream.end()
    for (const service of ['ringkv.v1.Kv', 'ringkv.v1.Admin']) assert(names.includes(service))
  })

  // ---- node-to-node services --------------------------------------------------------------------

  describe('on the node-to-node services', () => {
    const node = () => cluster.current.node(1)
    const rubbish = Buffer.from('c0ffee00ffffffffff', 'hex')

    afterEach(async () => {
      assert(node().running, node().log().split('\n').slice(-5).join('\n'))
      await assertServes(session)
    })

    it('rejects callers from another cluster', async () => {
      const outsider = { clusterId: 'another', node: 2 }
      const calls = [
        client.call(INTERNAL_SERVICE.Heartbeat, outsider),
        client.call(INTERNAL_SERVICE.ProposePlacement, { clusterId: 'another' }),
      ]
      for (const call of calls) {
        await assert.rejects(call, (error: Error) => /cluster/.test(error.message))
      }
    })

    const forged = (): Promise<unknown>[] => {
      const { clusterId } = cluster.current
      const heartbeat = (sender: number) =>
        client.call(INTERNAL_SERVICE.Heartbeat, { clusterId, node: sender })
      const placement = (command: Buffer) =>
        client.call(INTERNAL_SERVICE.ProposePlacement, { clusterId, command })
      return [
        heartbeat(0),
        heartbeat(4_000_000_000),
        placement(Buffer.alloc(0)),
        placement(rubbish),
        placement(Buffer.from('{"kind":"create-keyspace","name":7}')),
        client.callBytes(INTERNAL_SERVICE.Heartbeat.path, rubbish),
      ]
    }

    it('survives forged unary calls', async () => {
      // These may be rejected or accepted; the node only has to survive them.
      await Promise.allSettled(forged())
    })

    for (const [name, path] of [
      ['Forward', INTERNAL_SERVICE.Forward.path],
      ['WatchMap', INTERNAL_SERVICE.WatchMap.path],
      ['Listen', RAFT_SERVICE.Listen.path],
      ['Exchange', RAFT_SERVICE.Exchange.path],
      ['FetchSnapshot', RAFT_SERVICE.FetchSnapshot.path],
    ] as const) {
      it(`survives malformed bytes on ${name}`, async () => {
        const { clusterId } = cluster.current
        const hello = encodeMessage(wire.RaftHello, { clusterId, node: 0, bootId: '', to: 1 })
        const request = encodeMessage(wire.SnapshotRequest, { clusterId })
        for (const bytes of [Buffer.alloc(0), rubbish, hello, request]) {
          const stream = client.stream(path)
          const ended = new Promise((resolve) => stream.on('status', resolve))
          stream.on('error', () => undefined)
          stream.on('data', () => undefined)
          stream.write(bytes)
          stream.write(rubbish)
          stream.end()
          // Some of these streams wait for more input. The node must survive in either case.
          const timer = setTimeout(() => stream.cancel(), 500)
          await ended
          clearTimeout(timer)
        }
      })
    }
  })
})
