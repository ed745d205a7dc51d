/** A client has its time from the fastest accepted clock, and then talks to the slowest. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { WRITE_TIMEOUT_MS_MAX } from '../../../src/base/operation-ids.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('a client that is ahead of a node by twice the clock bound', () => {
  let cluster: RigCluster
  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)

  async function connect(clockMaxAheadMs: number) {
    cluster = await RigCluster.started({ nodes: 1 })
    const { node, time } = cluster.node(1)
    const kv = await new RigSdk(cluster).connect('ada')
    const changes = { clockMaxAheadMs }
    await run(node.membership.placement.propose({ kind: 'set-settings', changes }))
    await cluster.time.pass(1_000)
    kv.dispatcher.clusterClock.merge(time.wallMicros() + 2 * clockMaxAheadMs * 1000)
    return kv
  }

  afterEach(() => cluster.assertHealthy())

  it('commits an offline edit of its own time', async () => {
    const kv = await connect(500)
    const session = kv.offlineSession({ wallMicros: () => kv.dispatcher.clusterClock.now() })
    await run(session.fetch(kv, ['n']))
    session.put('n', 1n)
    assert.equal((await run(session.commit(kv)))[0]!.outcome, 'APPLIED')
  })

  it('writes with the longest timeout', async () => {
    const kv = await connect(500)
    await run(kv.put('k', 'v', { timeoutMs: WRITE_TIMEOUT_MS_MAX }))
    assert.equal(await run(kv.getString('k')), 'v')
  })

  it('starts a watch at its own time', async () => {
    const kv = await connect(35_000)
    const first = kv.watch({ key: 'k', from: kv.dispatcher.clusterClock.now() }).next()
    await cluster.waitFor(Promise.race([first, kv.core.pause(71_000, undefined)]), 80_000)
    await run(kv.put('k', 'v'))
    assert.equal((await run(first)).done, false)
  })

  it('misses no change if the first request of a watch fails', async () => {
    const kv = await connect(5_000)
    const invoke = kv.core.invoke.bind(kv.core)
    kv.core.invoke = () => {
      kv.core.invoke = invoke
      return Promise.reject(new RingKvError('NO_QUORUM', 'the node is cut off'))
    }
    const first = kv.watch({ key: 'k' }).next()
    await cluster.time.pass(500)
    const { timestamp } = await run(kv.put('k', 'v'))
    assert.equal((await run(first)).value?.timestamp, timestamp)
  })
})
