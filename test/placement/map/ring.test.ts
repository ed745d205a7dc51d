import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { AssertionError } from '../../../src/base/assert.ts'
import { nodeId, TOKEN_END, type NodeId } from '../../../src/base/ids.ts'
import type { PlacementNode } from '../../../src/placement/balance/failure-domains.ts'
import { FailureDomains } from '../../../src/placement/balance/failure-domains.ts'
import { Ring } from '../../../src/placement/map/ring.ts'
import { anyNodes, nodesOf, sumOf } from '../samples.ts'

const anyToken = fc.nat(TOKEN_END - 1)

/**
 * The preference list of a range that starts at `token`, ignoring load: the first `count` nodes
 * clockwise that are in distinct failure domains. It is shorter only if there are fewer nodes.
 */
function preferenceList(ring: Ring, token: number, count: number): readonly NodeId[] {
  const domains = new FailureDomains(ring.nodes, count)
  const chosen: number[] = []
  const wanted = Math.min(count, ring.nodes.length)
  for (let levels = domains.limits.length; chosen.length < wanted; levels--) {
    const first = ring.firstPoint(token)
    for (let step = 0; step < ring.pointNodes.length && chosen.length < wanted; step++) {
      const node = ring.pointNodes[(first + step) % ring.pointNodes.length]!
      if (domains.allows(chosen, -1, node, levels)) chosen.push(node)
    }
  }
  return chosen.map((node) => ring.nodes[node]!.id)
}

describe('the ring', () => {
  it('finds the first point at or after a token, wrapping around at the end', async () => {
    await fc.assert(
      fc.property(anyNodes, anyToken, (nodes, at) => {
        const { pointTokens } = new Ring(nodes)
        const found = new Ring(nodes).firstPoint(at)
        const expected = pointTokens.findIndex((point) => point >= at)
        assert.equal(found, Math.max(0, expected))
      }),
    )
  })

  it('gives each node points in proportion to its capacity, at least 64', () => {
    const nodes = [0.1, 1, 2.5].map((capacity, index) => ({
      id: nodeId(index + 1),
      capacity,
      labels: {},
    }))
    const { pointNodes } = new Ring(nodes)
    const counts = [0, 1, 2].map((node) => pointNodes.filter((owner) => owner === node).length)
    assert.deepEqual(counts, [64, 64, 160])
  })

  it('keeps the preference order of the other nodes when a node joins', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 40 }), anyToken, (count, at) => {
        const before = preferenceList(new Ring(nodesOf(count)), at, 3)
        const after = preferenceList(new Ring(nodesOf(count + 1)), at, 3)
        const old = after.filter((id) => id <= count)
        assert.deepEqual(old, before.slice(0, old.length))
      }),
    )
  })

  it('prefers distinct nodes, in distinct zones while there are enough', async () => {
    await fc.assert(
      fc.property(anyNodes, anyToken, fc.integer({ min: 1, max: 5 }), (nodes, at, count) => {
        const preferred = preferenceList(new Ring(nodes), at, count)
        assert.equal(preferred.length, Math.min(count, nodes.length))
        assert.equal(new Set(preferred).size, preferred.length)
      }),
    )
    const zoned = nodesOf(12, 4)
    for (let at = 0; at < TOKEN_END; at += TOKEN_END / 50) {
      const zones = preferenceList(new Ring(zoned), at, 4).map((id) => (id - 1) % 4)
      assert.equal(new Set(zones).size, 4)
    }
  })

  it('requires at least one node', () => {
    assert.throws(() => new Ring([]), AssertionError)
  })
})

describe('failure domains', () => {
  const labelled = (...labels: PlacementNode['labels'][]): PlacementNode[] =>
    labels.map((own, index) => ({ id: nodeId(index + 1), capacity: 1, labels: own }))

  it('limit replicas per domain to the smallest number that allows full replication', () => {
    const zones = (...names: string[]) => labelled(...names.map((zone) => ({ zone })))
    assert.deepEqual(new FailureDomains(zones('a', 'b', 'c'), 3).limits, [1])
    assert.deepEqual(new FailureDomains(zones('a', 'a', 'b', 'b'), 3).limits, [2])
    assert.deepEqual(new FailureDomains(zones('a', 'b', 'b', 'b', 'b'), 4).limits, [3])
    assert.deepEqual(new FailureDomains(zones('a', 'a', 'a'), 3).limits, [3])
    assert.deepEqual(new FailureDomains(zones('a', 'b'), 3).limits, [1])
    assert.deepEqual(new FailureDomains(labelled({}, {}, {}), 3).limits, [])
  })

  it('with the same name in two zones are distinct', () => {
    const nodes = labelled(
      { zone: 'a', rack: '1' },
      { zone: 'b', rack: '1' },
      { zone: 'a', rack: '1' },
      { zone: 'a', rack: '2' },
    )
    const domains = new FailureDomains(nodes, 2)
    assert.ok(domains.allows([0], -1, 1))
    assert.ok(!domains.allows([0], -1, 2))
    assert.deepEqual(new FailureDomains(nodes, 3).limits, [2, 1])
    const three = new FailureDomains(nodes, 3)
    assert.ok(three.allows([0], -1, 3))
    assert.ok(!three.allows([0], -1, 2))
    assert.ok(three.allows([0], -1, 2, 1), 'racks left aside')
    assert.ok(three.allows([0, 1], 0, 2), 'in place of the first')
    assert.ok(!three.allows([0, 1], -1, 1), 'a node twice')
  })

  it('give targets that add up, stay within the limits, and follow capacity', async () => {
    await fc.assert(
      fc.property(
        anyNodes,
        fc.integer({ min: 1, max: 5 }),
        fc.nat(200),
        (nodes, replicas, shards) => {
          const targets = [...new FailureDomains(nodes, replicas).targets(shards, replicas)]
          const total = shards * Math.min(replicas, nodes.length)
          assert.ok(sumOf(targets) <= total + 1e-6)
          for (const target of targets) assert.ok(target >= 0 && target <= shards + 1e-6)
          // Without labels the only limit is one replica per node, so the targets add up and never
          // decrease with capacity.
          const plain = nodes.map((node) => ({ ...node, labels: {} }))
          const free = [...new FailureDomains(plain, replicas).targets(shards, replicas)]
          assert.ok(Math.abs(sumOf(free) - total) < 1e-6)
          for (const [a, left] of plain.entries()) {
            for (const [b, right] of plain.entries()) {
              if (left.capacity >= right.capacity) assert.ok(free[a]! >= free[b]! - 1e-9)
            }
          }
        },
      ),
    )
  })

  it('give a single-node zone exactly one replica of every shard', () => {
    const nodes = labelled(
      { zone: 'a' },
      { zone: 'b' },
      { zone: 'b' },
      { zone: 'c' },
      { zone: 'c' },
    )
    assert.deepEqual([...new FailureDomains(nodes, 3).targets(100, 3)], [100, 50, 50, 50, 50])
  })
})
