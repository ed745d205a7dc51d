import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { RingKvError } from '../../src/base/errors.ts'
import { AdminClient } from '../../src/client/api/admin/admin-client.ts'
import { connect } from '../../src/client/api/connection/connect.ts'
import { until } from '../net/support.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { FakeCluster, outcomeOf, type Behavior } from './fake-cluster.ts'
import { useGrpcNodes, useLogin } from './grpc-node.ts'

const WRITTEN = { written: { outcome: 1, timestamp: 77 } }
const ONE_SHOT = { then: [{ op: 'put', key: 'k', value: 'v' }] } as const

/** Tracks a call's state: `open`, `done`, or the code or message of its error. */
function track(call: Promise<unknown>): { state: string } {
  const tracked = { state: 'open' }
  call.then(
    () => (tracked.state = 'done'),
    (error: unknown) =>
      (tracked.state = error instanceof RingKvError ? error.code : (error as Error).message),
  )
  return tracked
}

describe('client: close', () => {
  const behaviours: Record<string, [Behavior, string[]]> = {
    'wait for a response': [
      () => undefined,
      ['SHUTTING_DOWN', 'SHUTTING_DOWN', 'OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN'],
    ],
    'sleep before a retry': [
      ({ request, reject }) => reject(request.transact || request.commit ? 'RETRY' : 'NO_QUORUM'),
      Array<string>(5).fill('SHUTTING_DOWN'),
    ],
  }
  for (const [what, [behaviour, expected]] of Object.entries(behaviours)) {
    it(`ends calls that ${what} without any time passing, and leaves no timer`, async () => {
      const cluster = new FakeCluster(['a:1'])
      cluster.behaviour = behaviour
      const kv = await cluster.client()
      const calls = [
        kv.watch().next(),
        kv.scan().next(),
        kv.put('k', 'v'),
        kv.transactOnce(ONE_SHOT),
        kv.transact((transaction) => transaction.put('k', 'v')),
      ].map(track)
      await cluster.time.pass(100)
      await kv.close()
      await cluster.time.settle()
      assert.deepEqual(
        calls.map(({ state }) => state),
        expected,
      )
      assert.equal(cluster.time.planned, 0)
    })
  }
})

describe('client: close over gRPC', () => {
  const { start, closing } = useGrpcNodes()
  const { secure, login } = useLogin()

  it('ends an admin call in flight and closes its socket', async () => {
    const node = await start('own')
    node.hangs.add('DropKeyspace')
    const admin = new AdminClient([node.address], { timeoutMs: 60_000 })
    const drop = admin.call('DropKeyspace', { name: 'a' })
    await until(() => node.executed.length > 0)
    admin.close()
    await assert.rejects(drop, { code: 'OUTCOME_UNKNOWN' })
    await until(() => node.sockets.size === 0)
  })

  it('does not send an admin call that was started just before the close', async () => {
    const node = await start('own')
    const admin = new AdminClient([node.address], { timeoutMs: 60_000 })
    const drop = admin.call('DropKeyspace', { name: 'a' })
    admin.close()
    await assert.rejects(drop, { code: 'SHUTTING_DOWN' })
    assert.deepEqual(node.executed, [])
  })

  it('ends the login of connect when its signal is aborted', async () => {
    const node = await start('own', secure)
    node.hangs.add('Login')
    const controller = new AbortController()
    const options = { ...login, timeoutMs: 60_000, signal: controller.signal }
    const connecting = connect([node.address], options)
    await until(() => node.executed.length > 0)
    controller.abort(new Error('stop'))
    await assert.rejects(connecting, /stop/)
    await until(() => node.sockets.size === 0)
  })

  it('closes the socket to a seed that never completes the handshake', async () => {
    const sockets: Socket[] = []
    const mute = closing(
      createServer((socket) => sockets.push(socket.on('error', () => 0).resume())),
    )
    await new Promise<void>((done) => mute.listen(0, '127.0.0.1', done))
    const seeds = [
      `127.0.0.1:${(mute.address() as AddressInfo).port}`,
      (await start('own')).address,
    ]
    const kv = await connect(seeds, { clusterId: 'own' })
    await until(() => sockets.length > 0)
    await kv.close()
    await until(() => sockets.every(({ destroyed }) => destroyed))
  })
})

