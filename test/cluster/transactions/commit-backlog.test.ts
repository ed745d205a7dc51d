/** A client's probe measures the commit backlog, even if the node reads requests without delay. */
import assert from 'node:assert/strict'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

describe('a probe behind commits', () => {
  let cluster: RigCluster
  let leader: RigNode
  let client: RigClient

  /** Returns a check for whether the response has arrived. */
  function probe(behindCommits: boolean, timeoutMs = 10_000): () => boolean {
    let hasResponse = false
    void client.ask({ begin: { behindCommits }, timeoutMs }).then(() => (hasResponse = true))
    return () => hasResponse
  }

  /** Most puts are proposed; the last ones queue behind them. */
  async function putWithoutFollowers(count = 1_100): Promise<void> {
    cluster.network.isolate(leader.id)
    for (let i = 0; i < count; i++) {
      client.put(`key ${i}`, 'v').catch(() => undefined)
      if (i % 100 === 0) await cluster.time.pass(1)
    }
    await cluster.time.pass(1)
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 41, settings: { initialShards: 1 } })
    leader = cluster.leader(cluster.shards[0]!).node
    client = cluster.client(leader.id)
    await cluster.waitFor(client.put('first', 'v'))
  })

  afterEach(() => cluster.assertHealthy())

  it('returns immediately if the backlog fits in one Raft round', async () => {
    await putWithoutFollowers(1_000)
    const hasResponse = probe(true)
    await cluster.time.pass(1)
    assert(hasResponse())
  })

  it('waits for earlier writes, unlike other time requests', async () => {
    await putWithoutFollowers()
    const [behind, plain] = [probe(true), probe(false)]
    await cluster.time.pass(200)
    assert.deepEqual([behind(), plain()], [false, true])
    cluster.network.heal()
    await cluster.time.until(behind, 'the response', 2_000)
    assert.equal(await cluster.waitFor(client.get('key 4')), 'v')
  })

  it('gets a single response, at its deadline', async () => {
    await putWithoutFollowers()
    const hasResponse = probe(true, 100)
    await cluster.time.pass(101)
    assert(hasResponse())
    cluster.network.heal()
    await cluster.time.pass(2_000)
  })

  it('returns when the leader steps down, which empties the backlog', async () => {
    await putWithoutFollowers()
    await cluster.time.until(probe(true), 'the response', 5_000)
    assert.equal(leader.node.store.commitBacklog.length, 0)
  })
})
