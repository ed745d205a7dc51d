/** Cluster bootstrap, and rejection of an initial member that lost its disk. */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

function placementOf(cluster: RigCluster, id: number) {
  return cluster.node(id).node.store.placement
}

function assertForeign(cluster: RigCluster, id: number): void {
  const { failures, isUp } = cluster.node(id)
  assert(!isUp)
  assert.equal(failures.length, 1)
  const [failure] = failures
  assert(failure instanceof FatalError, String(failure))
  assert.equal(failure.kind, 'data-directory-foreign')
}

describe('a cluster', () => {
  it('bootstraps when the last initial member is up, in any start order', async () => {
    const cluster = new RigCluster({ nodes: 3 })
    for (const id of [3, 1]) {
      await cluster.start(id)
      await cluster.time.pass(3_000)
      for (const { node } of cluster.running) assert.equal(node.store.placement, undefined)
    }
    await cluster.start(2)
    await cluster.ready()
    await cluster.waitFor(cluster.client(1).put('k', 'v'))
    cluster.assertHealthy()
  })

  it('sends its layout to nodes that started before the bootstrap', async () => {
    const cluster = new RigCluster({ nodes: 4, settings: { replicas: 3 } })
    await cluster.start(4)
    await cluster.time.pass(1_000)
    for (const id of [1, 2, 3]) {
      await cluster.start(id)
      await cluster.time.pass(1_000)
    }
    await cluster.time.until(
      () => cluster.node(4).node.cluster.view.shards.size > 0,
      'the map at the node that was first',
    )
    await cluster.ready()
    assert.equal(await cluster.waitFor(cluster.client(4).get('k')), undefined)
    cluster.assertHealthy()
  })

  for (const nodes of [4, 5, 7]) {
    it(`of ${nodes} nodes bootstraps whenever each of them starts`, async () => {
      for (let seed = 1; seed <= 5; seed++) {
        const cluster = new RigCluster({ nodes, seed })
        const random = cluster.random.fork()
        for (let id = nodes; id > 0; id--) {
          await cluster.start(id)
          await cluster.time.pass(random.integer(0, 1_500))
        }
        const isHealthy = () => cluster.running.every(({ node }) => node.ready)
        await cluster.time.until(isHealthy, 'every node ready', 10_000)
        assert.equal(cluster.node(1).node.cluster.view.nodes().length, nodes)
        cluster.assertHealthy()
      }
    })
  }

  it('bootstraps even if initial members lose power at any point', async () => {
    for (let pauseMs = 0; pauseMs < 400; pauseMs += 37) {
      const cluster = new RigCluster({ nodes: 3, seed: 1 + pauseMs })
      for (const id of [1, 2, 3]) await cluster.start(id)
      await cluster.time.pass(pauseMs)
      for (const id of [2, 3]) cluster.crash(id)
      await cluster.time.pass(500)
      for (const id of [3, 2]) await cluster.start(id)
      await cluster.ready()
      cluster.assertHealthy()
    }
  })
})

describe('an initial member that lost its disk', () => {
  it('is rejected even if it was the only one', async () => {
    const cluster = await RigCluster.started({ nodes: 2 })
    const third = cluster.addJoiningNode('127.0.0.1:7403', ['127.0.0.1:7402'])
    await cluster.time.waitFor(third.start(), 'a start')
    const isSpread = () => cluster.running.every(({ node }) => node.store.placement !== undefined)
    await cluster.time.until(isSpread, 'placement on all three', 30_000)
    cluster.crash(1)
    cluster.node(1).wipe()
    const starting = cluster.node(1).start()
    void starting.catch(() => undefined)
    await cluster.time.until(() => cluster.node(1).failures.length > 0, 'a rejection', 10_000)
    assertForeign(cluster, 1)
  })

  it('is rejected before it has a placement replica that could vote', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    cluster.crash(3)
    cluster.node(3).wipe()
    const starting = cluster.node(3).start()
    void starting.catch(() => undefined)
    await cluster.time.until(
      () => {
        const { isUp, failures } = cluster.node(3)
        if (isUp) assert.equal(placementOf(cluster, 3), undefined)
        return failures.length > 0
      },
      'a rejection',
      5_000,
    )
    assertForeign(cluster, 3)
    await cluster.waitFor(cluster.client(1).put('k', 'without it'))
  })

  it('waits for all others after a full restart, even if it starts first', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    await cluster.waitFor(cluster.client(1).put('k', 'v'))
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).wipe()
    await cluster.start(3)
    await cluster.time.pass(5_000)
    assert.equal(placementOf(cluster, 3), undefined)
    // On its own it cannot determine how much of its log is committed.
    await cluster.start(1)
    await cluster.time.pass(5_000)
    if (cluster.node(3).isUp) assert.equal(placementOf(cluster, 3), undefined)
    await cluster.start(2)
    await cluster.time.until(() => cluster.node(3).failures.length > 0, 'a rejection', 30_000)
    assertForeign(cluster, 3)
    await cluster.ready()
    assert.equal(await cluster.waitFor(cluster.client(1).get('k')), 'v')
  })
})
