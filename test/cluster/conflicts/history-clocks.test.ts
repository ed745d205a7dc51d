/** The vector clocks that the SDK shows, on a simulated cluster. */
import assert from 'node:assert/strict'
import { clockOf, compareClocks } from '../../../src/client/index.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('the clocks of a history', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, seed: 7 })
    sdk = new RigSdk(cluster)
  })
  afterEach(() => cluster.assertHealthy())

  /** Each actor edits the same version offline, and then all commit. */
  async function fork(key: string, actors: readonly string[]): Promise<void> {
    const commits = []
    for (const actor of actors) {
      const kv = await sdk.connect(actor)
      const session = kv.offlineSession({ wallMicros: () => cluster.time.nowMs * 1000 })
      await run(session.fetch(kv, [key]))
      session.listAppend(key, [actor])
      commits.push(() => session.commit(kv))
    }
    for (const commit of commits) await run(commit())
  }

  it('are those of the contexts and conflicts, for any actor name and for a deletion', async () => {
    const kv = await sdk.connect('online')
    const { context } = await run(kv.put('cart', ['tea']))
    await fork('cart', ['__proto__', 'bob'])
    await run(kv.delete('cart'))
    const clocks = (await run(kv.history('cart'))).versions.map(({ clock }) => clock!)
    const { base, theirs, mine, merged } = (await run(kv.conflicts('cart'))).conflicts[0]!
    assert.deepEqual(clocks.slice(1), [merged!, theirs!, base!].map(clockOf))
    assert.deepEqual(clocks[3], clockOf(context!))
    assert.deepEqual(Object.keys(clocks[0]!.counters).slice(1), ['__proto__', 'bob'])
    for (const at of [1, 2, 3]) assert.equal(compareClocks(clocks[at]!, clocks[at - 1]!), 'before')
    assert.equal(compareClocks(clockOf(theirs!), clockOf(mine)), 'concurrent')
  })

  it('include that of a value that has expired', async () => {
    const kv = await sdk.connect('online')
    const { context } = await run(kv.put('brief', 'a', { ttlMs: 1 }))
    while ((await run(kv.get('brief'))) !== undefined);
    const [version] = (await run(kv.history('brief'))).versions
    assert.deepEqual([version!.value, version!.clock], [undefined, clockOf(context!)])
  })

  it('count toward the size of a response', async () => {
    const kv = await sdk.connect('online')
    await run(kv.put('wide', ['tea']))
    await fork(
      'wide',
      Array.from({ length: 8 }, (_, at) => String(at).padEnd(64, '-')),
    )
    // The values of two versions are just below the bound of a response.
    for (let at = 0; at < 3; at++) await run(kv.put('wide', Buffer.alloc(2 ** 20 - 256)))
    const key = Buffer.from('wide')
    const { history } = await cluster.client(1).ask({ history: { key } })
    assert.deepEqual([history!.rows!.length, history!.complete], [2, false])
    assert.equal((await run(kv.history('wide'))).versions.length, 12)
  })

  it('say how far they were pruned', async () => {
    const kv = await sdk.connect('online')
    await run(kv.put('crowded', ['tea']))
    await fork(
      'crowded',
      Array.from({ length: 65 }, (_, at) => `device-${at}`),
    )
    const [newest, previous] = (await run(kv.history('crowded'))).versions
    assert.deepEqual(newest!.clock, clockOf((await run(kv.get('crowded')))!.context))
    assert.ok(newest!.clock.dropped > 0)
    assert.equal(compareClocks(previous!.clock!, newest!.clock), 'unknown')
  })
})
