import assert from 'node:assert/strict'
import {
  Client,
  connectivityState,
  Metadata,
  Server,
  status,
  type ChannelCredentials,
  type ServiceError,
} from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/grpc-js'
import { systemClock, systemScheduler } from '../../../src/base/clock.ts'
import { nodeId, timestamp } from '../../../src/base/ids.ts'
import { dial, SERVER_OPTIONS } from '../../../src/net/grpc/channel.ts'
import { INTERNAL_SERVICE, RAFT_SERVICE } from '../../../src/net/grpc/services.ts'
import { REVOKED, Revocations } from '../../../src/net/grpc/revocations.ts'
import {
  channelCredentials,
  peerCredentials,
  TlsServerCredentials,
} from '../../../src/net/grpc/tls.ts'
import { GrpcTransport } from '../../../src/net/peer/grpc-transport.ts'
import { PeerAddresses } from '../../../src/net/peer/peer-addresses.ts'
import { PeerRpcClient } from '../../../src/net/peer/peer-rpc-client.ts'
import type { NodeHandlers } from '../../../src/net/peer/transport.ts'
import { readCredentials, type Credentials } from '../../../src/security/credentials.ts'
import { CertificateSandbox, DAY_MS } from '../../security/support.ts'

const METHODS = { ...RAFT_SERVICE, ...INTERNAL_SERVICE }

describe('the node-to-node API of a secure cluster', () => {
  const directory = new CertificateSandbox()
  const revocations = new Revocations(systemScheduler)
  const server = new Server(SERVER_OPTIONS)
  const asked: string[] = []
  let address = ''

  const materialOf = (name: string) => readCredentials(directory.files(name), Date.now())

  before(async () => {
    await directory.store().createAuthority('test', DAY_MS)
    await directory.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    await directory.store().create({ user: 'ada' }, DAY_MS)
    const handlers = new Proxy({} as NodeHandlers, {
      get: (_, name) => () => {
        asked.push(String(name))
        return Promise.reject(new Error('not in this test'))
      },
    })
    const transport = new GrpcTransport(
      {
        clusterId: 'a',
        node: nodeId(1),
        bootId: 'boot',
        address: '',
        secure: true,
        clock: systemClock,
        scheduler: systemScheduler,
        clockReading: () => 1,
        revocations,
        credentials: channelCredentials(materialOf('node-127.0.0.1')),
        log: () => undefined,
      },
      handlers,
    )
    transport.register(server)
    const own = new TlsServerCredentials(materialOf('node-127.0.0.1'))
    address = await new Promise<string>((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', own, (error, port) => {
        if (error === null) resolve(`127.0.0.1:${port}`)
        else reject(error)
      })
    })
  })

  after(() => {
    server.forceShutdown()
    directory.remove()
  })

  /** Sends one empty message, and returns how the call ends. */
  function endOf(
    client: Client,
    method: MethodDefinition<unknown, unknown>,
  ): Promise<Pick<ServiceError, 'code' | 'details'>> {
    const deadline = systemClock.wallMicros() / 1000 + 5_000
    return new Promise((resolve) => {
      const call = client.makeBidiStreamRequest(
        method.path,
        () => Buffer.alloc(0),
        (bytes) => bytes,
        new Metadata(),
        { deadline },
      )
      call.on('error', (error: ServiceError) => resolve(error))
      call.on('data', () => undefined)
      call.on('end', () => resolve({ code: status.OK, details: '' }))
      call.end({})
    })
  }

  for (const [name, method] of Object.entries(METHODS)) {
    it(`is closed to users: ${name}`, async () => {
      const client = dial(address, channelCredentials(materialOf('client-ada')), 1 << 20)
      const { code } = await endOf(client, method as MethodDefinition<unknown, unknown>)
      client.close()
      assert.equal(code, status.PERMISSION_DENIED)
      assert.deepEqual(asked, [])
    })
  }

  it('is open to nodes', async () => {
    const client = dial(address, channelCredentials(materialOf('node-127.0.0.1')), 1 << 20)
    const end = await endOf(client, RAFT_SERVICE.Listen as MethodDefinition<unknown, unknown>)
    client.close()
    // The call proceeds to the cluster id check.
    assert.equal(end.code, status.FAILED_PRECONDITION)
    assert.match(end.details, /belongs to cluster a/)
  })

  const revoke = ({ serial }: Credentials) => revocations.add([{ serial, until: timestamp(1) }])

  it('closes open connections when their certificate is revoked', async () => {
    // The server presents the same certificate.
    const material = materialOf('node-127.0.0.1')
    const client = dial(address, peerCredentials(material, revocations), 1 << 20)
    const { Listen } = RAFT_SERVICE
    await endOf(client, Listen as MethodDefinition<unknown, unknown>)
    assert.equal(client.getChannel().getConnectivityState(false), connectivityState.READY)
    revoke(material)
    const deadline = Date.now() + 5_000
    await new Promise<void>((resolve, reject) => {
      client.getChannel().watchConnectivityState(connectivityState.READY, deadline, (error) => {
        if (error === undefined) resolve()
        else reject(error)
      })
    })
    client.close()
  })

  it('is closed to a node whose certificate is revoked, and no node calls it', async () => {
    const material = materialOf('node-127.0.0.1')
    revoke(material)
    const askWith = async (credentials: ChannelCredentials) => {
      const client = dial(address, credentials, 1 << 20)
      try {
        return await endOf(client, RAFT_SERVICE.Listen as MethodDefinition<unknown, unknown>)
      } finally {
        client.close()
      }
    }
    const rejected = await askWith(channelCredentials(material))
    assert.equal(rejected.details, REVOKED)
    const unasked = await askWith(peerCredentials(material, revocations))
    assert.equal(unasked.code, status.UNAVAILABLE)
    assert.match(unasked.details, /revoked/)
  })

  it('accepts a node again once it has a new certificate', async () => {
    await directory.store().create({ hosts: ['localhost', '127.0.0.1'] }, DAY_MS)
    const revoked = materialOf('node-127.0.0.1')
    revoke(revoked)
    let credentials = channelCredentials(revoked)
    const client = new PeerRpcClient(
      nodeId(1),
      new PeerAddresses(address),
      {
        clusterId: 'b',
        node: nodeId(2),
        clock: systemClock,
        get credentials() {
          return credentials
        },
      },
      () => undefined,
    )
    await assert.rejects(client.call('reports', undefined), { message: REVOKED })
    credentials = channelCredentials(materialOf('node-localhost'))
    await assert.rejects(client.call('reports', undefined), /belongs to cluster a, not to b/)
    client.close()
  })
})
