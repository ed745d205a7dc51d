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
  const addGroup = (replicas: Shard['replicas']): void => {
    const live: number[] = []
    let voters = 0
    for (const { node, learner } of replicas) {
      if (learner === true) continue
      voters++
      if (nodes.get(node ?? 0)?.isUp === true) live.push(node ?? 0)
    }
    const spare = live.length - (Math.floor(voters / 2) + 1)
    spareNodes = Math.min(spareNodes, spare)
    numbered.forEach((domainOf, at) => {
      spareDomains[at] = Math.min(spareDomains[at]!, domainsToSpare(live, spare, domainOf))
    })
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
  const domains = live.map((id) => domainOf.get(id))
  if (domains.every((domain, at) => domains.indexOf(domain) === at)) return Math.max(0, spare)
  const sizes = domains.map(() => 0)
  for (const domain of domains) sizes[domains.indexOf(domain)]!++
  let lost = 0
  const fatal = sizes.sort((a, b) => b - a).findIndex((size) => (lost += size) > spare)
  return Math.max(0, fatal)
}
