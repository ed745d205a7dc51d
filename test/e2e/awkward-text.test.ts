/**
 * Calls every method of Kv and Admin with valid and invalid requests that contain awkward Unicode,
 * through the gRPC server of real nodes. Each request must get a response or a typed error with
 * readable text, and no node may exit or log an error. Set FUZZ_SEED and FUZZ_RUNS to explore
 * further.
 */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js'
import * as fc from 'fast-check'
import protobuf from 'protobufjs'
import { channelCredentials, nameOfServer } from '../../src/net/grpc/tls.ts'
import { ERROR_TRAILER } from '../../src/net/wire/error-codec.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { readCredentials } from '../../src/security/credentials.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import {
  ADMIN_REQUESTS,
  anyMessage,
  AWKWARD_INDEX,
  awkwardText,
  KV_REQUESTS,
  methodsOf,
  REJECTED_KV_REQUESTS,
  SESSION_BODIES,
  withInvalidUtf8,
  type Known,
} from './harness/awkward-requests.ts'
import { RawSession } from './harness/raw-client.ts'
import { Cluster } from './harness/real-cluster.ts'

const SEED = Number(process.env['FUZZ_SEED'] ?? 33)
const RUNS = Number(process.env['FUZZ_RUNS'] ?? 8)
const TIMEOUT_MS = 30_000
/**
 * Bounds requests without a deadline: a random one may wait for a keyspace or a timestamp forever.
 */
const FLAGS = ['--request-timeout', '300ms']

const KV = methodsOf('Kv').filter(({ name }) => name !== 'Session')
const ADMIN = methodsOf('Admin')
const asIs = (bytes: Buffer): Buffer => bytes

/** The error of a request, or undefined if it succeeded. */
type Failure = wire.Error.$Properties | undefined

describe('requests with awkward text', () => {
  it('cover every method of Kv and Admin, and every request of a session', () => {
    const names = (methods: readonly protobuf.Method[]) => methods.map(({ name }) => name).sort()
    assert.deepEqual(Object.keys(KV_REQUESTS).sort(), names(KV))
    assert.deepEqual(Object.keys(ADMIN_REQUESTS).sort(), names(ADMIN))
    const bodies = new Set(Object.keys(KV_REQUESTS).map(bodyOf))
    assert.deepEqual([...bodies].sort(), SESSION_BODIES.map(({ name }) => name).sort())
  })

  describe('on three insecure nodes', () => sendEverything(3, false))
  describe('on one secure node', () => sendEverything(1, true))
})

function bodyOf(method: string): string {
  const name = method.replace(/(Page|Reservation)$/, '')
  return name[0]!.toLowerCase() + name.slice(1)
}

