import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const KEYS = Array.from({ length: 72 }, (_, i) => `list-${i}`)
const LIST = Array.from({ length: 10 }, () => 'e'.repeat(100_000))

describe('more edits of large values than one entry applies', () => {
  it('load each value a few times at most, and let a put pass', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 1 } })
    const kv = await new RigSdk(cluster).connect('ada')
    for (const key of KEYS) await cluster.waitFor(kv.put(key, LIST))
    await cluster.waitFor(cluster.node(1).node.driver.pump.checkpoint())
    cluster.crash(1)
    await cluster.start(1)
    await cluster.ready()
    await cluster.waitFor(kv.put('small', 0n))
    const edits = KEYS.map((key) => kv.listAppend(key, ['new'], { omitValue: true }))
    const put = edits[0]!.then(() => kv.put('small', 1n))
    const [passed, ...edited] = await cluster.waitFor(Promise.all([put, ...edits]))
    assert.ok(passed.timestamp < edited.at(-1)!.timestamp)
    const { loadedBytes } = cluster.node(1).node.stats.meters.apply
    assert.ok(loadedBytes > 70e6 && loadedBytes < 3 * 72e6, `${loadedBytes} bytes were loaded`)
    cluster.assertHealthy()
  })
})
