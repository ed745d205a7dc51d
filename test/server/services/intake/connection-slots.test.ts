/** A TLS server whose only client slot is taken. */
import assert from 'node:assert/strict'
import { Metadata, status, type Client, type sendUnaryData } from '@grpc/grpc-js'
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { AdminClient } from '../../../../src/client/api/admin/admin-client.ts'
import { dial, SERVER_OPTIONS } from '../../../../src/net/grpc/channel.ts'
import { IsolatingServer } from '../../../../src/net/grpc/isolating-server.ts'
import { ADMIN_SERVICE, INTERNAL_SERVICE, KV_SERVICE } from '../../../../src/net/grpc/services.ts'
import { channelCredentials, TlsServerCredentials } from '../../../../src/net/grpc/tls.ts'
import { serveSession } from '../../../../src/server/services/grpc/session-server.ts'
import { readCredentials } from '../../../../src/security/credentials.ts'
import { CertificateSandbox, DAY_MS } from '../../../security/support.ts'
import { clusterIdInterceptor } from '../../../../src/net/grpc/cluster-id.ts'
import { GrpcStreams } from '../../../../src/server/services/grpc/grpc-streams.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { serviceOptions, testConnections, testIntake } from './support.ts'

const ignore = (): void => undefined
const asIs = (bytes: Buffer): Buffer => bytes

function statusOf(client: Client, { path }: { readonly path: string }): Promise<status> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, asIs, asIs, Buffer.alloc(0), new Metadata(), (error) =>
      resolve(error?.code ?? status.OK),
    )
  })
}

describe('connection slots with TLS', () => {
  const clients: Client[] = []
  let directory: CertificateSandbox
  const servers: IsolatingServer[] = []
  let served = 0
  let connections: ReturnType<typeof testConnections>
  const of = (name: string) => readCredentials(directory.files(name), Date.now())

  before(async () => {
    directory = new CertificateSandbox()
    await directory.store().createAuthority('test', DAY_MS)
    await directory.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    await directory.store().create({ user: 'ada' }, DAY_MS)
  })

  after(() => {
    for (const client of clients) client.close()
    for (const server of servers) server.forceShutdown()
    directory.remove()
  })

  /** Returns its port. */
  async function start(): Promise<number> {
    const intake = testIntake()
    const slots = { clientConnections: 1, peerConnections: 128, pendingConnections: 64 }
    connections = testConnections({ secure: true, slots })
    const interceptors = [clusterIdInterceptor('test')]
    const own = new IsolatingServer({ ...SERVER_OPTIONS, interceptors }, ignore)
    servers.push(own)
    served = 0
    const serve = (_call: unknown, callback: sendUnaryData<object>): void => {
      served++
      callback(null, {})
    }
    const Session = (call: ServerDuplexStream<Buffer, Buffer>): void => {
      const handler = { opened: () => served++, closed: ignore, request: ignore }
      serveSession(call, handler, serviceOptions(intake, { connections }))
    }
    own.addService(KV_SERVICE, { Get: serve, Session })
    own.addService(ADMIN_SERVICE, { Status: serve })
    own.addService(INTERNAL_SERVICE, { Meet: serve })
    const port = await new Promise<number>((resolve) => {
      const credentials = new TlsServerCredentials(of('node-127.0.0.1'))
      own.bindAsync('127.0.0.1:0', credentials, (_error, bound) => resolve(bound))
    })
    const background = new FakeTime()
    new GrpcStreams(own, { intake, connections, clusterId: 'test', timeoutMs: 60_000, background })
    return port
  }

  it('serves the admin client when clients have every slot, and rejects a session', async () => {
    const address = `127.0.0.1:${await start()}`
    const [first, second] = [1, 2].map(() =>
      dial(address, channelCredentials(of('client-ada')), 1 << 20),
    )
    clients.push(first!, second!)
    assert.equal(await statusOf(first!, KV_SERVICE.Get), status.OK)
    const admin = new AdminClient([address], {
      tls: directory.files('client-ada'),
      timeoutMs: 15_000,
    })
    await admin.call('Status').finally(() => admin.close())
    assert.equal(admin.clusterId, 'test')
    assert.equal(await statusOf(second!, KV_SERVICE.Session), status.RESOURCE_EXHAUSTED)
    assert.equal(served, 2)
  })

  it('grants a peer slot for a node certificate, but not for a user certificate', async () => {
    const port = await start()
    const statuses: status[] = []
    for (const name of ['client-ada', 'client-ada', 'node-127.0.0.1']) {
      const client = dial(`127.0.0.1:${port}`, channelCredentials(of(name)), 1 << 20)
      clients.push(client)
      assert.equal(await statusOf(client, INTERNAL_SERVICE.Meet), status.OK)
      statuses.push(await statusOf(client, KV_SERVICE.Get))
    }
    assert.deepEqual(statuses, [status.OK, status.RESOURCE_EXHAUSTED, status.OK])
    assert.equal(served, 5)
    assert.equal(connections.peerBytes, 128 * 1024, "only the peer's call counts in the memory")
  })
})
