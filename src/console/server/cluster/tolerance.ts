/** Computes how many further failures the cluster survives in the worst case. */
import type { Tolerance } from '../../api/cluster.ts'
import type { Node, Shard, Snapshot } from './snapshot.ts'

/** The failure-domain labels, outermost first. A name is unique only within the outer domains. */
const LABELS = ['zone', 'rack', 'host']

export function toleranceOf({ map, nodes, shards }: Snapshot): Tolerance {
  const members = [...nodes.values()]
  const labels = LABELS.filter((label) => members.every(({ info }) => info.labels?.[label]))
  const numbered = labels.map((label) => domainNumbers(members, label))
  let spareNodes = Infinity
  const spareDomains = labels.map(() => Infinity)
  const live: number[] = []
  // Runs for every shard, so it allocates nothing in the common case.
  const addGroup = (replicas: Shard['replicas']): void => {
    let voters = 0
    let liveCount = 0
    for (const { node, learner } of replicas) {
      if (learner === true) continue
      voters++
      if (nodes.get(node ?? 0)?.isUp === true) live[liveCount++] = node ?? 0
    }
    if (live.length > liveCount) live.length = liveCount
    const spare = liveCount - (Math.floor(voters / 2) + 1)
    spareNodes = Math.min(spareNodes, spare)
    for (let at = 0; at < numbered.length; at++) {
      if (spareDomains[at] === 0) continue
      spareDomains[at] = Math.min(spareDomains[at]!, domainsToSpare(live, spare, numbered[at]!))
    }
  }
  for (const { replicas } of shards) addGroup(replicas)
  const { placementNodes } = map.status
  if (placementNodes.length > 0) addGroup(placementNodes.map((node) => ({ node })))
  const known = (count: number): number => (count === Infinity ? 0 : count)
  const domains = labels.map((label, at) => ({ label, count: known(spareDomains[at]!) }))
  return { nodes: known(spareNodes), domains }
}

/** For each node, the id of one node that stands for its domain. */
function domainNumbers(members: readonly Node[], label: string): Map<number, number> {
  const path = LABELS.slice(0, LABELS.indexOf(label) + 1)
  const nameOf = ({ info }: Node): string => JSON.stringify(path.map((each) => info.labels?.[each]))
  const numbers = new Map(members.map((node) => [nameOf(node), node.id]))
  return new Map(members.map((node) => [node.id, numbers.get(nameOf(node))!]))
}

/**
 * The domains with the most voters fail first.
 * @param live the voters of a Raft group that are up
 * @param spare how many of them the group can lose
 */
function domainsToSpare(
  live: readonly number[],
  spare: number,
  domainOf: ReadonlyMap<number, number>,
): number {
  if (!sharesDomain(live, domainOf)) return Math.max(0, spare)
  const domains = live.map((id) => domainOf.get(id))
  const sizes = domains.map(() => 0)
  for (const domain of domains) sizes[domains.indexOf(domain)]!++
  let lost = 0
  const fatal = sizes.sort((a, b) => b - a).findIndex((size) => (lost += size) > spare)
  return Math.max(0, fatal)
}

function sharesDomain(ids: readonly number[], domainOf: ReadonlyMap<number, number>): boolean {
  for (let at = 1; at < ids.length; at++) {
    const domain = domainOf.get(ids[at]!)
    for (let other = 0; other < at; other++) if (domainOf.get(ids[other]!) === domain) return true
  }
  return false
}
