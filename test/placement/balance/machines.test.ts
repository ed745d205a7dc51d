/** Initial placement on nodes that share machines, against a search of all sets. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { nodeId, TOKEN_END } from '../../../src/base/ids.ts'
import { DomainRule } from '../../../src/placement/balance/domain-rule.ts'
import {
  initialCopysets,
  initialPlacement,
} from '../../../src/placement/balance/initial-placement.ts'
import { runs } from '../../properties.ts'

const STARTS = Array.from({ length: 12 }, (_, i) => Math.floor((i * TOKEN_END) / 12))

/** A machine has one to three nodes, and one kind of labels. */
const aMachine = fc.record({
  nodes: fc.integer({ min: 1, max: 3 }),
  zone: fc.constantFrom(undefined, undefined, 'east', 'west'),
  isNamed: fc.constantFrom(false, false, true),
})

function subsets<Item>(items: readonly Item[], size: number): Item[][] {
  if (size === 0) return [[]]
  return items.flatMap((item, i) =>
    subsets(items.slice(i + 1), size - 1).map((rest) => [item, ...rest]),
  )
}

describe('the machines of unlabeled nodes', () => {
  it('hold as few replicas of a shard as the labels allow, and cost no replica', async () => {
    const machines = fc.array(aMachine, { minLength: 2, maxLength: 4 })
    const place = fc.constantFrom(initialPlacement, initialCopysets)
    await fc.assert(
      fc.property(machines, fc.constantFrom(3, 5), place, (machines, replicas, place) => {
        const nodes = machines
          .flatMap(({ nodes: count, zone, isNamed }, machine) => {
            const labels = { ...(zone && { zone }), ...(isNamed && { host: `m${machine}` }) }
            return Array.from({ length: count }, () => ({ machine, labels, capacity: 1 }))
          })
          .map((node, i) => ({ ...node, id: nodeId(i + 1) }))
        const addressed = nodes.map((node) => ({
          ...node,
          addresses: { rpc: `10.0.0.${node.machine}:${7400 + node.id}` },
        }))
        const rule = DomainRule.of(nodes, replicas)
        const size = place(STARTS, nodes, replicas, rule)[0]!.length
        const mostOnOne = (set: readonly number[]): number =>
          Math.max(
            ...machines.map((_, at) => set.filter((id) => nodes[id - 1]!.machine === at).length),
          )
        const ids = nodes.map(({ id }) => id)
        const permitted = subsets(ids, size).filter((set) => rule?.violation(set) === undefined)
        const least = Math.min(...permitted.map(mostOnOne))
        for (const set of place(STARTS, addressed, replicas, rule)) {
          assert.equal(new Set(set).size, size)
          assert.equal(rule?.violation(set), undefined)
          assert.equal(mostOnOne(set), least)
        }
      }),
      runs(200),
    )
  })
})
