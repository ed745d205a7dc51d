/**
 * The confirmation of a strict read-only transaction carries the greatest timestamp read, and every
 * shard assigns later writes a greater one. The reads therefore also form a consistent cut by
 * timestamp, and agree with snapshot reads.
 */
import assert from 'node:assert/strict'
import type { Read } from '../../../src/shard/messages/request.ts'
import { decodeRead } from '../../../src/shard/messages/request-codec.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

type Confirmation = Extract<Read, { kind: 'confirm' }>

describe('the confirmation of a read-only transaction', () => {
  it('carries to every shard the greatest timestamp read from any of them', async () => {
    // Every gateway must forward some requests.
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 9 })
    const keys = [...keysOfShards(cluster).values()]
    const client = cluster.client(1)
    const written: number[] = []
    for (const key of keys) written.push(await cluster.waitFor(client.put(key, 'value')))
    const latest = Math.max(...written)

    const seen: Confirmation[] = []
    cluster.network.tap = ({ request }) => {
      const read = request?.read && decodeRead(request.read)
      if (read?.kind === 'confirm') seen.push(read)
      return 'pass'
    }
    const reads = keys.map((key, i) => {
      const timestamp = written[i]!
      return { key: Buffer.from(key), timestamp, readAt: timestamp }
    })
    const response = await cluster.waitFor(cluster.client(2).ask({ commit: { reads } }))
    assert.equal(response.transact!.succeeded, true)
    assert.ok(seen.length > 0, 'some shard is led elsewhere')
    for (const { at } of seen) assert.ok(at >= latest, `${at} is before ${latest}`)
    cluster.assertHealthy()
  })
})
