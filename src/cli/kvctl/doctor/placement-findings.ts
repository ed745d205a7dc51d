/** What `kvctl doctor` finds in the placement of replicas and leaders. */
import { DOMAINS, type Node } from '../kinds/node.ts'
import type { Shard } from '../kinds/shard.ts'
import { finding, listed, some, votersOf, type Cluster, type Finding } from './finding.ts'

export function placementFindings(cluster: Cluster): Finding[] {
  return [
    ...placementWithoutLeader(cluster),
    ...stoppedShards(cluster),
    ...weakShards(cluster),
    ...sharedDomains(cluster),
    ...crowdedLeaders(cluster),
    ...emptyNodes(cluster),
  ]
}

function placementWithoutLeader({ status }: Cluster): Finding[] {
  if ((status.placementLeader ?? 0) !== 0) return []
  return [
    finding('error', 'no-placement-leader', {
      problem: 'the placement group has no leader: nodes, shards and keyspaces cannot be changed',
      advice: 'Most of the first founding nodes must run and reach each other.',
      next: 'kvctl node list',
    }),
  ]
}

/** Nodes that placement believes to live; one that is leaving serves until it has left. */
function living(nodes: readonly Node[]): ReadonlySet<number> {
  const isAlive = ({ liveness }: Node): boolean => liveness === 'up'
  return new Set(nodes.filter(isAlive).map(({ id }) => id ?? 0))
}

function stoppedShards({ status, nodes, shards }: Cluster): Finding[] {
  const alive = living(nodes)
  const hasMajority = (shard: Shard): boolean => {
    const voters = votersOf(shard)
    return voters.filter((node) => alive.has(node)).length > voters.length / 2
  }
  const leaderless = shards.filter(({ leader, leaderUnknown }) => !leader && leaderUnknown !== true)
  const lost = shards.filter((shard) => !hasMajority(shard))
  const idle = leaderless.filter(hasMajority)
  const dead = [...new Set(lost.flatMap(votersOf))].filter((node) => !alive.has(node)).sort()
  return [
    ...some(lost, (ids) =>
      finding('error', 'majority-lost', {
        shards: ids,
        nodes: dead,
        problem: `${listed(ids)} cannot be written: most of the replicas are on nodes that do not answer`,
        advice: `Start one of these nodes again: ${dead.join(' ')}. If they are gone for good, use "kvctl shard recover".`,
        next: `kvctl shard show ${ids[0]!}`,
      }),
    ),
    ...some(
      shards.filter(({ leaderUnknown }) => leaderUnknown === true),
      (ids) =>
        finding('warning', 'leader-unknown', {
          shards: ids,
          problem: `node ${status.nodeId ?? 0} does not know the leader of ${listed(ids)}`,
          advice: 'It hears too few other nodes. Ask again by another one, with --endpoints.',
          next: 'kvctl node list',
        }),
    ),
    ...some(idle, (ids) =>
      finding('error', 'no-leader', {
        shards: ids,
        problem: `${listed(ids, 'have')} no leader, though most of the replicas are on nodes that run`,
        advice: 'An election takes a second or two. If it lasts, look at the logs of these nodes.',
        next: `kvctl shard show ${ids[0]!} --watch`,
      }),
    ),
  ]
}

function weakShards({ status, nodes, shards }: Cluster): Finding[] {
  const alive = living(nodes)
  const wanted = status.replicasWanted ?? 0
  const isAtLimit = (shard: Shard): boolean => {
    const voters = votersOf(shard)
    const left = voters.filter((node) => alive.has(node)).length
    return left < voters.length && left === Math.floor(voters.length / 2) + 1
  }
  return [
    ...some(shards.filter(isAtLimit), (ids) =>
      finding('warning', 'next-failure-stops', {
        shards: ids,
        problem: `${listed(ids, 'have')} just a majority left: the next node that fails stops them`,
        advice: 'Bring the missing nodes back before you stop any other.',
        next: 'kvctl placement show',
      }),
    ),
    ...some(
      shards.filter((shard) => votersOf(shard).length < wanted),
      (ids) =>
        finding('warning', 'few-replicas', {
          shards: ids,
          problem: `${listed(ids, 'have')} fewer than the ${wanted} replicas that are wanted`,
          advice: 'The cluster was founded with too few nodes for more.',
          next: 'kvctl placement show',
        }),
    ),
  ]
}

function sharedDomains({ nodes, shards }: Cluster): Finding[] {
  return DOMAINS.flatMap((domain) => {
    const places = new Map(nodes.map(({ id, labels }) => [id ?? 0, labels?.[domain]]))
    const values = new Set([...places.values()].filter((value) => value !== undefined))
    const isShared = (shard: Shard): boolean => {
      const used = votersOf(shard).flatMap((node) => places.get(node) ?? [])
      return new Set(used).size < Math.min(used.length, values.size)
    }
    return some(shards.filter(isShared), (ids) =>
      finding('warning', `${domain}-shared`, {
        shards: ids,
        problem: `${listed(ids, 'have')} several replicas in one ${domain}, though there are others`,
        advice: `The loss of one ${domain} may stop them.`,
        next: `kvctl shard show ${ids[0]!}`,
      }),
    )
  })
}

/** Whether the node lives, and shall hold data. */
function isMember({ liveness, intent }: Node): boolean {
  return liveness === 'up' && intent === 'member'
}

/** A node leads too much if it has twice its part and at least this many more. */
const LEADERS_MORE = 4

function crowdedLeaders({ nodes, shards }: Cluster): Finding[] {
  const up = nodes.filter(isMember)
  const fair = shards.length / (up.length || 1)
  return up.flatMap(({ id = 0, leaders }) => {
    const led = leaders ?? 0
    if (led < 2 * fair || led < fair + LEADERS_MORE) return []
    return finding('note', 'leaders-crowded', {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} leads ${led} of ${shards.length} shards`,
      advice:
        'After a restart leaders spread again by themselves, within some seconds. Where nodes share too few processors, one leads all busy shards on purpose.',
      next: 'kvctl placement show --watch',
    })
  })
}

function emptyNodes({ nodes, shards }: Cluster): Finding[] {
  const empty = nodes.filter((node) => isMember(node) && !node.replicas)
  if (shards.length === 0) return []
  return empty.map(({ id = 0 }) =>
    finding('note', 'node-empty', {
      nodes: [id ?? 0],
      problem: `node ${id ?? 0} has no replicas`,
      advice: 'It answers clients, and holds no data.',
      next: 'kvctl placement show',
    }),
  )
}
