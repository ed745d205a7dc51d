/** Decides whether a set of nodes can be stopped together. Has no side effects. */
import type { ClusterView, Shard } from './cluster.ts'

/** Maximum number of shards listed in a message; further ones are counted. */
const LISTED_SHARDS_MAX = 5

/**
 * The reasons why it is unsafe to stop these nodes now; empty if it is safe. Problems of the nodes
 * themselves do not count.
 */
export function reasonsAgainst(view: ClusterView, nodes: readonly number[]): readonly string[] {
  const { members, shards, replicasWanted, placementLeader, tasks } = view
  const others = members.filter(({ id }) => !nodes.includes(id))
  const isUp = new Set(others.filter(({ liveness }) => liveness === 'up').map(({ id }) => id))
  const short = shards.filter(({ voters }) => {
    const living = voters.filter((id) => nodes.includes(id) || isUp.has(id))
    return living.length < replicasWanted
  })
  const leaderless = shards.filter(({ leader }) => leader === 0)
  return [
    ...others
      .filter(({ id }) => !isUp.has(id))
      .map(({ id, address, liveness }) => `node ${id} (${address}) is ${liveness}`),
    ...(shards.length === 0 ? ['the responding node has no cluster map'] : []),
    ...(short.length === 0
      ? []
      : [`shards with fewer than ${replicasWanted} live replicas: ${named(short)}`]),
    ...lostMajorities(view, nodes),
    ...(leaderless.length === 0 ? [] : [`shards without a leader: ${named(leaderless)}`]),
    ...(placementLeader === 0 ? ['the placement group has no leader'] : []),
    ...tasks.map((task) => `running task ${task}`),
  ]
}

/** The majorities that the cluster would lose without these nodes, even if all others are up. */
export function lostMajorities(view: ClusterView, nodes: readonly number[]): readonly string[] {
  const isLost = (voters: readonly number[]): boolean => {
    const stopping = voters.filter((id) => nodes.includes(id)).length
    return stopping > 0 && stopping * 2 >= voters.length
  }
  const fragile = view.shards.filter(({ voters }) => isLost(voters))
  // Cluster time needs a majority of all nodes, and a node that reaches none turns clients away.
  const isMinorityLeft = nodes.length > 1 && isLost(view.members.map(({ id }) => id))
  return [
    ...(fragile.length === 0 ? [] : [`shards that would lose their quorum: ${named(fragile)}`]),
    ...(isLost(view.placementNodes) ? ['the placement group would lose its quorum'] : []),
    ...(isMinorityLeft ? ['no majority of the nodes would be left'] : []),
  ]
}

function named(shards: readonly Shard[]): string {
  const names = shards.slice(0, LISTED_SHARDS_MAX).map(({ id }) => `${id}`)
  const more = shards.length - names.length
  return `${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
