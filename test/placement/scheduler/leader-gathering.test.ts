import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, shardId, type NodeId, type ShardId } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import type { CpuLoad } from '../../../src/placement/scheduler/cpu-load.ts'
import { LoadPolicy } from '../../../src/placement/scheduler/load-policy.ts'
import { ReplicaSetIndex } from '../../../src/placement/scheduler/replica-set-index.ts'
import { NOTHING_OBSERVED } from '../../../src/placement/scheduler/observations.ts'
import { ReplicaHosts } from '../../../src/placement/scheduler/replica-hosts.ts'
import { ShardMap } from '../../../src/placement/map/shard-map.ts'
import { started } from '../sample-commands.ts'

const ROUND_SECONDS = 5
const SAMPLE = started().view

/** Leader balancing on a model of the nodes' CPU. Transfers succeed at once. */
class Model {
  readonly leaders = new Map<ShardId, NodeId>()
  readonly pinned = new Set<number>()
  readonly resting = new Set<number>()
  /** The CPU that leading a shard takes, as a share of an ordinary node's. */
  demand: (shard: number) => number = () => 0
  /** The cost of following a shard, relative to leading it. */
  followerCost = 0
  requestsPerCpu = 10_000
  speed: (node: number) => number = () => 1
  sharesCores = false
  private readonly shards = new ShardMap()
  private readonly nodes
  private readonly random = new SeededRandom(1)
  private policy = new LoadPolicy()
  private nowMs = 0

  /** @param members the nodes of each shard, its leader first */
  constructor(
    members: readonly (readonly number[])[],
    labels: (node: number) => Record<string, string> = () => ({}),
  ) {
    const [descriptor] = SAMPLE.shards.descriptors()
    members.forEach((nodes, at) => {
      const shard = shardId(at + 1)
      const replicas = nodes.map((node, position) => {
        return { ...descriptor!.replicas[position]!, node: nodeId(node) }
      })
      this.shards.upsert({ ...descriptor!, shard, range: { start: at, end: at + 1 }, replicas })
      this.leaders.set(shard, nodeId(nodes[0]!))
    })
    this.nodes = [...new Set(members.flat())]
      .sort((a, b) => a - b)
      .map((id) => ({ ...SAMPLE.nodes()[0]!, id: nodeId(id), capacity: 1, labels: labels(id) }))
  }

  /** The number of shards that each node leads. */
  get counts(): number[] {
    const leaders = [...this.leaders.values()]
    return this.nodes.map(({ id }) => leaders.filter((leader) => leader === id).length)
  }

  changePlacementLeader(): void {
    this.policy = new LoadPolicy()
  }

  /** Returns the number of transfers. */
  pass(seconds: number): number {
    const index = new ReplicaSetIndex(this.shards)
    let transfers = 0
    for (let passed = 0; passed < seconds; passed += ROUND_SECONDS) {
      this.nowMs += ROUND_SECONDS * 1000
      const observations = this.observe()
      const hosts = new ReplicaHosts(this.nodes, observations, 3)
      const input = { shards: this.shards, hosts, operators: [], observations }
      const moves = this.policy.round(input, this.nowMs, index)
      for (const { shard, to } of moves) {
        this.leaders.set(shard, to)
        transfers++
      }
    }
    return transfers
  }

  cpuLoad(node: number): CpuLoad {
    let used = 0
    for (const { shard, replicas } of this.shards.descriptors()) {
      if (!replicas.some((replica) => replica.node === node)) continue
      used += this.demand(shard) * (this.leaders.get(shard) === node ? 1 : this.followerCost)
    }
    const busy = Math.min(1, (used / this.speed(node)) * this.noise(0.03))
    return { busy, spare: this.sharesCores ? 0 : 1 - busy }
  }

  private noise(share: number): number {
    return 1 + share * (2 * this.random.float() - 1)
  }

  private observe() {
    const shards = [...this.leaders].map(([shard, leader]) => {
      const load = Math.round(this.demand(shard) * this.requestsPerCpu * this.noise(0.1))
      const middles = { byteMiddle: undefined, loadMiddle: undefined }
      return [
        shard,
        { leader, isPinned: this.pinned.has(shard), bytes: 1, load, ...middles },
      ] as const
    })
    const nodes = this.nodes.map(({ id }) => {
      return [
        id,
        { disk: 'good', shouldNotLead: this.resting.has(id), cpuLoad: this.cpuLoad(id) },
      ] as const
    })
    return { ...NOTHING_OBSERVED, shards: new Map(shards), nodes: new Map(nodes) }
  }
}

/** Shards on these nodes, all led by the first. */
const gathered = (count: number, nodes = [1, 2, 3]) => Array.from({ length: count }, () => nodes)

/** Shards on these nodes, led by each in turn. */
const spread = (count: number, nodes = [1, 2, 3]) =>
  gathered(count, nodes).map((_, at) => nodes.map((__, next) => nodes[(at + next) % 3]!))

