/** Cross-shard transactions on large values, with the pool for their intents scaled down. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const BODY = 'b'.repeat(30_000)
const CALLERS = 24

describe('the values of prepared transactions', () => {
  let cluster: RigCluster
  let clients: Client[]

  beforeEach(async () => {
    const settings = { initialShards: 3, logMax: 2 ** 26 }
    cluster = await RigCluster.started({ nodes: 3, settings, spreadLeaders: true })
    const sdk = new RigSdk(cluster)
    clients = [await sdk.connect('ada'), await sdk.connect('bob')]
  })

  afterEach(() => cluster.assertHealthy())

  const pools = () => cluster.all.map(({ node }) => node.pools.intents)

  it('stay within their pool, and every transaction commits', async () => {
    const groups = Array.from({ length: CALLERS }, (_, i) => [
      ...keysOfShards(cluster, `doc${i}`).values(),
    ])
    const puts = groups.flat().map((key) => clients[0]!.put(key, { body: BODY, n: 0 }))
    await cluster.waitFor(Promise.all(puts))
    for (const pool of pools()) pool.limitTo((4 * BODY.length) / pool.bytesMax)
    let [peak, committed] = [0, 0]
    const patch = { n: 1 }
    const all = groups.map(async (keys, i) => {
      const then = keys.map((key) => ({ op: 'mergePatch', key, patch, omitValue: true }) as const)
      await clients[i % 2]!.transactOnce({ then })
      committed++
    })
    await cluster.time.until(() => {
      peak = Math.max(peak, ...pools().map(({ usedBytes }) => usedBytes))
      return committed === CALLERS
    }, 'all commits')
    await Promise.all(all)
    // Each of three leaders admits up to the limit, and the largest and oldest transactions.
    assert(
      peak > 3 * BODY.length && peak < 3 * (4 + 2 * 3) * BODY.length,
      `${peak} bytes were held`,
    )
    await cluster.time.until(() => pools().every(({ usedBytes }) => usedBytes === 0), 'the end')
    const last = await cluster.waitFor(clients[0]!.get(groups.at(-1)![0]!))
    assert.deepEqual(last?.value, { body: BODY, n: 1 })
  })

  it('are returned as far as a response holds them, even if a vote does not', async () => {
    const [list, other] = [...keysOfShards(cluster).values()] as [string, string]
    const kv = clients[0]!
    await cluster.waitFor(kv.put(list, Array<string>(10).fill('e'.repeat(100_000))))
    const append = (count: number) => {
      const appends = Array.from({ length: count }, (_, i) => {
        return { op: 'append', key: list, elements: [i] } as const
      })
      return cluster.waitFor(kv.transactOnce({ then: [...appends, { op: 'delete', key: other }] }))
    }
    const { results } = await append(10)
    const lengths = results!.slice(0, 10).map((each) => (each as { value: unknown[] }).value.length)
    assert.deepEqual(lengths, [11, 12, 13, 14, 15, 16, 17, 18, 19, 20])
    assert.equal((await append(20)).results, undefined)
  })
})
