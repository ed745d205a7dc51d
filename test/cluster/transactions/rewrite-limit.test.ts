/** The limit on rewritten bytes, and conditions on large values, on one shard and on several. */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

/** With the least `memory`, the limit of 32 MiB holds 33 lists of 1 MB. */
const KEYS = Array.from({ length: 34 }, (_, i) => `list-${i}`)
const LIST = Array.from({ length: 500 }, () => 'e'.repeat(1997))

describe('a transaction on 34 MB of stored values', () => {
  for (const initialShards of [1, 6]) {
    it(`may test them all and edit 33, with ${initialShards} shards`, async () => {
      const settings = { initialShards, memory: '256MiB' }
      const cluster = await RigCluster.started({ nodes: 1, settings })
      const sdk = new RigSdk(cluster)
      const kv = await sdk.connect('ada')
      for (const key of KEYS) await cluster.waitFor(kv.put(key, LIST))
      await cluster.waitFor(cluster.node(1).node.driver.pump.checkpoint())
      cluster.crash(1)
      await cluster.start(1)
      await cluster.ready()
      const exist = (keys: readonly string[]) =>
        kv.transactOnce({
          compare: keys.map((key) => ({ key, exists: true })),
          then: [{ op: 'put', key: 'album', value: 'whole' }],
        })
      assert.equal((await cluster.waitFor(exist(KEYS))).succeeded, true)
      assert.equal((await cluster.waitFor(exist([...KEYS, 'missing']))).succeeded, false)
      const append = (keys: readonly string[]) =>
        kv.transact((tx) => {
          for (const key of keys) tx.listAppend(key, ['new'])
        })
      const refusal = await sdk.errorOf(append(KEYS))
      assert.equal(refusal.code, 'TXN_TOO_LARGE')
      assert.match(refusal.message, /at most 33554432 bytes/)
      await cluster.waitFor(append(KEYS.slice(1)))
      const lengths = KEYS.slice(0, 2).map((key) => kv.listLength(key))
      assert.deepEqual(await cluster.waitFor(Promise.all(lengths)), [500, 501])
      cluster.assertHealthy()
    })

    it(`counts a patched document once, and each merging put, with ${initialShards} shards`, async () => {
      const settings = { initialShards, memory: '256MiB' }
      const cluster = await RigCluster.started({ nodes: 1, settings })
      const sdk = new RigSdk(cluster)
      const kv = await sdk.connect('ada')
      const contexts: Uint8Array[] = []
      for (const key of KEYS) {
        await cluster.waitFor(kv.put(key, {}))
        contexts.push((await cluster.waitFor(kv.get(key)))!.context)
        await cluster.waitFor(kv.put(key, { body: 'b'.repeat(1_000_000) }))
      }
      const patch = (documents: number) =>
        kv.transact((tx) => {
          for (let i = 0; i < 36; i++) tx.mergePatch(KEYS[i % documents]!, { last: i })
        })
      assert.equal((await sdk.errorOf(patch(34))).code, 'TXN_TOO_LARGE')
      await cluster.waitFor(patch(12))
      assert.equal((await cluster.waitFor(kv.getJson<{ last: number }>(KEYS[11]!)))?.last, 35)
      const merges = kv.transactOnce({
        then: KEYS.map((key, i) => ({ op: 'put', key, value: { i }, context: contexts[i]! })),
      })
      assert.equal((await sdk.errorOf(merges)).code, 'TXN_TOO_LARGE')
      cluster.assertHealthy()
    })
  }
})
