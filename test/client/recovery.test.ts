/** The client outlives its seed addresses, its token and its certificate. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { connect } from '../../src/client/api/connection/connect.ts'
import { TlsServerCredentials } from '../../src/net/grpc/tls.ts'
import { readCredentials } from '../../src/security/credentials.ts'
import { until } from '../net/support.ts'
import { CertificateSandbox, DAY_MS } from '../security/support.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { FakeCluster, outcomeOf } from './fake-cluster.ts'
import { useGrpcNodes, useLogin } from './grpc-node.ts'

const timeoutMs = 15_000

describe('client: the only seed dies', () => {
  function clusterOfTwo(): FakeCluster {
    const cluster = new FakeCluster(['a:1', 'b:1'])
    cluster.seeds = ['a:1']
    const nodes = [...cluster.nodes.keys()].map((address, id) => ({ id: id + 1, address }))
    cluster.routes = { full: true, nodes }
    return cluster
  }

  it('moves a watch to a node that it knows only from the routes', async () => {
    const cluster = clusterOfTwo()
    const kv = await cluster.client()
    const next = kv.watch({ progress: true }).next()
    await cluster.time.settle()
    cluster.behaviour = ({ reply }) => reply({ watch: { token: Uint8Array.of(1), resolved: 5 } })
    cluster.node('a:1').crash()
    await cluster.time.pass(200)
    assert.equal(cluster.arrivals.at(-1)!.address, 'b:1')
    assert.equal((await next).value?.type, 'progress')
    await kv.close()
  })

  it('keeps the addresses when the seed restarts without a map before it dies', async () => {
    const cluster = clusterOfTwo()
    cluster.behaviour = ({ reply }) =>
      reply({ written: { outcome: wire.WriteOutcome.WRITE_OUTCOME_APPLIED, timestamp: 77 } })
    const kv = await cluster.client()
    cluster.node('a:1').sessions[0]!.events.routes({ full: true })
    cluster.node('a:1').crash()
    assert.equal((await outcomeOf(cluster.time, kv.put('k', 'v'), 10_100)).error, undefined)
    await kv.close()
  })
})

describe('client: recovery over gRPC', () => {
  const { start, closing } = useGrpcNodes()
  const { secure, login } = useLogin()

  it('logs in again at a node that is not a seed, without failing a call or a watch', async () => {
    const other = await start('own', secure)
    const seed = await start('own', { ...secure, members: [other.address] })
    const kv = closing(await connect([seed.address], { ...login, timeoutMs }))
    other.token = 'second'
    other.accepts = ({ token }) => token === 'second'
    seed.kill()
    await Promise.all([kv.put('k', 'v'), kv.watch({ progress: true }).next()])
    assert.deepEqual(other.executed.sort(), ['Login', 'put', 'watch'])
  })

  it('reports UNAUTHENTICATED once the password is rejected', async () => {
    const node = await start('own', secure)
    const kv = closing(await connect([node.address], { ...login, timeoutMs }))
    node.token = undefined
    node.accepts = () => false
    await assert.rejects(kv.put('k', 'v'), { code: 'UNAUTHENTICATED' })
  })

  it('retries an admin call with a new token when the old one is invalid', async () => {
    const node = await start('own', secure)
    const admin = closing(new AdminClient([node.address], { ...login, timeoutMs }))
    await admin.call('Status')
    node.token = 'second'
    node.accepts = ({ token }) => token === 'second'
    await admin.call('DropKeyspace', { name: 'a' })
    assert.deepEqual(node.executed, ['Login', 'Login', 'DropKeyspace'])
  })

  it('sends admin calls to a discovered node when the seed is dead', async () => {
    const other = await start('own')
    const seed = await start('own', { members: [other.address] })
    const admin = closing(new AdminClient([seed.address], { timeoutMs, discover: true }))
    while (seed.nodeListings === 0) await admin.call('Status')
    // Its response follows that of the listing on the same connection.
    await admin.call('Status')
    seed.kill()
    await admin.call('DropKeyspace', { name: 'a' })
    assert.deepEqual(other.executed, ['DropKeyspace'])
  })

  it('reports an admin change as unknown when its node dies after receiving it', async () => {
    const node = await start('own')
    node.hangs.add('DropKeyspace')
    const drop = closing(new AdminClient([node.address], { timeoutMs })).call('DropKeyspace', {
      name: 'a',
    })
    await until(() => node.executed.length > 0)
    node.kill()
    await assert.rejects(drop, { code: 'OUTCOME_UNKNOWN' })
  })

  it('keeps that outcome unknown when the next node cannot execute the change', async () => {
    const [first, second] = [await start('own'), await start('own')]
    first.hangs.add('DropKeyspace')
    second.failure = new RingKvError('NO_QUORUM', 'placement has no leader')
    const admin = closing(new AdminClient([first.address, second.address], { timeoutMs }))
    const drop = admin.call('DropKeyspace', { name: 'a' })
    await until(() => first.executed.length > 0)
    first.kill()
    await assert.rejects(drop, { code: 'OUTCOME_UNKNOWN', message: /placement has no leader/ })
  })

  it('lists the nodes only for a user with the permission', async () => {
    const callers: [object, number][] = [
      [{ user: 'ada', roles: ['own'], rights: [{ name: 'admin', keyspace: 'a' }] }, 0],
      [{ user: 'ada', roles: ['own'], rights: [{ name: 'observe' }] }, 1],
      [{ user: 'ada', roles: ['root'] }, 1],
    ]
    for (const [caller, listings] of callers) {
      const node = await start('own')
      node.caller = caller
      const admin = closing(new AdminClient([node.address], { timeoutMs, discover: true }))
      while (node.identityChecks + node.nodeListings === 0)
        await admin.call('DropKeyspace', { name: 'a' })
      // Responses arrive in order, so a listing would be sent before the second of these.
      for (let round = 0; round < 3; round++) await admin.call('DropKeyspace', { name: 'a' })
      assert.equal(node.nodeListings, listings)
    }
  })

  async function startSecure() {
    const directory = new CertificateSandbox()
    closing({ close: () => directory.remove() })
    await directory.store().createAuthority('test', DAY_MS)
    await directory.store().create({ hosts: ['127.0.0.1'] }, DAY_MS)
    await directory.store().create({ user: 'ada' }, DAY_MS)
    const material = readCredentials(directory.files('node-127.0.0.1'), Date.now())
    const node = await start('own', { credentials: new TlsServerCredentials(material) })
    return { directory, node, tls: directory.files('client-ada') }
  }

  it('presents a certificate that is given as "cert", unless "certificate" is given too', async () => {
    const { node, tls: files } = await startSecure()
    const { ca, certificate: cert, key } = files
    const { serial } = readCredentials(files, Date.now())
    node.accepts = ({ certificateId }) => certificateId?.serial === serial
    for (const tls of [
      { ca, cert, key },
      { ...files, cert: 'missing.crt' },
    ]) {
      await closing(await connect([node.address], { tls, timeoutMs })).put('k', 'v')
      await closing(new AdminClient([node.address], { tls, timeoutMs })).call('Status')
    }
    const tls = { ca, cert: 'missing.crt', key }
    await assert.rejects(connect([node.address], { tls }), { code: 'NOT_FOUND' })
  })

  it('switches to a renewed certificate when the old one is rejected, and only then', async () => {
    const { directory, node, tls } = await startSecure()
    const kv = closing(await connect([node.address], { tls, timeoutMs }))
    const admin = closing(new AdminClient([node.address], { tls, timeoutMs }))
    await admin.call('Status')
    const expired = readCredentials(tls, Date.now()).serial
    node.accepts = ({ certificateId }) => certificateId?.serial !== expired
    await assert.rejects(kv.put('k', 'v'), { code: 'UNAUTHENTICATED' })
    await directory.store().renew(['client-ada.crt'], DAY_MS)
    const watched = kv.watch({ progress: true }).next()
    await Promise.all([kv.put('k', 'v'), watched, admin.call('DropKeyspace', { name: 'a' })])
    assert.deepEqual(node.executed.sort(), ['DropKeyspace', 'put', 'watch'])
  })
})
