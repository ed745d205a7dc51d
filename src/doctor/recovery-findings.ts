/** `kvctl doctor` rules for quorum loss: which procedure of docs/operations/recovery.md applies. */
import {
  finding,
  lastFailure,
  listed,
  findingForShards,
  votersOf,
  type Cluster,
  type Finding,
  type Shard,
} from './finding.ts'

export function recoveryFindings(cluster: Cluster): Finding[] {
  return [...placementWithoutLeader(cluster), ...shardsWithoutMajority(cluster)]
}

/** Ids of the nodes that are up, including draining nodes, which serve until they are removed. */
export function liveNodeIds({ nodes }: Cluster): ReadonlySet<number> {
  return new Set(nodes.filter(({ liveness }) => liveness === 'up').map(({ id }) => id ?? 0))
}

export function hasMajority(voters: readonly number[], alive: ReadonlySet<number>): boolean {
  return voters.filter((node) => alive.has(node)).length * 2 > voters.length
}

/** The nodes whose removal would be rejected, because one of their groups has no majority. */
export function unremovableNodes(cluster: Cluster): ReadonlySet<number> {
  if (isPlacementLost(cluster)) return new Set(cluster.nodes.map(({ id }) => id ?? 0))
  const alive = liveNodeIds(cluster)
  return new Set(
    cluster.shards.map(votersOf).flatMap((each) => (hasMajority(each, alive) ? [] : each)),
  )
}

/** What to do when no majority agrees on the time. */
export function timeAdvice(cluster: Cluster): string {
  const all = cluster.nodes.map(({ id }) => id ?? 0)
  return hasMajority(all, liveNodeIds(cluster))
    ? 'Correct the clocks of the nodes.'
    : 'Unresponsive nodes count toward this majority. Start them, or remove those that are lost.'
}

function isPlacementLost(cluster: Cluster): boolean {
  const { placementNodes, placementLeader, problems } = cluster.status
  const voters = placementNodes ?? []
  // A node outside the group may still name the last leader that it knew.
  const isLed = Boolean(placementLeader) && !problems?.some(({ kind }) => kind === 'no-reports')
  return !isLed && voters.length > 0 && !hasMajority(voters, liveNodeIds(cluster))
}

function placementWithoutLeader(cluster: Cluster): Finding[] {
  const isLost = isPlacementLost(cluster)
  if (!isLost && (cluster.status.placementLeader ?? 0) !== 0) return []
  return [
    finding('error', 'no-placement-leader', {
      problem: 'the placement group has no leader',
      since: lastFailure(cluster, cluster.status.placementNodes ?? []),
      impact: 'Nodes, shards and keyspaces cannot be changed, and no replica is repaired.',
      ...(isLost ? placementRecovery(cluster) : { advice: ELECTION, next: 'kvctl node list' }),
    }),
  ]
}

const ELECTION =
  'An election takes a few seconds. A sole placement node that starts alone waits for ' +
  '--node-down-after. If this persists, check that the placement nodes can reach each other.'

function placementRecovery(cluster: Cluster): Pick<Finding, 'nodes' | 'advice' | 'next'> {
  const alive = liveNodeIds(cluster)
  const voters = cluster.status.placementNodes ?? []
  const dead = sorted(voters.filter((node) => !alive.has(node)))
  const left = sorted(voters.filter((node) => alive.has(node)))
  const start = `Restart these placement nodes: ${dead.join(' ')}. If they are permanently lost,`
  const where = left.length === 1 ? `node ${left[0]!}` : `one of the nodes ${left.join(' ')}`
  const advice =
    left.length === 0
      ? `${start} no placement replica remains: bootstrap a new cluster and load a backup.`
      : `${start} stop ${where} and run "kvd placement-recover" on its data directory.`
  return { nodes: dead, advice, next: 'kvctl placement show' }
}

function shardsWithoutMajority(cluster: Cluster): Finding[] {
  const alive = liveNodeIds(cluster)
  const lost = cluster.shards.filter((shard) => !hasMajority(votersOf(shard), alive))
  const hasCopy = ({ replicas }: Shard): boolean =>
    (replicas ?? []).some(({ node }) => alive.has(node ?? 0))
  const isWaiting = isPlacementLost(cluster)
  const describe = (shards: readonly Shard[], isRecoverable: boolean): Finding[] =>
    findingForShards(shards, (ids) => {
      const dead = sorted([...new Set(shards.flatMap(votersOf))].filter((id) => !alive.has(id)))
      const first = isWaiting ? 'recover the placement group first, then ' : ''
      const otherwise = isRecoverable
        ? `${first}recover each shard with kvctl shard recover.`
        : 'no replica remains to recover from: bootstrap a new cluster and load a backup.'
      return finding('error', 'majority-lost', {
        shards: ids,
        nodes: dead,
        problem: `${listed(ids)} cannot accept writes: ${isRecoverable ? 'most' : 'all'} replicas are on unresponsive nodes`,
        since: lastFailure(cluster, dead),
        impact: 'Writes and strict reads of their keys fail.',
        advice: `Restart one of these nodes: ${dead.join(' ')}. If they are permanently lost, ${otherwise}`,
        next:
          isRecoverable && !isWaiting
            ? `kvctl shard recover ${ids[0]!} --plan`
            : `kvctl shard show ${ids[0]!}`,
      })
    })
  const withoutCopy = lost.filter((shard) => !hasCopy(shard))
  return [...describe(lost.filter(hasCopy), true), ...describe(withoutCopy, false)]
}

function sorted(ids: readonly number[]): number[] {
  return ids.toSorted((left, right) => left - right)
}
