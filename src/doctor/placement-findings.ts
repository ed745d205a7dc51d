/** `kvctl doctor` rules for the placement of replicas and leaders. */
import {
  finding,
  lastFailure,
  listed,
  findingForShards,
  votersOf,
  type Cluster,
  type Finding,
  type Node,
  type Shard,
} from './finding.ts'
import { domainFindings } from './domain-findings.ts'
import { hasMajority, liveNodeIds } from './recovery-findings.ts'

export function placementFindings(cluster: Cluster): Finding[] {
  return [
    ...leaderlessShards(cluster),
    ...underReplicatedShards(cluster),
    ...domainFindings(cluster),
    ...unbalancedLeaders(cluster),
    ...emptyNodes(cluster),
  ]
}

function leaderlessShards(cluster: Cluster): Finding[] {
  const { status, shards } = cluster
  const alive = liveNodeIds(cluster)
  const leaderless = shards.filter(({ leader, leaderUnknown }) => !leader && leaderUnknown !== true)
  const idle = leaderless.filter((shard) => hasMajority(votersOf(shard), alive))
  return [
    ...findingForShards(
      shards.filter(({ leaderUnknown }) => leaderUnknown === true),
      (ids) =>
        finding('warning', 'leader-unknown', {
          shards: ids,
          problem: `node ${status.nodeId ?? 0} does not know the leader of ${listed(ids)}`,
          impact: 'Requests to these shards may fail on that node.',
          advice: 'It is in contact with too few nodes. Query a different node with --endpoints.',
          next: 'kvctl node list',
        }),
    ),
    ...findingForShards(idle, (ids) =>
      finding('error', 'no-leader', {
        shards: ids,
        problem: `${listed(ids, 'have')} no leader, although a majority of replicas is on live nodes`,
        impact: 'Requests to these shards wait until a leader is elected.',
        advice: "An election takes a second or two. If this persists, check those nodes' logs.",
        next: `kvctl shard show ${ids[0]!} --watch`,
      }),
    ),
  ]
}

function underReplicatedShards(cluster: Cluster): Finding[] {
  const { status, shards } = cluster
  const alive = liveNodeIds(cluster)
  const wanted = status.replicasWanted ?? 0
  const isAtLimit = (shard: Shard): boolean => {
    const voters = votersOf(shard)
    const left = voters.filter((node) => alive.has(node)).length
    return left < voters.length && left === Math.floor(voters.length / 2) + 1
  }
  return [
    ...findingForShards(shards.filter(isAtLimit), (ids) =>
      finding('warning', 'next-failure-stops', {
        shards: ids,
        problem: `${listed(ids, 'have')} a bare quorum`,
        since: lastFailure(cluster),
        impact: 'One more node failure causes an outage.',
        advice: 'Restore the missing nodes before stopping any other node.',
        next: 'kvctl placement show',
      }),
    ),
    ...findingForShards(
      shards.filter((shard) => votersOf(shard).length < wanted),
      (ids) =>
        finding('warning', 'few-replicas', {
          shards: ids,
          problem: `${listed(ids, 'have')} fewer than the configured ${wanted} replicas`,
          impact: 'They survive fewer failures than intended.',
          advice: 'Each replica needs a separate node and host. Add one if there are too few.',
          next: 'kvctl placement show',
        }),
    ),
  ]
}

/** Whether the node is up and eligible to host replicas. */
function isMember({ liveness, intent }: Node): boolean {
  return liveness === 'up' && intent === 'member'
}

/**
 * A node has too many leaders if it has twice its fair share, and at least this many above it. The
 * shards of one replica set belong on one node, so its largest set does not count.
 */
const EXCESS_LEADERS_MIN = 4

function unbalancedLeaders({ nodes, shards }: Cluster): Finding[] {
  const up = nodes.filter(isMember)
  const fair = shards.length / (up.length || 1)
  const isExcess = (led: number): boolean => led >= Math.max(2 * fair, fair + EXCESS_LEADERS_MIN)
  return up.flatMap(({ id = 0, leaders }) => {
    const led = leaders ?? 0
    if (!isExcess(led) || !isExcess(led - largestSetLedBy(id ?? 0, shards))) return []
    return finding('note', 'leaders-crowded', {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} leads ${led} of ${shards.length} shards`,
      impact: 'It does more than its share of the work.',
      advice: 'Leaders rebalance automatically within seconds of a restart.',
      next: 'kvctl placement show --watch',
    })
  })
}

/** The most shards with the same voters that the node leads. */
function largestSetLedBy(node: number, shards: readonly Shard[]): number {
  const sets = new Map<string, number>()
  for (const shard of shards.filter(({ leader }) => leader === node)) {
    const key = votersOf(shard)
      .sort((a, b) => a - b)
      .join()
    sets.set(key, (sets.get(key) ?? 0) + 1)
  }
  return Math.max(0, ...sets.values())
}

function emptyNodes({ nodes, shards }: Cluster): Finding[] {
  const empty = nodes.filter((node) => isMember(node) && !node.replicas)
  if (shards.length === 0) return []
  return empty.map(({ id = 0 }) =>
    finding('note', 'node-empty', {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} has no replicas`,
      impact: 'It serves clients but stores no data.',
      advice: 'Placement moves replicas to it if balancing is on and the failure domains allow it.',
      next: 'kvctl placement show',
    }),
  )
}
