import assert from 'node:assert/strict'
import { GIB, GrowingCluster } from './growing-cluster.ts'

const threeHosts = (index: number) => ({ host: `h${index % 3}` })
const fiveZones = (index: number) => ({ zone: `z${index % 5}`, host: `h${index % 20}` })

const SHORT = { busy: 0.95, spare: 0.05 }
const IDLE = { busy: 0.2, spare: 0.8 }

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

describe('a cluster with a hot spot that moves', () => {
  for (const [loadSplitReplicas, shards] of [
    [0, 12],
    [20, 20],
    [40, 40],
  ]) {
    it(`stops at ${shards} shards if loadSplitReplicas is ${loadSplitReplicas}`, () => {
      const cluster = new GrowingCluster({ nodes: 3, shards: 12, settings: { loadSplitReplicas } })
      cluster.fillTo(GIB)
      cluster.cpuOf = (node) => (node === cluster.leaderOf(hot) ? SHORT : IDLE)
      let hot = 1
      for (; hot <= Math.min(40, cluster.view.shards.size); hot++) {
        const before = cluster.view.shards.size
        cluster.loadOf = (shard) => (shard === hot && cluster.view.shards.size === before ? 1e4 : 0)
        cluster.run(90)
        cluster.loadOf = () => 0
        cluster.run(3600, 1200)
      }
      assert.equal(cluster.measure().shards, shards)
    })
  }
})

describe('a cluster under load', () => {
  function loaded(nodes: number, cpuOf: GrowingCluster['cpuOf']): GrowingCluster {
    const cluster = new GrowingCluster({ nodes })
    cluster.fillTo(GIB / 1000)
    cluster.loadOf = () => 1e5
    cluster.cpuOf = cpuOf
    return cluster
  }

  it('does not split unless the leader is short of CPU and another node has room', () => {
    for (const load of [IDLE, SHORT, undefined]) {
      const cluster = loaded(3, () => load)
      cluster.run(600)
      assert.equal(cluster.measure().shards, 1)
    }
  })

  it('splits under a used-up quota only for reads, or if the event loop is saturated too', () => {
    const shards = [
      [0.7, 0.35],
      [0.95, 0.35],
      [0.7, 0.05],
    ].map(([eventLoop, busy]) => {
      const follower = { busy, spare: 1 - busy }
      const load = { busy: 1, spare: 0, quota: 0.4, eventLoop }
      const cluster = loaded(3, (node) => (node === cluster.leaderOf(1) ? load : follower))
      cluster.run(70)
      return cluster.measure().shards
    })
    assert.deepEqual(shards, [1, 2, 2])
  })

  function shardsAfterBursts(bursts: number, seconds: number, gapSeconds: number): number {
    const cluster = loaded(3, () => IDLE)
    for (let burst = 0; burst < bursts; burst++) {
      cluster.cpuOf = (node) => (node === cluster.leaderOf(1) ? SHORT : IDLE)
      cluster.run(seconds)
      cluster.cpuOf = () => IDLE
      cluster.run(gapSeconds)
    }
    return cluster.measure().shards
  }

  for (const [seconds, gapSeconds] of [
    [50, 30],
    [5, 10],
    [5, 5],
    [20, 10],
  ]) {
    it(`does not split for bursts of ${seconds} s that are ${gapSeconds} s apart`, () => {
      assert.equal(shardsAfterBursts(20, seconds, gapSeconds), 1)
    })
  }

  it('counts only the time in which a split would have helped', () => {
    const cluster = loaded(3, (node) => (node === cluster.leaderOf(1) ? SHORT : IDLE))
    cluster.hasLoadMiddle = false
    cluster.run(120)
    cluster.hasLoadMiddle = true
    cluster.run(50)
    assert.equal(cluster.measure().shards, 1)
    cluster.run(20)
    assert.equal(cluster.measure().shards, 2)
  })

  it('splits although the shortage has a brief gap', () => {
    assert.equal(shardsAfterBursts(2, 45, 5), 2)
  })

  it('cuts an evenly loaded shard so that three nodes can lead a third each', () => {
    const cluster = loaded(3, (node) => (node === cluster.leaderOf(1) ? SHORT : IDLE))
    cluster.run(70)
    const widths = [...cluster.view.shards.descriptors()].map(
      ({ range }) => range.end - range.start,
    )
    assert.deepEqual(
      widths.map((width) => Math.round((300 * width) / 2 ** 32)),
      [100, 200],
    )
  })

  it('has few shards after ten minutes in which no split brought relief', () => {
    const cluster = loaded(3, (node) => (node === cluster.leaderOf(1) ? SHORT : IDLE))
    cluster.loadOf = (shard) => (shard === 1 ? 1e5 : 0)
    cluster.run(600)
    assert.equal(cluster.measure().shards, 7)
  })

  it('moves no replica if only one replica set has split', () => {
    const cluster = loaded(6, (node) => (node === cluster.leaderOf(1) ? SHORT : IDLE))
    cluster.loadOf = (shard) => (shard === 1 ? 1e5 : 0)
    cluster.run(300)
    cluster.loadOf = () => 0
    cluster.settle()
    assert.ok(cluster.measure().shards >= 5)
    assert.equal(cluster.moves, 0)
    for (let node = 1; node <= 6; node++) {
      cluster.update(node, { liveness: 'suspect' })
      cluster.update(node, { liveness: 'up' })
    }
    assert.equal(cluster.moves, 0, 'a brief outage moved replicas')
  })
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
