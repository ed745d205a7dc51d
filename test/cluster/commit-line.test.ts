/** A client's probe learns how long writes wait, also where a node reads them at once. */
import assert from 'node:assert/strict'
import type { RigClient } from './rig/rig-client.ts'
import { RigCluster } from './rig/rig-cluster.ts'
import type { RigNode } from './rig/rig-node.ts'

describe('a probe behind commits', () => {
  let cluster: RigCluster
  let leader: RigNode
  let client: RigClient

  /** Returns whether it has been answered. */
  function probe(behindCommits: boolean, timeoutMs = 10_000): () => boolean {
    let isAnswered = false
    void client.ask({ begin: { behindCommits }, timeoutMs }).then(() => (isAnswered = true))
    return () => isAnswered
  }

  /** Most are proposed, the last gather behind them. */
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
    await cluster.settled(client.put('first', 'v'))
  })

  afterEach(() => cluster.assertHealthy())

  it('is answered at once where one round can commit all that waits', async () => {
    await putWithoutFollowers(1_000)
    const isAnswered = probe(true)
    await cluster.time.pass(1)
    assert(isAnswered())
  })

  it('waits for the writes before it, unlike any other request for the time', async () => {
    await putWithoutFollowers()
    const [behind, plain] = [probe(true), probe(false)]
    await cluster.time.pass(200)
    assert.deepEqual([behind(), plain()], [false, true])
    cluster.network.heal()
    await cluster.time.until(behind, 'the answer', 2_000)
    assert.equal(await cluster.settled(client.get('key 4')), 'v')
  })

  it('is answered at its deadline, and not again later', async () => {
    await putWithoutFollowers()
    const isAnswered = probe(true, 100)
    await cluster.time.pass(101)
    assert(isAnswered())
    cluster.network.heal()
    await cluster.time.pass(2_000)
  })

  it('is answered when the leader gives up, and the line is empty then', async () => {
    await putWithoutFollowers()
    await cluster.time.until(probe(true), 'the answer', 5_000)
    assert.equal(leader.node.store.commits.length, 0)
  })
})
