import assert from 'node:assert/strict'
import { decodeCommand } from '../../../src/shard/entries/command-codec.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('a transaction whose participants take seconds to respond', () => {
  it('commits, and sends each of them one resolve and one commit', async () => {
    // The participants of a transaction must be on different nodes.
    const cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      seed: 7,
      settings: { initialShards: 2 },
    })
    const { network, time } = cluster
    const gateway = cluster.running.find(({ node }) => {
      return !cluster.shards.some((shard) => node.store.leads(shard))
    })!
    const sent: string[] = []
    network.tap = ({ from, request }) => {
      if (from === gateway.id && request?.command) sent.push(decodeCommand(request.command).kind)
      return 'pass'
    }
    const isSlow = ({ kind }: { kind: string }) => kind === 'forward-answer'
    network.latencyMs = (packet) => (isSlow(packet) ? 4_000 : 1)
    network.behavior = (packet) => ({
      lost: false,
      copyAfterMs: undefined,
      overtakes: isSlow(packet),
    })
    const texts = Object.fromEntries([...keysOfShards(cluster).values()].map((key) => [key, 'v']))
    assert(await cluster.waitFor(cluster.client(gateway.id).putAll(texts)))
    await time.pass(4_100)
    assert.equal(gateway.node.requests.transactions.committing, 0)
    for (const kind of ['resolve', 'commit']) {
      assert.equal(sent.filter((each) => each === kind).length, 2, kind)
    }
    cluster.assertHealthy()
  })
})
