import assert from 'node:assert/strict'
import { decodeCommand } from '../../../src/shard/entries/command-codec.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('a commit whose acknowledgments take seconds', () => {
  it('is sent once, and ends when they arrive', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 7, settings: { initialShards: 2 } })
    const { network, time } = cluster
    const gateway = cluster.running.find(({ node }) => {
      return !cluster.shards.some((shard) => node.store.leads(shard))
    })!
    let commits = 0
    network.tap = ({ request }) => {
      if (request?.command && decodeCommand(request.command).kind === 'commit') commits++
      return 'pass'
    }
    const isSlow = ({ kind }: { kind: string }) => kind === 'forward-answer' && commits > 0
    network.latencyMs = (packet) => (isSlow(packet) ? 5_000 : 1)
    network.behavior = (packet) => ({
      lost: false,
      copyAfterMs: undefined,
      overtakes: isSlow(packet),
    })
    const texts = Object.fromEntries([...keysOfShards(cluster).values()].map((key) => [key, 'v']))
    assert(await cluster.waitFor(cluster.client(gateway.id).putAll(texts)))
    await time.pass(5_100)
    assert.deepEqual([gateway.node.requests.transactions.committing, commits], [0, 2])
    cluster.assertHealthy()
  })
})
