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
    const cluster = new GrowingCluster({ nodes: 3, shards: 12, settings })
    cluster.fillTo(11.9 * GIB)
    assert.equal(cluster.measure().shards, 12)
    cluster.fillTo(70 * GIB)
    assert.equal(cluster.measure().shards, 96)
  })
})

describe('a new cluster', () => {
  const shardsOf = (nodes: number, labels?: typeof threeHosts): number => {
    const cluster = new GrowingCluster({ nodes, ...(labels && { labels }) })
    cluster.fillTo(GIB / 1000)
    return cluster.measure().shards
  }

  it('has the fewest shards that spread evenly', () => {
    assert.deepEqual(
      [3, 4, 5, 6, 7, 9, 12].map((nodes) => shardsOf(nodes)),
      [1, 4, 5, 2, 7, 3, 4],
    )
  })

  it('has the fewest that spread evenly within each failure domain', () => {
    assert.deepEqual(
      [4, 5, 7, 48].map((nodes) => shardsOf(nodes, threeHosts)),
      [2, 2, 6, 16],
    )
  })

  it('keeps a count that it was given, even if nodes stay empty', () => {
    const cluster = new GrowingCluster({ nodes: 5, shards: 1 })
    cluster.fillTo(GIB / 1000)
    assert.deepEqual([cluster.measure().shards, cluster.moves], [1, 0])
  })
})

describe('a cluster that gains nodes', () => {
  for (const [shards, bytes] of [
    [1, GIB / 1000],
    [1, 3 * GIB],
    [12, GIB / 1000],
    [1, 12 * GIB],
  ]) {
    it(`stays within 10% of even up to 12 nodes, from ${shards} shards of ${bytes} bytes`, () => {
      const cluster = new GrowingCluster({ nodes: 3, shards })
      cluster.fillTo(bytes)
      for (let nodes = 4; nodes <= 12; nodes++) {
        cluster.copied = 0
        cluster.growTo(nodes, () => 1)
        assertWithin(cluster, { bytesOverMean: 1.1, replicas: 20 })
        assert.ok(cluster.measure().bytesUnderMean >= 0.9, `${nodes} nodes`)
        assert.ok(cluster.copied <= (1.1 * 3) / nodes, `${nodes} nodes copied ${cluster.copied}`)
      }
    })
  }

  it('splits only what the new nodes need', () => {
    const shardsAt = (sizes: readonly number[]): number[] => {
      const cluster = new GrowingCluster({ nodes: 3 })
      return sizes.map((nodes) => {
        cluster.growTo(nodes, () => nodes)
        return cluster.measure().shards
      })
    }
    assert.deepEqual(shardsAt([4, 5, 6, 7, 12]), [4, 16, 16, 32, 32])
    assert.deepEqual(shardsAt([6, 12]), [2, 4])
  })

  it('splits after it has lost a node only if much data is uneven', () => {
    const shrunk = (bytes: number) => {
      const cluster = new GrowingCluster({ nodes: 6 })
      cluster.fillTo(bytes)
      cluster.shrink()
      return cluster
    }
    assert.equal(shrunk(GIB / 1000).measure().shards, 2)
    assertWithin(shrunk(0.9 * GIB), { bytesOverMean: 1.1 })
  })

  it('gives a new node its share although the disks of the others are full', () => {
    const cluster = new GrowingCluster({ nodes: 3 })
    cluster.fillTo(GIB / 2)
    cluster.diskOf = (node) => (node <= 3 ? 'full' : 'good')
    cluster.growTo(4, () => 1)
    assertWithin(cluster, { bytesOverMean: 1.1 })
  })

  it('does not split for a drained node, but for one that joins meanwhile', () => {
    const cluster = new GrowingCluster({ nodes: 3 })
    cluster.growTo(6, () => 3)
    cluster.fillTo(0.9 * GIB)
    cluster.update(6, { intent: 'draining' })
    assert.equal(cluster.measure().shards, 2)
    cluster.growTo(8, () => 3)
    assertWithin(cluster, { bytesOverMean: 1.1 })
  })

  it('does not split while a node is down, so replacing it adds no shards', () => {
    const cluster = new GrowingCluster({ nodes: 6 })
    cluster.fillTo(GIB / 1000)
    cluster.replaceTenth(1)
    assertWithin(cluster, { shards: 2, bytesOverMean: 1.001 })
  })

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

describe('a cluster that started without copysets', () => {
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
