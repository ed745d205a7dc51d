/** What a secure node does with a gRPC request before it decodes it. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import {
  Client,
  compressionAlgorithms,
  credentials,
  status,
  type ServiceError,
} from '@grpc/grpc-js'
import { REQUESTS } from '../../src/gen/schema.js'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { field, times, withManyElements } from '../net/wire/repeated-fields.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { Cluster } from './harness/real-cluster.ts'

const UNDECODABLE = Buffer.from('0aff', 'hex')
const FOR_NODES = /\.(Raft|Internal)\//
const FOR_ANYONE = /\/(Login|TakeInvitation)$/
const NODE = 'node-127.0.0.1'
const ADMIN = 'client-admin'
const asIs = (bytes: Buffer): Buffer => bytes

describe('a secure node that receives a gRPC request', () => {
  const certificates = new CertificateSandbox()
  const clients: Client[] = []
  let cluster: Cluster

  before(async () => {
    await certificates.store().createAuthority('test', 3650 * DAY_MS)
    for (const subject of [
      { hosts: ['127.0.0.1', 'localhost'] },
      { user: 'admin' },
      { user: 'nobody' },
    ])
      await certificates.store().create(subject, 365 * DAY_MS)
    const tls = { node: certificates.files(NODE), client: certificates.files(ADMIN) }
    cluster = await Cluster.start({ nodes: 1, shards: 1, tls })
  })

  after(async () => {
    for (const client of clients) client.close()
    await cluster.destroy()
    certificates.remove()
  })

  /** @param name of a certificate; undefined = none */
  function connect(name?: string, compression = compressionAlgorithms.identity): Client {
    const { ca, key, certificate } = certificates.files(name ?? ADMIN)
    const own = name === undefined ? [] : [readFileSync(key), readFileSync(certificate)]
    const tls = credentials.createSsl(readFileSync(ca), own[0], own[1])
    const client = new Client(cluster.endpoints[0]!, tls, {
      'grpc.enable_http_proxy': 0,
      'grpc.ssl_target_name_override': 'localhost',
      'grpc.default_compression_algorithm': compression,
    })
    clients.push(client)
    return client
  }

  function errorOf(client: Client, path: string, request: Buffer): Promise<ServiceError | null> {
    return new Promise((resolve) => client.makeUnaryRequest(path, asIs, asIs, request, resolve))
  }

  async function sessionErrorOf(client: Client, body: Buffer): Promise<wire.Error.$Properties> {
    const session = client.makeBidiStreamRequest('/ringkv.v1.Kv/Session', asIs, asIs)
    const hello = encodeMessage(wire.ClientFrame, { hello: { client: Buffer.alloc(16, 1) } })
    const request = Buffer.concat([encodeMessage(wire.Request, { id: 7 }), body])
    const responses: wire.Response.$Properties[] = []
    session.on('data', (frame: Buffer) =>
      responses.push(...wire.ServerFrame.decode(frame).responses),
    )
    session.end(Buffer.concat([hello, field(2, request)]))
    await once(session, 'end')
    return responses.find(({ id }) => id === 7)!.error!
  }

  it('refuses a caller that is no user without decoding, for every method', async () => {
    for (const client of [connect(), connect('client-nobody')]) {
      for (const path of Object.keys(REQUESTS).filter((each) => !FOR_ANYONE.test(each))) {
        const expected = FOR_NODES.test(path) ? status.PERMISSION_DENIED : status.UNAUTHENTICATED
        assert.equal((await errorOf(client, path, UNDECODABLE))?.code, expected, path)
      }
      assert.equal((await sessionErrorOf(client, UNDECODABLE)).name, 'UNAUTHENTICATED')
    }
  })

  it('refuses too many elements from users and nodes, for every method', async () => {
    const [admin, node] = [connect(ADMIN), connect(NODE)]
    for (const [path, type] of Object.entries(REQUESTS)) {
      const [first] = withManyElements(type, 600_000)
      if (first === undefined) continue
      const error = await errorOf(FOR_NODES.test(path) ? node : admin, path, first[1])
      assert.match(error!.details, /(too many|more) elements/, path)
    }
    const [first] = withManyElements('Request', 600_000)
    assert.match((await sessionErrorOf(admin, first![1])).message!, /(too many|more) elements/)
  })

  it('accepts only small requests for the methods that need no credentials', async () => {
    const request = times(100_000, field(1, Buffer.alloc(0)))
    const client = connect()
    for (const path of Object.keys(REQUESTS).filter((each) => FOR_ANYONE.test(each)))
      assert.match((await errorOf(client, path, request))!.details, /more than the limit/)
    assert.equal(
      (await errorOf(client, '/grpc.health.v1.Health/Check', request))?.code,
      status.INTERNAL,
    )
  })

  it('decompresses a large request only for a user', async () => {
    const request = field(999, Buffer.alloc(3 << 20))
    const send = (name?: string) =>
      errorOf(connect(name, compressionAlgorithms.gzip), '/ringkv.v1.Admin/WhoAmI', request)
    assert.equal((await send())?.code, status.RESOURCE_EXHAUSTED)
    assert.equal(await send(ADMIN), null)
  })
})
