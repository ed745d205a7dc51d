/**
 * Tests what clients see while a shard has no leader: requests wait for the election, then succeed.
 */
import assert from 'node:assert/strict'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { useCluster } from './harness/cluster.ts'
import { keysIn } from './harness/keys.ts'
import { RawClient } from './harness/raw-client.ts'

const REQUESTS_EACH = 20
const DEADLINE_MS = 15_000

describe('elections', () => {
  const cluster = useCluster()

  it('delay requests to every surviving node, which then succeed', async () => {
    const { current } = cluster
    const shard = (await current.shardIds())[1]!
    const keys = await keysIn(current, shard, 'election:', 2 * REQUESTS_EACH)
    const kv = await current.connect()
    await kv.put(keys[0]!, 'before')
    const leader = await current.leaderOf(shard)
    const survivors = current.nodes.filter((node) => node !== leader)
    const clients = survivors.map(({ listen }) => new RawClient(listen))
    try {
      await leader.kill()
      const responses = clients.flatMap((client, index) => {
        const own = keys.slice(index * REQUESTS_EACH, (index + 1) * REQUESTS_EACH)
        return own.flatMap((key) => [
          client.call(
            KV_SERVICE.Put,
            { key: Buffer.from(key), value: { string: 'through' } },
            DEADLINE_MS,
          ),
          client.call(KV_SERVICE.Get, { key: Buffer.from(key) }, DEADLINE_MS),
        ])
      })
      await Promise.all(responses)
    } finally {
      clients.forEach((client) => client.close())
    }
    const entries = await kv.getMany(keys)
    assert(entries.every((entry) => entry?.value === 'through'))
  })

  it('report a lost quorum before the deadline, and lose no data', async () => {
    const { current } = cluster
    const kv = await current.connect({ timeoutMs: 2000 })
    await kv.put('quorum', 'before')
    const [, second, third] = current.nodes
    await Promise.all([second!.kill(), third!.kill()])
    await assert.rejects(kv.put('quorum', 'perhaps'))
    // Read only after the put has failed: an isolated leader may serve reads until its lease
    // expires.
    await assert.rejects(kv.get('quorum'), /leader|respon(d|se)/)
    second!.start()
    third!.start()
    await current.waitUntilHealthy()
    const { value } = (await kv.get('quorum', { timeoutMs: 10_000 }))!
    assert(value === 'before' || value === 'perhaps', String(value))
    await kv.put('quorum', 'after', { timeoutMs: 10_000 })
  })
})