function sendEverything(nodes: number, isSecure: boolean): void {
  let certificates: CertificateSandbox
  let cluster: Cluster
  let client: Client
  let session: RawSession
  let known: Known
  let sequence = 0

  before(async () => {
    certificates = new CertificateSandbox()
    const tls = {
      node: certificates.files('node-127.0.0.1'),
      client: certificates.files('client-admin'),
    }
    if (isSecure) {
      await certificates.store().createAuthority('test', DAY_MS)
      await certificates.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
      await certificates.store().create({ user: 'admin' }, DAY_MS)
    }
    cluster = await Cluster.start({ nodes, shards: 3, flags: FLAGS, ...(isSecure ? { tls } : {}) })
    const { listen, admin } = cluster.node(1)
    const indexes = [{ name: AWKWARD_INDEX.index, fields: ['/😀'] }]
    const definition = { name: AWKWARD_INDEX.collection, prefix: Buffer.from('json'), indexes }
    await admin.call('DefineCollection', definition)
    const channel = isSecure
      ? channelCredentials(readCredentials(tls.client, Date.now()))
      : credentials.createInsecure()
    client = new Client(listen, channel, nameOfServer(listen))
  })

  // Each test gets a new session, because a change of users or roles closes the open ones.
  beforeEach(async () => {
    const stream = client.makeBidiStreamRequest('/ringkv.v1.Kv/Session', asIs, asIs)
    session = new RawSession(stream).hello('😀')
    const { begin } = await session.request({ begin: {} })
    known = { now: begin!.timestamp!, shard: (await cluster.shardIds())[0]! }
  })

  afterEach(() => {
    session.close()
    for (const node of cluster.nodes) {
      assert(node.running, `node ${node.id} has exited: ${node.process!.stderr}`)
      assert.deepEqual(node.log().match(/^.*"level":[56]0.*$/gm), null)
    }
  })

  after(async () => {
    client.close()
    await cluster.destroy()
    certificates.remove()
  })

  function encode(type: protobuf.Type, message: object): Buffer {
    return Buffer.from(type.encode(message).finish())
  }

  function checked(error: Failure): Failure {
    assert.notEqual(error?.name, 'INTERNAL')
    return error
  }

  /** Resolves at the first response or at the status, whichever comes first. */
  async function call(
    method: protobuf.Method,
    bytes: Buffer,
    timeoutMs = Infinity,
  ): Promise<Failure> {
    const path = `/${method.parent!.fullName.slice(1)}/${method.name}`
    const options = { deadline: Date.now() + timeoutMs }
    const stream = client.makeServerStreamRequest(path, asIs, asIs, bytes, new Metadata(), options)
    const outcome = await new Promise<Buffer | ServiceError>((resolve) => {
      stream.on('data', resolve).on('error', resolve)
    })
    if (Buffer.isBuffer(outcome)) {
      if (method.responseStream === true) stream.cancel()
      method.resolvedResponseType!.decode(outcome)
      return undefined
    }
    const [trailer] = outcome.metadata.get(ERROR_TRAILER)
    assert(Buffer.isBuffer(trailer), `${method.name} has no typed error: ${outcome.message}`)
    const error = wire.Error.decode(trailer)
    assert(outcome.details.startsWith(`${error.name}: `), outcome.details)
    return checked(error)
  }

  function unary(name: string, message: object): Promise<Failure> {
    const method = [...KV, ...ADMIN].find((each) => each.name === name)!
    return call(method, encode(method.resolvedRequestType!, message), TIMEOUT_MS)
  }

  async function onSession(body: string, message: Buffer, timeoutMs: number): Promise<Failure> {
    const id = ++sequence
    const { id: field } = SESSION_BODIES.find(({ name }) => name === body)!
    const start = encodeMessage(wire.Request, { id, timeoutMs })
    session.sendBytes(embedded(2, Buffer.concat([start, embedded(field, message)])))
    const ended = session.ended.then(({ details }) => assert.fail(`the session ended: ${details}`))
    const late = sleep(2 * TIMEOUT_MS, undefined, { ref: false }).then(() =>
      assert.fail(`no response to ${body} ${message.toString('hex', 0, 200)}`),
    )
    return checked((await Promise.race([session.responseTo(id), ended, late])).error ?? undefined)
  }

  /** On a session, each write needs an operation id and each watch needs a number. */
  function validOnSession(name: string, message: { puts?: object[] }): Promise<Failure> {
    const header = () => ({ id: { sequence: ++sequence, expiry: known.now + 300_000_000 } })
    const puts = message.puts?.map((put) => ({ ...put, header: header() }))
    const whole = { ...message, puts, header: header(), watch: sequence }
    const type = KV.find((method) => method.name === name)!.resolvedRequestType!
    return onSession(bodyOf(name), encode(type, whole), TIMEOUT_MS)
  }

  /** Texts that are cut inside a character at both even and odd limits, plus random ones. */
  const texts = async (count: number): Promise<string[]> => [
    ...['', 'k'].map((prefix) => prefix + '😀'.repeat(300)),
    ...(await fc.sample(
      awkwardText.filter((text) => Buffer.byteLength(text) < 4000),
      { seed: SEED, numRuns: count },
    )),
  ]

  it('succeed when valid, and name the key without corruption when a shard rejects them', async () => {
    const send = async (text: string, by: typeof unary): Promise<void> => {
      for (const [name, request] of Object.entries(KV_REQUESTS)) {
        assert.equal(await by(name, request(text, known)), undefined, name)
      }
      for (const [name, request] of REJECTED_KV_REQUESTS) {
        const error = await by(name, request(text, known))
        assert(error !== undefined, name)
        assert.doesNotMatch(error.message!, /\ufffd/)
      }
    }
    const all = [...new Set(await texts(RUNS / 4))]
    await Promise.all(
      all.flatMap((text) => [send(`u.${text}`, unary), send(`s.${text}`, validOnSession)]),
    )
  })

  it('get a response or a typed error from Admin when they are well-formed', async () => {
    const text = `k${'😀'.repeat(60)}`
    for (const [name, request] of Object.entries(ADMIN_REQUESTS)) {
      assert.doesNotMatch((await unary(name, request(text, known)))?.message ?? '', /\ufffd/)
    }
  })

  /** Sends the samples of all types at once: many of them wait for their deadline. */
  async function sendAny<Target extends { readonly name: string }>(
    targets: readonly Target[],
    typeOf: (target: Target) => protobuf.Type,
    send: (target: Target, bytes: Buffer) => Promise<Failure>,
  ): Promise<void> {
    const requests = targets.map((target) => anyMessage(typeOf(target)))
    const property = fc.property(fc.tuple(...requests), fc.nat(7), async (messages, corrupted) => {
      const sent = targets.map((target, at) => {
        const bytes = encode(typeOf(target), messages[at]!)
        return send(target, at % 8 === corrupted ? withInvalidUtf8(bytes) : bytes)
      })
      await Promise.all(sent)
    })
    await fc.assert(property, { seed: SEED, numRuns: RUNS, endOnFailure: true })
  }

  it('get a response or a typed error whatever they contain', async () => {
    const requestType = (method: protobuf.Method) => method.resolvedRequestType!
    await Promise.all([
      sendAny(KV, requestType, call),
      sendAny(
        SESSION_BODIES,
        (field) => field.resolvedType as protobuf.Type,
        ({ name }, bytes) => onSession(name, bytes, 0),
      ),
    ])
    await sendAny(ADMIN, requestType, call)
    assert.equal(await unary('Status', {}), undefined)
  })
}

/** A length-delimited protobuf field. */
function embedded(field: number, message: Buffer): Buffer {
  return Buffer.from(
    new protobuf.Writer()
      .uint32((field << 3) | 2)
      .bytes(message)
      .finish(),
  )
}
