/** Peers are authenticated by the TLS socket, whatever grpc-js reports about them. */
import assert from 'node:assert/strict'
import type { PeerCertificate, TLSSocket } from 'node:tls'
import { Server, status, type handleUnaryCall, type ServiceError } from '@grpc/grpc-js'
import { BaseServerInterceptingCall } from '@grpc/grpc-js/build/src/server-interceptors.js'
import sinon from 'sinon'
import { systemClock, systemScheduler } from '../../../src/base/clock.ts'
import { credentialsOf } from '../../../src/net/grpc/caller.ts'
import { dial } from '../../../src/net/grpc/channel.ts'
import { streamOf } from '../../../src/net/grpc/grpc-internals.ts'
import { Revocations } from '../../../src/net/grpc/revocations.ts'
import { channelCredentials, TlsServerCredentials } from '../../../src/net/grpc/tls.ts'
import { addPeerService } from '../../../src/net/peer/peer-identity.ts'
import { createAuthority, issue, type Pair } from '../../../src/security/authority.ts'
import { DAY_MS } from '../../security/support.ts'

const same = (bytes: Buffer): Buffer => bytes
const methodOf = (name: string) => ({
  path: `/test/${name}`,
  requestStream: false,
  responseStream: false,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
})
const NODE = { hosts: ['127.0.0.1'] }

describe('a server on a grpc-js that reports unverified certificates', () => {
  const lifetime = { nowMs: Date.now(), forMs: DAY_MS }
  const revocations = new Revocations(systemScheduler)
  const server = new Server()
  let trusted: Pair
  let foreign: Pair
  let address: string

  before(async () => {
    sinon.stub(BaseServerInterceptingCall.prototype, 'getAuthContext').callsFake(function (
      this: BaseServerInterceptingCall,
    ) {
      const socket = streamOf({ call: this })!.session!.socket as TLSSocket
      return { transportSecurityType: 'ssl', sslPeerCertificate: socket.getPeerCertificate() }
    })
    trusted = await createAuthority('test', lifetime)
    foreign = await createAuthority('test', lifetime)
    const whoAmI: handleUnaryCall<Buffer, Buffer> = (call, done) => {
      done(null, Buffer.from(credentialsOf(call).certificate ?? 'anonymous'))
    }
    const service = { Join: methodOf('Join') }
    server.addService({ User: methodOf('User') }, { User: whoAmI })
    addPeerService(
      server,
      service,
      { Join: whoAmI },
      {
        clusterId: 'test',
        node: 1,
        secure: true,
        revocations,
        log: () => undefined,
        clock: systemClock,
      },
    )
    const own = { ca: trusted.certificate, ...(await issue(trusted, NODE, lifetime)) }
    address = await new Promise<string>((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', new TlsServerCredentials(own), (error, port) => {
        if (error === null) resolve(`127.0.0.1:${port}`)
        else reject(error)
      })
    })
  })

  after(() => {
    server.forceShutdown()
    sinon.restore()
  })

  /** The name that the server sees, or the status of the failed call. */
  async function call(method: string, own?: Pair, authority = trusted): Promise<string | status> {
    const ca = authority.certificate
    const client = dial(address, channelCredentials(own ? { ca, ...own } : { ca }), 1 << 20)
    const result = await new Promise<string | status>((resolve) => {
      const done = (error: ServiceError | null, name?: Buffer) =>
        resolve(error?.code ?? String(name))
      client.makeUnaryRequest(`/test/${method}`, same, same, Buffer.alloc(0), done)
    })
    client.close()
    return result
  }

  it('accepts a user only with a current certificate of a trusted CA', async () => {
    const admin = { user: 'admin' }
    const expired = { nowMs: lifetime.nowMs - 2 * DAY_MS, forMs: DAY_MS }
    assert.equal(await call('User', await issue(trusted, admin, lifetime)), 'admin')
    assert.equal(await call('User', await issue(foreign, admin, lifetime)), 'anonymous')
    assert.equal(await call('User', await issue(trusted, admin, expired)), 'anonymous')
    assert.equal(await call('User', await createAuthority('admin', lifetime)), 'anonymous')
    assert.equal(await call('User'), 'anonymous')
  })

  it('accepts a node only with a certificate of a trusted CA', async () => {
    assert.equal(await call('Join', await issue(trusted, NODE, lifetime)), 'node')
    assert.equal(await call('Join', await issue(foreign, NODE, lifetime)), status.PERMISSION_DENIED)
    assert.equal(await call('Join'), status.PERMISSION_DENIED)
  })

  it('is not trusted by a client of another CA', async () => {
    assert.equal(await call('User', undefined, foreign), status.UNAVAILABLE)
  })

  it('handles the empty certificate of a resumed anonymous TLS session', () => {
    assert.equal(revocations.has({} as PeerCertificate), false)
  })
})
