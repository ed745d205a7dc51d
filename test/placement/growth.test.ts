import assert from 'node:assert/strict'
import { GIB, GrowingCluster } from './growing-cluster.ts'

const threeHosts = (index: number) => ({ host: `h${index % 3}` })
const fiveZones = (index: number) => ({ zone: `z${index % 5}`, host: `h${index % 20}` })

function assertWithin(cluster: GrowingCluster, bounds: Record<string, number>): void {
  const measured = cluster.measure()
  for (const [name, bound] of Object.entries({ bytesOverMean: 1.15, ...bounds })) {
    assert.ok(measured[name] <= bound, `${name} is ${measured[name]}, above ${bound}`)
  }
}

describe('a cluster that gains data', () => {
  for (const [first, nodes] of [
    [3, 3],
    [3, 5],
    [3, 10],
    [12, 12],
  ]) {
    it(`has few, balanced shards on ${nodes} nodes that started as ${first}`, () => {
      const cluster = new GrowingCluster({ nodes: first })
      cluster.fillTo(GIB)
      cluster.growTo(nodes, () => 1)
      cluster.fillTo(100 * GIB)
      assertWithin(cluster, { replicas: 48 })
      cluster.fillTo(1024 * GIB)
      assertWithin(cluster, { replicas: 128, largestShard: 16 * GIB })
    })
  }

  it('splits every replica set alike, so that no replica has to move', () => {
    const cluster = new GrowingCluster({ nodes: 12, labels: threeHosts })
    cluster.fillTo(100 * GIB)
    assert.deepEqual([cluster.moves, cluster.measure().peers], [0, 2])
  })

  it('splits at a fixed size if both bounds are equal', () => {
    const settings = { splitMinBytes: GIB, splitMaxBytes: GIB }
    const cluster = new GrowingCluster({ nodes: 3, settings })
    cluster.fillTo(11.9 * GIB)
    assert.equal(cluster.measure().shards, 12)
    cluster.fillTo(70 * GIB)
    assert.equal(cluster.measure().shards, 96)
  })
})

describe('a cluster that gains nodes', () => {
  for (const [what, bytes, labels] of [
    ['100 GiB per node', 100 * GIB, fiveZones],
    ['almost no data', GIB / 1000, threeHosts],
  ] as const) {
    it(`lets each of 48 nodes lead, with few peers, after starting as 3 with ${what}`, () => {
      const cluster = new GrowingCluster({ nodes: 3, labels })
      cluster.fillTo(bytes)
      cluster.growTo(48, () => 3)
      assert.ok(cluster.fewestLed() >= 1)
      cluster.replaceTenth(1)
      assert.ok(cluster.fewestLed() >= 1)
      assertWithin(cluster, { replicas: 48, peers: 10 })
    })
  }

  it('does not cut up the first large shards that new nodes receive', () => {
    const cluster = new GrowingCluster({ nodes: 9, labels: threeHosts })
    cluster.fillTo(1024 * GIB)
    const { shards } = cluster.measure()
    cluster.growTo(12, () => 3)
    assert.equal(cluster.measure().shards, shards)
  })
})

describe('a cluster with a hot spot that moves', () => {
  for (const [loadSplitReplicas, shards] of [
    [0, 12],
    [20, 20],
    [40, 40],
  ]) {
    it(`stops at ${shards} shards if loadSplitReplicas is ${loadSplitReplicas}`, () => {
      const cluster = new GrowingCluster({ nodes: 3, settings: { loadSplitReplicas } })
      cluster.fillTo(GIB)
      for (let hot = 1; hot <= 40; hot++) {
        const before = cluster.view.shards.size
        cluster.loadOf = (shard) => (shard === hot && cluster.view.shards.size === before ? 1e4 : 0)
        cluster.settle()
      }
      assert.equal(cluster.measure().shards, shards)
    })
  }
})

describe('a cluster of an older release', () => {
  function scattered(labels): GrowingCluster {
    const cluster = new GrowingCluster({ nodes: 48, labels, isScattered: true })
    cluster.fillTo(10 * GIB)
    assert.ok(cluster.measure().peers > 12, 'the scheduler regrouped it on its own')
    return cluster
  }

  it('reaches the scatter width with one plan, and then stays as it is', () => {
    const cluster = scattered(threeHosts)
    assert.ok(cluster.rebalance() > 0)
    assertWithin(cluster, { peers: 6 })
    assert.equal(cluster.rebalance(), 0)
  })

  it('reaches it with several plans if one cannot hold all moves', () => {
    const cluster = scattered(fiveZones)
    const plans = Array.from({ length: 6 }, () => {
      const moves = cluster.rebalance(200)
      assertWithin(cluster, { bytesOverMean: 1.25 })
      cluster.settle()
      return moves
    })
    assert.ok(plans[1] > 0 && plans.every((moves) => moves <= 200), plans.join(' '))
    assert.equal(plans.at(-1), 0)
    assertWithin(cluster, { peers: 6 })
  })
})
