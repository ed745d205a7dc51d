import assert from 'node:assert/strict'
import { isOutcomeUnknown } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('a list above the 32 MiB that a read of several keys may load', () => {
  it('is read from disk, for a range and for the elements that a pop took', async () => {
    const cluster = await RigCluster.started({ nodes: 1, seed: 62, settings: { initialShards: 1 } })
    const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
    const settings = [{ name: 'valueBytes', value: 64 << 20 }]
    await run(changeSettings(cluster.node(1).node, new wire.ChangeSettingsRequest({ settings })))
    await cluster.time.pass(1_500)
    const sdk = new RigSdk(cluster)
    const kv = await sdk.connect('ada')
    await run(kv.put('inbox', ['first', 'second']))
    for (let part = 0; part < 3; part++)
      await run(kv.listAppend('inbox', [Buffer.alloc(11_500_000, part)], { omitValue: true }))

    const caller = new AbortController()
    const popping = sdk.errorOf(kv.listPop('inbox', { signal: caller.signal }))
    caller.abort()
    const doubt = await popping
    assert(isOutcomeUnknown(doubt))
    await cluster.time.pass(1_000)
    await run(cluster.node(1).node.environment.engine.flush())
    cluster.crash(1)
    await cluster.start(1)

    assert.deepEqual(await run(kv.listRange('inbox', { end: 1 })), ['second'])
    const resolution = await run(kv.resolve(doubt.details))
    assert.deepEqual(resolution.outcome === 'committed' && resolution.elements, ['first'])
    cluster.assertHealthy()
  })
})
