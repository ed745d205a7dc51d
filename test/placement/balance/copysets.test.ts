import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import { runToCompletion } from '../../../src/base/sliced.ts'
import { DomainRule } from '../../../src/placement/balance/domain-rule.ts'
import { FailureDomains } from '../../../src/placement/balance/failure-domains.ts'
import {
  initialCopysets,
  initialPlacement,
} from '../../../src/placement/balance/initial-placement.ts'
import { planSlices } from '../../../src/placement/balance/plan.ts'
import { runs } from '../../properties.ts'
import {
  afterMoves,
  anyNodes,
  equalStarts,
  LOAD_BOUND,
  loadsOf,
  nodesOf,
  peakOverMean,
  placed,
} from '../samples.ts'

const GIB = 2 ** 30
const REGROUPING = { scatterWidth: 6, regroupingMoves: 10_000 }

function grouped(shards, nodes, replicas, rule?) {
  const starts = equalStarts(shards)
  return initialCopysets(starts, nodes, replicas, rule).map((members, index) => {
    return { shard: shardId(index + 1), start: starts[index], bytes: 0, nodes: members }
  })
}

function peersPerNode(shards, nodes): number {
  const pairs = new Set<string>()
  for (const shard of shards) {
    for (const a of shard.nodes) for (const b of shard.nodes) if (a !== b) pairs.add(`${a} ${b}`)
  }
  return pairs.size / nodes.length
}

const planOf = (shards, nodes, options, replicas = 3) =>
  runToCompletion(planSlices(shards, nodes, replicas, options))

describe('the initial copysets', () => {
  for (const [count, zones] of [
    [48, 0],
    [48, 3],
    [50, 4],
    [1000, 3],
    [1000, 20],
  ]) {
    it(`give ${count} nodes in ${zones} zones at most four peers, and need no rebalancing`, () => {
      const nodes = nodesOf(count, zones)
      const rule = DomainRule.of(nodes, 3)
      const layout = grouped(4 * count, nodes, 3, rule)
      assert.ok(peersPerNode(layout, nodes) <= 4)
      assert.ok(peakOverMean(loadsOf(layout, nodes)) <= LOAD_BOUND)
      const leaders = layout.map((shard) => ({ nodes: shard.nodes.slice(0, 1) }))
      const led = loadsOf(leaders, nodes)
      assert.ok(Math.min(...led) >= 3 && Math.max(...led) <= 5)
      assert.deepEqual(planOf(layout, nodes, { ...REGROUPING, rule }), [])
    })
  }

  it('obey the failure domains and the shares of any nodes, in any order', async () => {
    const anyShape = fc.tuple(fc.integer({ min: 1, max: 5 }), fc.integer({ min: 1, max: 60 }))
    await fc.assert(
      fc.property(anyNodes, anyShape, (nodes, [replicas, shards]) => {
        const rule = DomainRule.of(nodes, replicas)
        const layout = grouped(shards, nodes, replicas, rule)
        assert.deepEqual(grouped(shards, nodes.toReversed(), replicas, rule), layout)
        for (const shard of layout) {
          const wanted = rule?.capacity ?? Math.min(replicas, nodes.length)
          assert.deepEqual([shard.nodes.length, new Set(shard.nodes).size], [wanted, wanted])
          assert.equal(rule?.violation(shard.nodes), undefined)
        }
        const shares = new FailureDomains(nodes, replicas, rule).targets(shards, replicas)
        loadsOf(layout, nodes).forEach((load, at) => assert.ok(Math.abs(load - shares[at]) < 1))
        assert.ok(peersPerNode(layout, nodes) <= 2 * (replicas - 1))
      }),
    )
  })

  it('have every replica if the labels are only preferred', async () => {
    await fc.assert(
      fc.property(anyNodes, fc.integer({ min: 1, max: 5 }), (nodes, replicas) => {
        for (const shard of grouped(20, nodes, replicas)) {
          assert.equal(new Set(shard.nodes).size, Math.min(replicas, nodes.length))
        }
      }),
    )
  })
})

