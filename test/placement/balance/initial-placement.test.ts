import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { nodeId } from '../../../src/base/ids.ts'
import { FailureDomains } from '../../../src/placement/balance/failure-domains.ts'
import { initialPlacement } from '../../../src/placement/balance/initial-placement.ts'
import {
  anyNodes,
  equalStarts,
  EVEN_CLUSTERS,
  LOAD_BOUND,
  loadsOf,
  nodesOf,
  peakOverMean,
  placed,
} from '../samples.ts'

describe('initial placement', () => {
  it('gives the layouts of 0.1.0, because it runs again when a placement log is replayed', () => {
    const digest = createHash('sha256')
    for (const count of [1, 2, 3, 4, 5, 7, 12]) {
      const equal = Array.from({ length: count }, (_, index) => {
        return { id: nodeId(index + 1), capacity: 1, labels: {} }
      })
      const mixed = equal.map(({ id }, index) => {
        const labels = { zone: `z${index % 3}`, host: `h${index >> 1}` }
        return { id, capacity: 1 + (index % 3), labels }
      })
      for (const shards of [1, 2, 8, 32, 100]) {
        for (const replicas of [1, 3, 5]) {
          for (const nodes of [equal, mixed]) {
            digest.update(JSON.stringify(initialPlacement(equalStarts(shards), nodes, replicas)))
          }
        }
      }
    }
    const recorded = '16ed6d12a596b25a5d6f98adab94afe68b4212bb4b9f28e2a988db44f0c66b27'
    assert.equal(digest.digest('hex'), recorded)
  })

  for (const [count, shards, replicas, zones] of EVEN_CLUSTERS) {
    it(`spreads ${shards} × ${replicas} over ${count} nodes in ${zones} zones evenly`, () => {
      const nodes = nodesOf(count, zones)
      const layout = placed(shards, nodes, replicas)
      assert.ok(peakOverMean(loadsOf(layout, nodes)) <= LOAD_BOUND)
      const leaders = layout.map((shard) => ({ nodes: shard.nodes.slice(0, 1) }))
      assert.ok(peakOverMean(loadsOf(leaders, nodes)) <= LOAD_BOUND, 'leaders')
      for (const shard of layout) {
        assert.equal(new Set(shard.nodes).size, replicas)
        if (zones >= replicas) {
          assert.equal(new Set(shard.nodes.map((id) => (id - 1) % zones)).size, replicas)
        }
      }
    })
  }

  it('does not depend on the order of the nodes', async () => {
    const starts = equalStarts(40)
    await fc.assert(
      fc.property(
        anyNodes.chain((nodes) =>
          fc.tuple(
            fc.constant(nodes),
            fc.shuffledSubarray(nodes, { minLength: nodes.length, maxLength: nodes.length }),
          ),
        ),
        fc.integer({ min: 1, max: 5 }),
        ([nodes, shuffled], replicas) => {
          assert.deepEqual(
            initialPlacement(starts, shuffled, replicas),
            initialPlacement(starts, nodes, replicas),
          )
        },
      ),
    )
  })

  it('places as many replicas as possible on any set of nodes, at most one per node', async () => {
    await fc.assert(
      fc.property(anyNodes, fc.integer({ min: 1, max: 5 }), (nodes, replicas) => {
        for (const preferred of initialPlacement(equalStarts(20), nodes, replicas)) {
          assert.equal(preferred.length, Math.min(replicas, nodes.length))
          assert.equal(new Set(preferred).size, preferred.length)
        }
      }),
    )
  })

  it('gives nodes load in proportion to capacity', () => {
    const nodes = nodesOf(12).map((node) => ({ ...node, capacity: node.id <= 4 ? 4 : 1 }))
    const loads = loadsOf(placed(600, nodes, 3), nodes)
    for (const [index, load] of loads.entries()) {
      const fair = (1800 * nodes[index]!.capacity) / 24
      assert.ok(Math.abs(load - fair) <= 0.05 * fair, `node ${index + 1}: ${load} of ${fair}`)
    }
  })

  it('gives failure domains precedence over load, and balances the other nodes', () => {
    // Zone 0 is a single node: it must hold a replica of everything.
    const nodes = nodesOf(7).map((node) => ({
      ...node,
      labels: { zone: node.id === 1 ? 'a' : node.id <= 4 ? 'b' : 'c' },
    }))
    const loads = loadsOf(placed(90, nodes, 3), nodes)
    assert.equal(loads[0], 90)
    for (const load of loads.slice(1)) assert.ok(Math.abs(load - 30) <= 1, loads.join(' '))
  })

  it('puts at most two of three replicas into one of two zones, on different hosts', () => {
    const nodes = nodesOf(8, 2).map((node) => ({
      ...node,
      labels: { ...node.labels, host: `host-${node.id >> 2}` },
    }))
    for (const shard of placed(64, nodes, 3)) {
      const hosts = shard.nodes.map((id) => JSON.stringify(nodes[id - 1]!.labels))
      assert.equal(new Set(shard.nodes.map((id) => (id - 1) % 2)).size, 2)
      assert.equal(new Set(hosts).size, 3)
    }
  })

  it('satisfies the limits of every level whenever the labels allow it', async () => {
    await fc.assert(
      fc.property(anyNodes, (nodes) => {
        // Distinct zones are always possible here: limits of zones do not depend on other labels.
        const zoned = nodes.map((node) => ({
          ...node,
          labels: node.labels['zone'] ? { zone: node.labels['zone'] } : {},
        }))
        const domains = new FailureDomains(zoned, 3)
        const indexOf = new Map(zoned.map(({ id }, index) => [id, index]))
        for (const preferred of initialPlacement(equalStarts(30), zoned, 3)) {
          const members = preferred.map((id) => indexOf.get(id)!)
          members.forEach((node, at) => assert.ok(domains.allows(members, at, node)))
        }
      }),
    )
  })
})
