import assert from 'node:assert/strict'
import { credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { OfflineSession } from '../../src/client/api/client.ts'
import { connect } from '../../src/client/api/connection/connect.ts'
import { ClusterPin } from '../../src/client/dispatch/cluster-pin.ts'
import { isOutcomeUnknown } from '../../src/client/wire/errors.ts'
import { dial } from '../../src/net/grpc/channel.ts'
import { expectCluster } from '../../src/net/grpc/cluster-id.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { encodeMessage, wire } from '../../src/net/wire/protobuf.ts'
import { until } from '../net/support.ts'
import { FakeTime } from './fake-time.ts'
import { useGrpcNodes, useLogin } from './grpc-node.ts'

const WRONG_CLUSTER = { code: 'WRONG_CLUSTER' }
const timeoutMs = 15_000

describe('client: cluster identity', () => {
  const { start, closing } = useGrpcNodes()
  const { secure, login } = useLogin()

  it('sends nothing to a node of another cluster that takes over an address', async () => {
    const own = await start('own')
    const kv = closing(await connect([own.address]))
    const admin = closing(new AdminClient([own.address], { timeoutMs }))
    await admin.call('DropKeyspace', { name: 'a' })
    assert.deepEqual([kv.clusterId, admin.clusterId], ['own', 'own'])
    own.kill()
    const stranger = await start('other', { port: own.port })
    await until(() => kv.dispatcher.openAddresses().length === 0)
    await assert.rejects(kv.put('k', 'v'), WRONG_CLUSTER)
    await assert.rejects(kv.watch().next(), WRONG_CLUSTER)
    await assert.rejects(admin.call('DropKeyspace', { name: 'a' }), WRONG_CLUSTER)
    assert.deepEqual(stranger.executed, [])
  })

  it('skips a seed of another cluster when clusterId is set', async () => {
    const [stranger, own] = [await start('other', secure), await start('own', secure)]
    const seeds = [stranger.address, own.address]
    const options = { ...login, clusterId: 'own', timeoutMs }
    const kv = closing(await connect(seeds, options))
    for (let i = 0; i < 4; i++) await kv.put('k', 'v')
    await closing(new AdminClient(seeds, options)).call('DropKeyspace', { name: 'a' })
    assert.deepEqual(stranger.executed, [])
    assert.equal(own.executed.at(-1), 'DropKeyspace')
  })

  it('fails to connect and to log in when no seed belongs to the expected cluster', async () => {
    const stranger = await start('other', secure)
    const mismatch = { ...WRONG_CLUSTER, message: /belongs to cluster other, not to own/ }
    await assert.rejects(
      connect([stranger.address], { tls: login.tls, clusterId: 'own' }),
      mismatch,
    )
    await assert.rejects(connect([stranger.address], { ...login, clusterId: 'own' }), mismatch)
    assert.deepEqual(stranger.executed, [])
  })

  it('rejects a malformed clusterId', async () => {
    for (const clusterId of ['', 'a b', 'é', 'x'.repeat(65), 7 as unknown as string]) {
      await assert.rejects(connect(['127.0.0.1:1'], { clusterId }), { code: 'INVALID_ARGUMENT' })
    }
  })

  it('executes no request pipelined behind the hello of a caller that expects another cluster', async () => {
    const stranger = await start('other')
    const client = closing(dial(stranger.address, credentials.createInsecure(), 1 << 20))
    const { path, requestSerialize, responseDeserialize } = KV_SERVICE.Session
    const metadata = expectCluster(new Metadata(), 'own')
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata)
    const frame = { hello: { client: new Uint8Array(16) }, requests: [{ id: 1, put: {} }] }
    call.end(encodeMessage(wire.ClientFrame, frame))
    call.resume()
    call.on('error', () => undefined)
    const ended = await new Promise<Partial<ServiceError>>((done) => call.on('status', done))
    assert.equal(ended.code, status.FAILED_PRECONDITION)
    assert.deepEqual(stranger.executed, [])
  })

  it('does not resolve an operation at another cluster', async () => {
    const [own, stranger] = [await start('own'), await start('other')]
    own.hangs.add('put')
    const kv = await connect([own.address])
    const put = kv.put('k', 'v').catch((error: unknown) => error)
    await kv.close()
    const error = await put
    assert(isOutcomeUnknown(error))
    const other = closing(await connect([stranger.address]))
    await assert.rejects(other.resolve(error.details), WRONG_CLUSTER)
    assert.deepEqual(stranger.executed, [])
  })

  it('does not commit a saved offline session to another cluster', async () => {
    const [own, stranger] = [await start('own'), await start('other')]
    const session = new OfflineSession({ actor: 'tablet' })
    await session.fetch(closing(await connect([own.address])), ['k'])
    session.put('k', 'v')
    const saved = OfflineSession.import(session.export())
    const other = closing(await connect([stranger.address], { actor: 'tablet' }))
    await assert.rejects(saved.commit(other), WRONG_CLUSTER)
    await assert.rejects(saved.takeTheirs(other, ['k']), WRONG_CLUSTER)
    assert.deepEqual(stranger.executed, [])
    assert.equal(saved.export(), session.export())
    saved.rebind(other)
    await saved.takeTheirs(other, ['k'])
    await assert.rejects(saved.fetch(closing(await connect([own.address])), ['k']), /rebind/)
  })
})

describe('client: the vote on the cluster id at first contact', () => {
  let time: FakeTime
  let pin: ClusterPin

  beforeEach(() => {
    time = new FakeTime()
    pin = new ClusterPin(undefined, time)
    pin.beginVote(3)
  })

  const admit = (address: string, id: string | undefined): Promise<string> =>
    pin.admit(address, id).then(
      () => 'admitted',
      (error: unknown) => (error as { code: string }).code,
    )

  it('follows the majority although a node of another cluster responds first', async () => {
    const results = await Promise.all([admit('c', 'other'), admit('a', 'own'), admit('b', 'own')])
    assert.deepEqual(results, ['WRONG_CLUSTER', 'admitted', 'admitted'])
    assert.equal(time.planned, 0)
  })

  it('admits no node after a tie', async () => {
    pin.unreachable('c')
    const results = await Promise.all([admit('a', 'own'), admit('b', 'other')])
    assert.deepEqual([...results, await admit('a', 'own')], Array(3).fill('WRONG_CLUSTER'))
    assert.match(pin.tie!.message, /a: own; b: other/)
  })

  it('does not wait indefinitely for seeds that hang', async () => {
    const result = admit('a', 'own')
    await time.pass(500)
    assert.deepEqual([await result, pin.id], ['admitted', 'own'])
  })

  it('admits a node that reports no id', async () => {
    const results = await Promise.all([admit('a', undefined), admit('b', 'own'), admit('c', 'own')])
    assert.deepEqual(results, Array(3).fill('admitted'))
  })
})
