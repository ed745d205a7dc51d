/** What the scale scenario requires, in the benchmark and in its test. */
import type { Costs, Outcome } from './scenario.ts'

type Requirement = readonly [title: string, value: number, relation: '≤', bound: number]

/**
 * The size with whose costs a larger cluster is compared. Like 1,000, it is no multiple of the
 * replication factor, so it starts with several replicas on each node.
 */
export const BASE_NODES = 13

export function costRequirements(base: Costs, costs: Costs): Requirement[] {
  const { nodes, idle, transferring } = costs
  const packets = (operation: 'put' | 'get'): Requirement => {
    const bound = Math.max(1.25 * base[operation], base[operation] + 0.1)
    const title = `${nodes} nodes: packets for a ${operation}`
    return [title, costs[operation], '≤', Math.floor(bound * 1000) / 1000]
  }
  const heartbeats = transferring.mostHeartbeats / idle.heartbeats
  return [
    packets('put'),
    packets('get'),
    [`${nodes} nodes: most heartbeats of a coordinator / an idle node's`, heartbeats, '≤', 2],
  ]
}

export function faultRequirements({ outageMs, wrongKeys }: Outcome): Requirement[] {
  return [
    ['keys that lack an acknowledged write', wrongKeys.length, '≤', 0],
    ['outage when a node is lost, ms', outageMs.node, '≤', 3_000],
    ['outage when the placement leader is lost, ms', outageMs.placementLeader, '≤', 3_000],
    ['outage when a zone is lost, ms', outageMs.zone, '≤', 10_000],
  ]
}
