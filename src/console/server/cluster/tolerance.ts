/** Computes how many further failures the cluster survives in the worst case. */
import type { Tolerance } from '../../api/cluster.ts'
import type { Node, Snapshot } from './snapshot.ts'

/** The failure-domain labels, outermost first. A name is unique only within the outer domains. */
const LABELS = ['zone', 'rack', 'host']

/** A Raft group: its voters that are up, and how many of them it can lose. */
interface Group {
  readonly live: readonly number[]
  readonly spare: number
}

export function toleranceOf({ map, nodes, shards }: Snapshot): Tolerance {
  const groupOf = (voters: readonly number[]): Group => {
    const live = voters.filter((id) => nodes.get(id)?.isUp)
    return { live, spare: live.length - (Math.floor(voters.length / 2) + 1) }
  }
  const groups = shards.map(({ replicas }) =>
    groupOf(replicas.filter(({ isLearner }) => !isLearner).map(({ node }) => node)),
  )
  if (map.status.placementNodes.length > 0) groups.push(groupOf(map.status.placementNodes))
  const minimum = (count: (group: Group) => number): number =>
    groups.length === 0 ? 0 : groups.reduce((min, group) => Math.min(min, count(group)), Infinity)
  const members = [...nodes.values()]
  const labels = LABELS.filter((label) => members.every(({ info }) => info.labels?.[label]))
  const domains = labels.map((label) => {
    const domainOf = new Map(members.map((node) => [node.id, domainName(node, label)]))
    return { label, count: minimum((group) => domainsToSpare(group, domainOf)) }
  })
  return { nodes: minimum(({ spare }) => spare), domains }
}

function domainName({ info }: Node, label: string): string {
  const path = LABELS.slice(0, LABELS.indexOf(label) + 1)
  return JSON.stringify(path.map((each) => info.labels?.[each]))
}

/** The domains with the most voters fail first. */
function domainsToSpare({ live, spare }: Group, domainOf: ReadonlyMap<number, string>): number {
  const names = live.map((id) => domainOf.get(id))
  const sizes = names.map(() => 0)
  for (const name of names) sizes[names.indexOf(name)]!++
  let lost = 0
  const fatal = sizes.sort((a, b) => b - a).findIndex((size) => (lost += size) > spare)
  return Math.max(0, fatal)
}