describe('client: abort', () => {
  it('adds one listener to a signal that many calls share, and removes it afterwards', async () => {
    const cluster = new FakeCluster(['a:1'])
    const kv = await cluster.client()
    const { signal } = new AbortController()
    const entries = Array.from({ length: 50 }, (_, i) => ({ key: `k${i}`, value: 'v' }))
    const calls = Promise.all([kv.batchPut(entries, { signal }), kv.put('k', 'v', { signal })])
    await cluster.time.settle()
    assert.equal(getEventListeners(signal, 'abort').length, 1)
    for (const { reply } of cluster.arrivals) reply(WRITTEN)
    await calls
    assert.equal(getEventListeners(signal, 'abort').length, 0)
    await kv.close()
  })

  it('reports a transaction in doubt as unknown when aborted between two resolves', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reject }) =>
      reject(request.transact ? 'OUTCOME_UNKNOWN' : 'RETRY')
    const kv = await cluster.client()
    const controller = new AbortController()
    const call = track(kv.transactOnce(ONE_SHOT, { signal: controller.signal }))
    await cluster.time.pass(50)
    controller.abort(new Error('stop'))
    await cluster.time.settle()
    assert.equal(call.state, 'OUTCOME_UNKNOWN')
    await kv.close()
  })

  it('does not report a committed transaction as aborted', async () => {
    const cluster = new FakeCluster(['a:1'])
    const controller = new AbortController()
    cluster.behaviour = ({ request, reject, reply }) => {
      if (request.transact) reject('OUTCOME_UNKNOWN')
      else {
        reply({
          resolve: { outcome: wire.ResolveResponse.Outcome.OUTCOME_COMMITTED, timestamp: 77 },
        })
        controller.abort(new Error('stop'))
      }
    }
    const kv = await cluster.client()
    const conditional = { ...ONE_SHOT, compare: [{ key: 'k', exists: true }] }
    const call = track(kv.transactOnce(conditional, { signal: controller.signal }))
    await cluster.time.settle()
    assert.equal(call.state, 'OUTCOME_UNKNOWN')
    await kv.close()
  })

  it('returns the result of each put of a partly written batch', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ reply, reject }) =>
      cluster.arrivals.length === 1 ? reply(WRITTEN) : reject('OVERLOADED')
    const kv = await cluster.client()
    const controller = new AbortController()
    const entries = ['a', 'b'].map((key) => ({ key, value: 'v' }))
    const batch = kv.batchPut(entries, { signal: controller.signal, settled: true })
    await cluster.time.settle()
    controller.abort(new Error('stop'))
    const results = (await batch).map((one) => (one instanceof RingKvError ? one.code : 'written'))
    assert.deepEqual(results, ['written', 'DEADLINE'])
    await kv.close()
  })
})

describe('client: 10,000 idle watches', () => {
  it('are all sent, do not hold back a put, and end with their shared signal', async () => {
    const cluster = new FakeCluster(['a:1'])
    cluster.behaviour = ({ request, reply }) => {
      if (request.put) reply(WRITTEN)
    }
    // A probe behind the node's writes would be slow, and close the request window.
    cluster.delayProbe = (respond, { behindCommits }) => {
      if (behindCommits !== true) respond()
    }
    const kv = await cluster.client()
    const controller = new AbortController()
    const options = { from: 1, signal: controller.signal }
    const watches = Array.from({ length: 10_000 }, () => track(kv.watch(options).next()))
    await cluster.time.settle()
    assert.equal(cluster.arrivals.length, 10_000)
    assert.equal((await outcomeOf(cluster.time, kv.put('k', 'v'))).error, undefined)
    assert.equal(getEventListeners(controller.signal, 'abort').length, 1)
    controller.abort(new Error('stop'))
    await cluster.time.settle()
    assert(watches.every(({ state }) => state === 'stop'))
    await kv.close()
  })
})
