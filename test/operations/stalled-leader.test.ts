/** Writes that a gateway forwards to a leader which is stopped, but is not replaced. */
import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { KV_SERVICE } from '../../src/net/grpc/services.ts'
import { useCluster } from '../e2e/harness/cluster.ts'
import { RawClient } from '../e2e/harness/raw-client.ts'

const LARGE_PUTS = 8
const INCREMENTS = 60

describe('writes that wait behind a full connection to a stopped leader', () => {
  const cluster = useCluster({ shards: 1, flags: ['--raft-election', '5s'] })

  it('are not applied after they failed with DEADLINE', async () => {
    const [shard] = await cluster.current.shardIds()
    const leader = await cluster.current.leaderOf(shard!)
    const client = new RawClient(cluster.current.nodes.find((node) => node !== leader)!.listen)
    const put = (name: string, bytes: Buffer): Promise<unknown> =>
      client.call(KV_SERVICE.Put, { key: Buffer.from(name), value: { bytes } }, 30_000)
    const keys = Array.from({ length: INCREMENTS }, (_, i) => Buffer.from(`counter-${i}`))
    try {
      await put('connected', Buffer.alloc(1))
      leader.pause()
      const puts = Array.from({ length: LARGE_PUTS }, (_, i) => put(`${i}`, Buffer.alloc(1e6)))
      const increments: Promise<string>[] = []
      // In waves, so that the later ones are surely queued behind the large puts.
      for (let wave = 0; wave < 3; wave++) {
        for (const key of keys.slice(increments.length, increments.length + INCREMENTS / 3)) {
          increments.push(codeOf(client.call(KV_SERVICE.Increment, { key, by: 1n }, 700)))
        }
        await Promise.all(increments)
      }
      leader.resume()
      await Promise.all(puts)
      // This follows everything that the gateway has queued.
      await put('drained', Buffer.alloc(1))
      const codes = await Promise.all(increments)
      const { rows } = await client.call(KV_SERVICE.BatchGet, { keys })
      const applied = codes.filter((_, i) => rows[i]!.value)
      const definiteFailures = applied.filter((code) => ['DEADLINE', 'NO_QUORUM'].includes(code))
      assert.deepEqual(definiteFailures, [], 'increments that failed were applied')
    } finally {
      leader.resume()
      client.close()
    }
  })
})

async function codeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call
    return 'ok'
  } catch (error) {
    return error instanceof RingKvError ? error.code : 'no response'
  }
}
