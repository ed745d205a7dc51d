import assert from 'node:assert/strict'
import { TOKEN_END, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import {
  crossingCost,
  loadMiddle,
  type LoadSample,
} from '../../../src/placement/scheduler/load-middle.ts'
import { GIB, GrowingCluster, type GrowingOptions } from '../growing-cluster.ts'

const SHORT = { busy: 0.95, spare: 0.05 }
const IDLE = { busy: 0.2, spare: 0.8 }
const cpu = (busy: number) => ({ busy, spare: 1 - busy })
const verdictsOf = ({ loadPolicy }: GrowingCluster) =>
  [...loadPolicy.verdicts.values()].map(({ is }) => is)

describe('a cluster that transfers saturate', () => {
  /** The rate follows the busiest node. A follower has a third of its leader's work. */
  function saturated(nodes: number): GrowingCluster {
    const cluster = new GrowingCluster({ nodes })
    const { shards } = cluster.view
    const random = new SeededRandom(1)
    const shareOf = (shard: ShardId): number => {
      const { start, end } = shards.byShard(shard)!.range
      return (end - start) / TOKEN_END
    }
    const workOf = (node: NodeId): number =>
      [...shards.descriptors()]
        .filter(({ replicas }) => replicas.some((replica) => replica.node === node))
        .reduce(
          (sum, { shard }) => sum + shareOf(shard) / (cluster.leaderOf(shard) === node ? 1 : 3),
          0,
        )
    cluster.movesLeaders = true
    cluster.loadOf = (shard) => 10_000 * shareOf(shard)
    cluster.cpuOf = (node) =>
      cpu(workOf(node) / Math.max(...cluster.nodes.map(({ id }) => workOf(id))))
    cluster.crossingCostOf = (shard) => {
      const [samples, share] = [[] as LoadSample[], shareOf(shard)]
      while (samples.length < 256) {
        const tokens = [random.float(), random.float()].filter((at) => at < share)
        for (const at of tokens) samples.push({ tokens: [at] })
        if (tokens.length > 0) samples.push({ tokens, isPrepare: tokens.length === 1 })
      }
      return crossingCost(samples, share / 2)
    }
    return cluster
  }

  for (const nodes of [3, 6]) {
    it(`keeps the shards of ${nodes} nodes, where many more transfers would cross shards`, () => {
      const cluster = saturated(nodes)
      cluster.run(3600)
      assert.equal(cluster.view.shards.size, nodes / 3)
      assert(verdictsOf(cluster).includes('transactions-cross'))
    })
  }

  it('cuts equal shards although the leader of a small one is short of CPU too', () => {
    const cluster = saturated(6)
    cluster.crossingCostOf = () => 0
    const all = () => [...cluster.view.shards.descriptors()]
    cluster.cpuOf = (node) =>
      cpu(all().some(({ shard }) => cluster.leaderOf(shard) === node) ? 1 : 0.4)
    const verdicts = Array.from({ length: 60 }, () => {
      cluster.run(5)
      return verdictsOf(cluster)
    })
    assert(verdicts.flat().includes('busier-shard'))
    const parts = all().map(({ range }) => Math.round(TOKEN_END / (range.end - range.start)))
    assert.deepEqual(parts, [6, 6, 6, 6, 6, 6])
  })

  for (const nodes of [12, 24]) {
    it(`gives each of ${nodes} nodes one shard to lead, and then rests`, () => {
      const cluster = saturated(nodes)
      const leaders = () =>
        [...cluster.view.shards.descriptors()].map(({ shard }) => cluster.leaderOf(shard))
      cluster.run(300)
      const adapted = leaders()
      assert.deepEqual([adapted.length, new Set(adapted).size], [nodes, nodes])
      cluster.run(600)
      assert.deepEqual([leaders(), cluster.moves], [adapted, 0])
      assert.deepEqual(new Set(verdictsOf(cluster)), new Set(['no-room']))
    })
  }
})

describe('a leader that stays short of CPU', () => {
  function short(options: Partial<GrowingOptions> = {}): GrowingCluster {
    const cluster = new GrowingCluster({ nodes: 3, ...options })
    cluster.loadOf = () => 1000
    cluster.cpuOf = (node) => cpu(node === cluster.leaderOf(1) ? 1 : 0.65)
    return cluster
  }

  for (const [verdict, change, waiting] of [
    ['few-requests', { loadOf: () => 150 }, []],
    ['no-room', { cpuOf: () => cpu(1) }, []],
    ['hot-partition', { hasLoadMiddle: false }, ['HOT_TOKEN']],
    ['transactions-cross', { crossingCostOf: () => 0.35 }, ['HOT_TOKEN']],
  ] as const) {
    it(`keeps its shard whole with the verdict ${verdict}`, () => {
      const cluster = Object.assign(short(), change)
      cluster.run(120)
      assert.deepEqual([cluster.view.shards.size, ...verdictsOf(cluster)], [1, verdict])
      assert.deepEqual(
        cluster.waiting.map(({ code }) => code),
        waiting,
      )
    })
  }

  it('splits no shard that is a small part of its load', () => {
    const added = [9, 12].map((shards) => {
      const cluster = short({ shards })
      cluster.run(70)
      return cluster.view.shards.size - shards
    })
    assert.deepEqual(added, [1, 0])
  })

  it('splits no shard while it has a leader to give away', () => {
    const cluster = short({ shards: 6 })
    cluster.loadOf = (shard) => (cluster.leaderOf(shard) === cluster.leaderOf(1) ? 1000 : 0)
    cluster.run(300)
    assert.deepEqual([cluster.view.shards.size, ...verdictsOf(cluster)], [6])
  })

  it('does not act on a verdict once the shard has split for its size', () => {
    const cluster = short()
    cluster.run(60)
    const { verdicts } = cluster.loadPolicy
    const [[shard, verdict]] = verdicts
    assert.equal(verdict.is, 'useful')
    cluster.fillTo(1.2 * GIB)
    verdicts.set(shard, { ...verdict, is: 'due' })
    cluster.settle()
    assert.equal(cluster.view.shards.size, 2)
  })

  it('does not split for bursts on top of a high load', () => {
    const cluster = short()
    for (let round = 0; round < 300; round++) {
      const busy = round % 10 < 6 ? 1 : 0.75
      cluster.cpuOf = (node) => cpu(node === cluster.leaderOf(1) ? busy : 0.35)
      cluster.run(5)
    }
    assert.equal(cluster.view.shards.size, 1)
  })

  it('waits anew after each split', () => {
    const cluster = short()
    cluster.loadOf = (shard) => (shard === 1 ? 1000 : 0)
    const counts = [60, 5, 60, 5].map((seconds) => {
      cluster.run(seconds)
      return cluster.view.shards.size
    })
    assert.deepEqual(counts, [1, 2, 2, 3])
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
      [0.6, 0.35],
      [0.8, 0.35],
      [0.6, 0.05],
      [0.8, 0.35, 0.9],
      [0.95, 0.35, 0.9],
    ].map(([eventLoop, busy, quota = 0.4]) => {
      const follower = { busy, spare: 1 - busy }
      const load = { busy: 1, spare: 0, quota, eventLoop }
      const cluster = loaded(3, (node) => (node === cluster.leaderOf(1) ? load : follower))
      cluster.run(70)
      return cluster.measure().shards
    })
    assert.deepEqual(shards, [1, 2, 2, 1, 2])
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

describe('the load-based split point', () => {
  it('divides the requests evenly, and is undefined if one token has them all', () => {
    const middleOf = (...tokens: number[]) => loadMiddle(tokens.map((at) => ({ tokens: [at] })))
    assert.equal(middleOf(5, 1, 9, 7), 7)
    assert.equal(middleOf(), undefined)
    assert.equal(middleOf(4, 4, 4, 4), undefined)
    assert.equal(middleOf(1, 4, 4, 4, 4, 4, 4, 4, 4), undefined)
  })
})
