import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId } from '../../../src/base/ids.ts'
import {
  DomainRoom,
  DomainRule,
  type LabeledNode,
} from '../../../src/placement/balance/domain-rule.ts'
import { initialPlacement } from '../../../src/placement/balance/initial-placement.ts'
import { anyNodes, equalStarts } from '../samples.ts'
import { runs } from '../../properties.ts'

/** Nodes 1, 2, … from words such as `a/1`, for zone a and host 1. Either part may be empty. */
function nodesOf(words: string): LabeledNode[] {
  return words.split(' ').map((word, at) => {
    const [zone, host] = word.split('/')
    return { id: nodeId(at + 1), labels: { ...(zone ? { zone } : {}), ...(host ? { host } : {}) } }
  })
}

function limitsOf(words: string, replicas: number): string | undefined {
  const rule = DomainRule.of(nodesOf(words), replicas)
  const limits = rule?.levels.map(({ label, limit }) => `${limit} per ${label}`)
  return rule && `${rule.capacity}: ${limits!.join(', ')}`
}

describe('the failure-domain rule', () => {
  it('does not apply without labels, or on a single host', () => {
    assert.equal(limitsOf('/ / /', 3), undefined)
    assert.equal(limitsOf('a/1 a/1 a/1', 3), undefined)
  })

  it('permits one replica per host, even if there are too few hosts', () => {
    assert.equal(limitsOf('/1 /1 /2 /3', 3), '3: 1 per host')
    assert.equal(limitsOf('/1 /1 /2 /2', 3), '2: 1 per host')
  })

  it('treats a node without a label as a domain of its own', () => {
    assert.equal(limitsOf('a/ / / /', 3), '3: 1 per zone')
    assert.equal(limitsOf('a/1 /2 /2 /3', 3), '3: 1 per zone, 1 per host')
    assert.equal(limitsOf('/1 /1 / /', 3), '3: 1 per host')
  })

  it('does not let a node without a zone lower the limit of the zones', () => {
    assert.equal(limitsOf('a/1 a/2 b/3 b/4 /5', 3), '3: 2 per zone, 1 per host')
  })

  it('permits as few replicas per zone as distinct hosts allow', () => {
    assert.equal(limitsOf('a/ a/ b/ c/', 3), '3: 1 per zone')
    assert.equal(limitsOf('a/1 a/2 b/3 b/4', 3), '3: 2 per zone, 1 per host')
    assert.equal(limitsOf('a/1 a/2 a/3', 3), '3: 3 per zone, 1 per host')
    assert.equal(limitsOf('a/1 a/1 b/2 b/2 c/3 c/4 c/5', 5), '5: 3 per zone, 1 per host')
  })

  it('is satisfied by the initial shards, with as many replicas as it permits', async () => {
    await fc.assert(
      fc.property(anyNodes, fc.integer({ min: 1, max: 5 }), (nodes, replicas) => {
        const rule = DomainRule.of(nodes, replicas)
        fc.pre(rule !== undefined)
        for (const members of initialPlacement(equalStarts(8), nodes, replicas, rule)) {
          assert.deepEqual([members.length, rule.violation(members)], [rule.capacity, undefined])
        }
      }),
    )
  })

  it('finds by counting exactly the shards for which trying every node finds no target', async () => {
    const anyCase = anyNodes.chain((nodes) => {
      const ids = nodes.map(({ id }) => id)
      const members = fc.subarray(ids, { maxLength: Math.min(5, ids.length) })
      return fc.tuple(fc.constant(nodes), fc.subarray(ids), members, fc.integer({ min: 1, max: 5 }))
    })
    await fc.assert(
      fc.property(anyCase, ([nodes, available, members, replicas]) => {
        const rule = DomainRule.of(nodes, replicas)
        fc.pre(rule !== undefined)
        const free = available.filter((node) => !members.includes(node))
        const isBlocked = free.length > 0 && free.every((node) => rule.conflict(members, node))
        assert.equal(
          new DomainRoom(rule, available).blockingLabel(members) !== undefined,
          isBlocked,
        )
      }),
      runs(500),
    )
  })
})