describe('the leaders of a replica set', () => {
  it('gather on the node that leads most of them, and stay there', () => {
    const model = new Model([...spread(9), ...gathered(3, [2, 1, 3])])
    model.demand = () => 0.06
    assert.equal(model.pass(5), 6)
    assert.deepEqual(model.counts, [0, 12, 0])
    assert.equal(model.pass(3600), 0)
  })

  for (const [work, followerCost, requestsPerCpu] of [
    ['reads', 0, 10_000],
    ['writes', 0.5, 10_000],
    ['requests too few to be reported', 0, 0],
  ] as const) {
    it(`spread under ${work} that saturate their node, and gather when the load has fallen`, () => {
      const model = Object.assign(new Model(gathered(12)), { followerCost, requestsPerCpu })
      model.demand = () => 0.1
      model.pass(10)
      assert.deepEqual(model.counts, [4, 4, 4])
      assert.equal(model.pass(3600), 0)
      model.demand = () => 0.02
      assert.equal(model.pass(25), 0)
      model.pass(10)
      assert.equal(Math.max(...model.counts), 12)
    })
  }

  it('stay together during a short burst, and on shared cores', () => {
    const model = new Model(gathered(12))
    for (const demand of [0.2, 0.01, 0.2, 0.01]) {
      model.demand = () => demand
      assert.equal(model.pass(5), 0)
    }
    model.sharesCores = true
    model.demand = () => 0.2
    assert.equal(model.pass(600), 0)
  })

  it('stay spread under a new placement leader while all nodes are busy', () => {
    const model = new Model(gathered(12))
    model.demand = () => 0.2
    model.pass(60)
    model.changePlacementLeader()
    assert.equal(model.pass(600), 0)
  })

  it('leave a slow node until it is no longer short of CPU', () => {
    const model = new Model(gathered(12))
    model.speed = (node) => (node === 1 ? 0.3 : 1)
    model.demand = () => 0.1
    model.pass(120)
    assert.ok(model.cpuLoad(1).busy < 0.85, model.counts.join())
    assert.equal(model.pass(3600), 0)
  })

  it('do not pass on a shard that saturates any node, nor its idle neighbors', () => {
    const model = new Model(gathered(12))
    model.demand = (shard) => (shard === 1 ? 2 : 0)
    assert.equal(model.pass(600), 0)
  })

  it('come to rest under any steady load', async () => {
    const share = (min: number, max: number) => fc.integer({ min, max }).map((n) => n / 100)
    await fc.assert(
      fc.property(
        fc.constantFrom(spread(12), gathered(12), [...spread(6), ...gathered(6, [4, 1, 2])]),
        fc.array(share(0, 25), { minLength: 12, maxLength: 12 }),
        share(5, 100),
        share(0, 60),
        fc.array(share(40, 100), { minLength: 4, maxLength: 4 }),
        (members, demands, scale, followerCost, speeds) => {
          const model = Object.assign(new Model(members), { followerCost })
          model.demand = (shard) => demands[shard - 1]! * scale
          model.speed = (node) => speeds[node - 1]!
          model.pass(600)
          // Noise may carry a load across a limit late, but only once.
          const transfers = model.pass(1500)
          assert.ok(transfers <= 12, `${transfers} transfers`)
        },
      ),
      { numRuns: 25 },
    )
  })

  it('leave a leader that an administrator chose alone, and do not follow it', () => {
    const model = new Model([...gathered(8, [2, 1, 3]), ...gathered(3), [3, 1, 2]])
    for (let shard = 1; shard <= 8; shard++) model.pinned.add(shard)
    assert.equal(model.pass(600), 1)
    assert.deepEqual(model.counts, [4, 8, 0])
  })

  it('move together off a node that should not lead, over several rounds', () => {
    const model = new Model(gathered(300))
    model.resting.add(1)
    assert.equal(model.pass(60), 300)
    assert.equal(Math.max(...model.counts.slice(1)), 300)
  })

  it('stay spread if one successor could not win all their elections at once', () => {
    const model = new Model(spread(600))
    assert.equal(model.pass(60), 0)
  })
})

describe('the leaders of different replica sets', () => {
  it('are even over the nodes, and each set moves once', () => {
    const model = new Model([...gathered(300), ...gathered(300, [1, 2, 4])])
    assert.equal(model.pass(600), 300)
    assert.deepEqual(
      model.counts.toSorted((a, b) => a - b),
      [0, 0, 300, 300],
    )
  })

  it('are all gathered, even if there are more than one round examines', () => {
    const sets = Array.from({ length: 1100 }, (_, at) => [1, 2, 3].map((node) => 3 * at + node))
    const model = new Model([...sets, ...spread(3, sets.at(-1))])
    assert.equal(model.pass(10), 2)
  })

  for (const label of ['host', 'zone']) {
    it(`are in different ${label}s`, () => {
      const sets = [
        [1, 4, 7],
        [2, 5, 8],
        [3, 6, 9],
      ]
      const domainOf = (node: number): string => `${Math.ceil(node / 3)}`
      const model = new Model(
        sets.flatMap((nodes) => gathered(4, nodes)),
        (node) => ({ host: `${node}`, [label]: domainOf(node) }),
      )
      assert.equal(model.pass(600), 8)
      assert.equal(new Set([...model.leaders.values()].map(domainOf)).size, 3)
    })
  }
})
