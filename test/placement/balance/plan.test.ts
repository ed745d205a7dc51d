import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { NodeId } from '../../../src/base/ids.ts'
import { nodeId } from '../../../src/base/ids.ts'
import {
  FailureDomains,
  type PlacementNode,
} from '../../../src/placement/balance/failure-domains.ts'
import type { PlanShard } from '../../../src/placement/balance/plan.ts'
import {
  afterMoves,
  EVEN_CLUSTERS,
  LOAD_BOUND,
  loadsOf,
  nodesOf,
  peakOverMean,
  placed,
  planOf,
  repaired,
  sumOf,
} from '../samples.ts'
import { runs } from '../../properties.ts'

const MOVEMENT_BOUND = 1.25
/**
 * If failure domains are uneven and barely outnumber the replicas, a replica may find capacity only
 * in domains that its shard already uses. Another replica must then move first, so the minimum
 * number of moves exceeds the lost node's replica count.
 */
const UNEVEN_MOVEMENT_BOUND = 1.5

/** Asserts that no node far exceeds its share. Failure domains may make the shares unequal. */
function assertShares(
  layout: readonly PlanShard[],
  nodes: readonly PlacementNode[],
  replicas: number,
): void {
  const shares = new FailureDomains(nodes, replicas).targets(layout.length, replicas)
  const loads = loadsOf(layout, nodes)
  shares.forEach((share, at) => {
    assert.ok(
      loads[at]! <= Math.max(Math.ceil(share), share * LOAD_BOUND),
      `${loads[at]} of ${share}`,
    )
  })
  assert.equal(sumOf(loads), layout.length * replicas)
}

