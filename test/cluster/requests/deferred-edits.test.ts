import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { TRANSACTION_TIMING } from '../../../src/txn/round.ts'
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

describe('beside patches that apply defers', () => {
  const DOCUMENT = { body: 'b'.repeat(600_000) }
  const DOCUMENTS = Array.from({ length: 16 }, (_, i) => `{a}document-${i}`)
  let cluster: RigCluster
  let kv: Client
  let other: Client

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 4 } })
    const sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    other = await sdk.connect('bob')
    for (const key of DOCUMENTS) await cluster.waitFor(kv.put(key, DOCUMENT))
    cluster.node(1).diskLatencyMs = (operation) => (operation === 'write' ? 400 : 0.2)
  })

  afterEach(() => cluster.assertHealthy())

  /** Takes several seconds: an entry applies two of the patches. Resolves to the last timestamp. */
  async function patchAll(): Promise<number> {
    const patches = DOCUMENTS.map((key) => kv.mergePatch(key, { n: 1 }, { omitValue: true }))
    return Math.max(...(await Promise.all(patches)).map(({ timestamp }) => timestamp))
  }

  it('commands on small values take no longer than a plain put', async () => {
    await cluster.waitFor(other.put('{a}settings', { n: 0 }))
    const { context } = (await cluster.waitFor(other.get('{a}settings')))!
    const patched = patchAll()
    await cluster.time.pass(1_000)
    const [plain, ...small] = await cluster.waitFor(
      Promise.all([
        other.put('{a}plain', 'v'),
        other.put('{a}new', 'v', { ifAbsent: true }),
        other.put('{a}settings', { n: 1 }, { context }),
        other.mergePatch('{a}settings', { m: 1 }),
        other.listAppend('{a}list', ['v']),
        other.transactOnce({
          then: [
            { op: 'get', key: '{a}new' },
            { op: 'delete', key: '{a}old' },
          ],
        }),
      ]),
    )
    const entryMicros = 400_000
    for (const { timestamp } of small) assert(timestamp < plain.timestamp + entryMicros / 2)
    assert((await cluster.waitFor(patched)) > plain.timestamp + 2 * entryMicros)
  })

  it("a deferred prepare is not fenced by its coordinator's resolve", async () => {
    const elsewhere = ['b', 'c', 'd', 'e'].find(
      (key) => cluster.node(1).shardOf(key) !== cluster.node(1).shardOf(DOCUMENTS[0]!),
    )!
    const patched = patchAll()
    await cluster.time.pass(10)
    const startMs = cluster.time.nowMs
    let attempts = 0
    await cluster.waitFor(
      other.transact((tx) => {
        attempts++
        tx.mergePatch(DOCUMENTS[0]!, { n: 2 })
        tx.put(elsewhere, 'v')
      }),
    )
    assert.equal(attempts, 1)
    assert(cluster.time.nowMs - startMs > TRANSACTION_TIMING.voteTimeoutMs + 800)
    await cluster.waitFor(patched)
  })
})