describe('a plan with a bounded scatter width', () => {
  it('moves about the share of the nodes that join, and nothing only for the bound', async () => {
    const anyCluster = fc.record({
      count: fc.integer({ min: 8, max: 100 }),
      joining: fc.integer({ min: 1, max: 8 }),
      perNode: fc.integer({ min: 4, max: 12 }),
      zones: fc.constantFrom(0, 3, 4, 7),
      place: fc.constantFrom(grouped, placed),
    })
    await fc.assert(
      fc.property(anyCluster, ({ count, joining, perNode, zones, place }) => {
        const before = place(count * perNode, nodesOf(count, zones), 3)
        assert.deepEqual(planOf(before, nodesOf(count, zones), { scatterWidth: 6 }), [])
        const nodes = nodesOf(count + joining, zones)
        const moves = planOf(before, nodes, { scatterWidth: 6 })
        const shares = new FailureDomains(nodes, 3).targets(before.length, 3)
        const minimum = shares.slice(count).reduce((sum, share) => sum + share)
        assert.ok(moves.length <= Math.ceil(minimum * 1.25), `${moves.length} of ${minimum}`)
        loadsOf(afterMoves(before, moves), nodes).forEach((load, at) => {
          assert.ok(load <= Math.max(Math.ceil(shares[at]), shares[at] * LOAD_BOUND))
        })
      }),
      runs(30),
    )
  })

  it('regroups in steps that obey the failure domains, and then converges', async () => {
    await fc.assert(
      fc.property(anyNodes, fc.integer({ min: 2, max: 4 }), fc.nat(8), (nodes, replicas, width) => {
        const rule = DomainRule.of(nodes, replicas)
        const starts = equalStarts(60)
        let layout = initialPlacement(starts, nodes, replicas, rule).map((members, index) => {
          return { shard: shardId(index + 1), start: starts[index], bytes: 0, nodes: members }
        })
        const options = { ...REGROUPING, scatterWidth: width, rule }
        for (let plans = 0; ; plans++) {
          const moves = planOf(layout, nodes, options, replicas)
          if (moves.length === 0) break
          assert.ok(plans < 3)
          for (const move of moves) {
            layout = afterMoves(layout, [move])
            assert.equal(rule?.violation(layout[move.shard - 1].nodes), undefined)
          }
        }
      }),
      runs(30),
    )
  })
})

describe('a plan for nodes with little free space', () => {
  const sized = (layout) => layout.map((one) => ({ ...one, bytes: (1 + (one.shard % 4)) * GIB }))

  for (const scatterWidth of [0, 6]) {
    it(`gives a new node only what fits, with scatter width ${scatterWidth}`, () => {
      const before = sized(placed(48, nodesOf(9), 3))
      for (const free of [0.5 * GIB, 2.5 * GIB, 9 * GIB]) {
        const freeBytes = (node) => (node === 10 ? free : Infinity)
        const after = afterMoves(before, planOf(before, nodesOf(10), { scatterWidth, freeBytes }))
        const held = after.filter(({ nodes }) => nodes.includes(nodeId(10)))
        const bytes = held.reduce((sum, shard) => sum + shard.bytes, 0)
        assert.ok(bytes <= free && bytes > free - GIB, `${bytes} of ${free}`)
      }
    })
  }

  it('does not regroup', () => {
    const nodes = nodesOf(24)
    const before = placed(96, nodes, 3).map((shard) => ({ ...shard, bytes: GIB }))
    assert.ok(planOf(before, nodes, { ...REGROUPING, freeBytes: () => 2 * GIB }).length > 0)
    assert.deepEqual(planOf(before, nodes, { ...REGROUPING, freeBytes: () => GIB / 2 }), [])
  })
})