describe('a plan', () => {
  it('for a balanced layout is empty', () => {
    for (const [count, shards, replicas, zones] of EVEN_CLUSTERS) {
      const nodes = nodesOf(count, zones)
      assert.deepEqual(planOf(placed(shards, nodes, replicas), nodes, replicas), [])
    }
  })

  for (const [count, shards, replicas, zones] of EVEN_CLUSTERS) {
    it(`for a node that joins ${count} in ${zones} zones moves only its share and stays balanced`, () => {
      const before = placed(shards, nodesOf(count, zones), replicas)
      const nodes = nodesOf(count + 1, zones)
      const moves = planOf(before, nodes, replicas)
      const minimum = (shards * replicas) / (count + 1)
      assert.ok(
        moves.length <= Math.ceil(minimum * MOVEMENT_BOUND),
        `${moves.length} moves, minimum ${minimum}`,
      )
      const after = afterMoves(before, moves)
      assertShares(after, nodes, replicas)
      const loads = loadsOf(after, nodes)
      const share = new FailureDomains(nodes, replicas).targets(shards, replicas).at(-1)!
      assert.ok(loads.at(-1)! >= Math.floor(share), 'the new node has its share')
      if (zones === 0) assert.ok(peakOverMean(loads) <= LOAD_BOUND)
    })

    if (count > replicas) {
      it(`after the repair of one of ${count} nodes in ${zones} zones has few moves`, () => {
        const all = nodesOf(count, zones)
        const before = placed(shards, all, replicas)
        for (const gone of [0, Math.floor(count / 2), count - 1]) {
          const nodes = all.filter((_, index) => index !== gone)
          const minimum = loadsOf(before, all)[gone]!
          const whole = repaired(before, all, all[gone]!.id, replicas)
          const moves = planOf(whole, nodes, replicas)
          assert.ok(
            minimum + moves.length <= Math.ceil(minimum * MOVEMENT_BOUND),
            `${moves.length} moves after ${minimum} repairs`,
          )
          const after = afterMoves(whole, moves)
          assertShares(after, nodes, replicas)
          if (zones === 0) assert.ok(peakOverMean(loadsOf(after, nodes)) <= LOAD_BOUND)
        }
      })
    }
  }

  it('is close to the minimum number of moves in clusters of any size', async () => {
    const anyCluster = fc.record({
      count: fc.integer({ min: 7, max: 1000 }),
      perNode: fc.integer({ min: 4, max: 12 }),
      zones: fc.constantFrom(0, 3, 4, 7),
      gone: fc.nat(),
    })
    await fc.assert(
      fc.property(anyCluster, ({ count, perNode, zones, gone }) => {
        const all = nodesOf(count, zones)
        const before = placed(count * perNode, all, 3)
        const more = nodesOf(count + 1, zones)
        const joining = planOf(before, more, 3)
        const share = (count * perNode * 3) / (count + 1)
        assert.ok(joining.length <= Math.ceil(share * MOVEMENT_BOUND))
        assertShares(afterMoves(before, joining), more, 3)
        const leavingNode = all[gone % count]!.id
        const remaining = all.filter(({ id }) => id !== leavingNode)
        const whole = repaired(before, all, leavingNode, 3)
        const leaving = planOf(whole, remaining, 3)
        const had = loadsOf(before, all)[gone % count]!
        const isEven = zones === 0 || remaining.length % zones === 0
        const bound = isEven ? MOVEMENT_BOUND : UNEVEN_MOVEMENT_BOUND
        assert.ok(had + leaving.length <= Math.ceil(had * bound), `${leaving.length} after ${had}`)
        assertShares(afterMoves(whole, leaving), remaining, 3)
      }),
      runs(10),
    )
  })

  it('stays within its bounds over a long sequence of joins and removals', () => {
    const replicas = 3
    let nodes = nodesOf(12)
    let layout = placed(480, nodes, replicas)
    let moved = 0
    let minimum = 0
    for (let round = 0; round < 60; round++) {
      const [leavingNode] = nodes
      if (round % 3 === 2) {
        const left = layout.filter((shard) => shard.nodes.includes(leavingNode!.id)).length
        layout = repaired(layout, nodes, leavingNode!.id, replicas)
        nodes = nodes.slice(1)
        minimum += left
        moved += left
      } else {
        nodes = [...nodes, { id: nodeId(100 + round), capacity: 1, labels: {} }]
        minimum += (480 * replicas) / nodes.length
      }
      const moves = planOf(layout, nodes, replicas)
      moved += moves.length
      layout = afterMoves(layout, moves)
      assert.ok(peakOverMean(loadsOf(layout, nodes)) <= LOAD_BOUND, `round ${round}`)
    }
    assert.ok(moved <= minimum * MOVEMENT_BOUND, `${moved} moved, minimum ${minimum}`)
  })

  it('converges, in steps that satisfy the failure domains', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 4, max: 9 }), fc.constantFrom(2, 3, 4), (count, zones) => {
        const nodes = nodesOf(count, zones)
        const domains = new FailureDomains(nodes, 3)
        const before = placed(40, nodes.slice(0, -1), 3)
        const layout = new Map(before.map(({ shard, nodes: ids }) => [shard, [...ids]]))
        const isInOrder = (ids: readonly NodeId[]): boolean => {
          const members = ids.map((id) => id - 1)
          return members.every((node, at) => domains.allows(members, at, node))
        }
        fc.pre(before.every(({ nodes: ids }) => isInOrder(ids)))
        const moves = planOf(before, nodes, 3)
        for (const { shard, from, to } of moves) {
          const ids = layout.get(shard)!
          ids.splice(ids.indexOf(from), 1, to)
          assert.ok(isInOrder(ids), `shard ${shard}: ${ids.join(' ')}`)
        }
        assert.deepEqual(planOf(afterMoves(before, moves), nodes, 3), [])
      }),
    )
  })

  it('moves nothing to a node that accepts no replicas, and converges without it', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 4, max: 9 }),
        fc.integer({ min: 5, max: 60 }),
        (count, shards) => {
          const nodes = nodesOf(count)
          const full = nodeId(2)
          const takes = (node: NodeId): boolean => node !== full
          const before = placed(shards, nodes.slice(2), 2)
          const moves = planOf(before, nodes, 2, takes)
          assert.ok(moves.every(({ to }) => to !== full))
          assert.deepEqual(planOf(afterMoves(before, moves), nodes, 2, takes), [])
        },
      ),
    )
  })

  it('balances bytes when replica counts are already balanced, and then converges', () => {
    const nodes = nodesOf(4)
    const GIB = 2 ** 30
    // Node 1 has the large shards.
    const before = placed(40, nodes, 1).map((shard) => ({
      ...shard,
      bytes: shard.nodes[0] === nodeId(1) ? 4 * GIB : GIB,
    }))
    const after = afterMoves(before, planOf(before, nodes, 1))
    const bytes = nodes.map(({ id }) => {
      return sumOf(after.filter((shard) => shard.nodes.includes(id)).map((shard) => shard.bytes))
    })
    assert.ok(Math.max(...bytes) <= (sumOf(bytes) / 4) * 1.1, bytes.join(' '))
    assert.ok(loadsOf(after, nodes).every((load) => load >= 9 && load <= 11))
    assert.deepEqual(planOf(after, nodes, 1), [])
  })
})
