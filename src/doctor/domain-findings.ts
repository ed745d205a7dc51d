/** `kvctl doctor` rules for failure domains. */
import type { wire } from '../net/wire/protobuf.ts'
import { counted } from '../syntax/counted.ts'
import {
  finding,
  findingForShards,
  lastFailure,
  listed,
  votersOf,
  type Cluster,
  type Finding,
  DOMAINS,
  type Shard,
} from './finding.ts'

type Reported = wire.DomainFinding.$Properties

export function domainFindings(cluster: Cluster): Finding[] {
  const { domains } = cluster.status
  if (domains == null) return sharedDomains(cluster)
  return [
    ...(domains.shared ?? []).map((each) => violation(each, domains.sharingAllowed === true)),
    ...(domains.blocked ?? []).map((each) => blockedRepair(each, lastFailure(cluster))),
  ]
}

function violation(reported: Reported, isAllowed: boolean): Finding {
  const { label, count } = reported
  const remedy = `Placement separates them as soon as a node in another ${label} is available.`
  return finding('warning', `${label}-shared`, {
    shards: reported.shards ?? [],
    problem: `${subjectOf(reported)} ${count === 1 ? 'has' : 'have'} several replicas in one ${label}${isAllowed ? ', which the cluster permits' : ''}`,
    impact: `Losing one ${label} may make them unavailable.`,
    advice: remedy,
    next: 'kvctl placement show',
  })
}

function blockedRepair(reported: Reported, since: number): Finding {
  const { label } = reported
  return finding('warning', 'repair-blocked', {
    shards: reported.shards ?? [],
    problem: `repair of ${subjectOf(reported)} is waiting for a node in another ${label}`,
    since,
    impact: 'Until then they have fewer replicas than configured.',
    advice:
      `Restore the missing ${label} or add one. To repair on the remaining nodes instead, run ` +
      `"kvctl config set allowSharedDomains=1"; losing one ${label} may then cost a quorum.`,
    next: 'kvctl node list',
  })
}

/** For example `8 shards and the placement group`. */
function subjectOf({ count, shards }: Reported): string {
  const group = shards?.includes(0) === true ? ['the placement group'] : []
  const others = (count ?? 0) - group.length
  return [...(others > 0 ? [counted(others, 'shard')] : []), ...group].join(' and ')
}

/** Derives violations from the listings, if the status does not report them. */
function sharedDomains({ nodes, shards }: Cluster): Finding[] {
  return DOMAINS.flatMap((domain) => {
    const places = new Map(nodes.map(({ id, labels }) => [id ?? 0, labels?.[domain]]))
    const values = new Set([...places.values()].filter((value) => value !== undefined))
    if (values.size < 2) return []
    const isShared = (shard: Shard): boolean => {
      const used = votersOf(shard)
        .map((node) => places.get(node))
        .filter((place) => place !== undefined)
      const distinct = used.filter((place, at) => used.indexOf(place) === at)
      return distinct.length < Math.min(used.length, values.size)
    }
    return findingForShards(shards.filter(isShared), (ids) =>
      finding('warning', `${domain}-shared`, {
        shards: ids,
        problem: `${listed(ids, 'have')} several replicas in one ${domain}, although another ${domain} is available`,
        impact: `Losing one ${domain} may make them unavailable.`,
        advice: `Move a replica to a node in another ${domain}.`,
        next: `kvctl shard show ${ids[0]!}`,
      }),
    )
  })
}
