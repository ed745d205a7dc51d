/** Patches with `ifExists`, on three nodes. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const COUNT = [{ op: 'increment', path: '/n', value: 1 }] as const
const ifExists = true

describe('a patch with ifExists', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)
  const codeOf = async (call: Promise<unknown>) => (await sdk.errorOf(call)).code

  async function start(): Promise<void> {
    cluster = await RigCluster.started({ nodes: 3 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
  }
  afterEach(() => cluster.assertHealthy())

  /** Every way to send one. The transactions also write `other`. */
  const callsOn = (key: string, other: string): (() => Promise<unknown>)[] => [
    () => kv.patch(key, COUNT, { ifExists }),
    () => kv.mergePatch(key, { seen: true }, { ifExists, omitValue: true }),
    () =>
      kv.transactOnce({
        then: [
          { op: 'increment', key: other, by: 1 },
          { op: 'patch', key, patch: COUNT, ifExists },
        ],
      }),
    () =>
      kv.transact((tx) => {
        tx.increment(other)
        tx.mergePatch(key, { seen: true }, { ifExists })
      }),
    () =>
      kv.transact((tx) => {
        tx.patch(key, COUNT, { ifExists })
        return tx.get(key)
      }),
  ]

  it('changes a document, and nothing if it is missing, deleted or expired', async () => {
    await start()
    const [key, other] = [...keysOfShards(cluster).values()] as [string, string]
    const assertRejected = async (): Promise<void> => {
      for (const call of callsOn(key, other)) assert.equal(await codeOf(call()), 'NOT_FOUND')
      assert.deepEqual(await run(kv.getMany([key, other])), [undefined, undefined])
      // Only the followers decode the patches from the log.
      for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    }
    await assertRejected()
    await run(kv.put(key, {}))
    await run(kv.delete(key))
    await assertRejected()
    await run(kv.put(key, {}, { ttlMs: 100 }))
    await cluster.time.pass(2_000)
    await assertRejected()
    await run(kv.put(key, {}))
    for (const call of callsOn(key, other)) await run(call())
    assert.deepEqual(await run(kv.getJson(key)), { n: 3, seen: true })
    const afterOwnDelete = kv.transact((tx) => {
      tx.delete(key)
      tx.patch(key, COUNT, { ifExists })
    })
    assert.equal(await codeOf(afterOwnDelete), 'NOT_FOUND')
    assert.equal(await codeOf(kv.patch(key, COUNT, { ifExists: 1 as never })), 'INVALID_ARGUMENT')
  })

  it('keeps its first outcome when it is sent again after the key has changed', async () => {
    await start()
    const client = cluster.client(1)
    const key = Buffer.from('k')
    const request = () => ({
      patch: { header: client.header(), key, mergePatchIfExists: '{"a":1}' },
    })
    const rejected = request()
    assert.equal(await codeOf(client.ask(rejected)), 'NOT_FOUND')
    await run(kv.put('k', {}))
    assert.equal(await codeOf(client.ask(rejected)), 'NOT_FOUND')
    const accepted = request()
    const { written } = await run(client.ask(accepted))
    await run(kv.delete('k'))
    assert.equal((await run(client.ask(accepted))).written!.timestamp, written!.timestamp)
    assert.equal(await run(kv.get('k')), undefined)
  })
})
