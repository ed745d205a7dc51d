/** The decisions of a rolling restart, without side effects. */
import type { ClusterView, Member } from './cluster.ts'

/** Maximum number of shards listed in a message; further ones are counted. */
const LISTED_SHARDS_MAX = 5

/**
 * Chooses the next node. A node that is in progress or already stopped comes first, since
 * restarting it costs no availability. The placement leader comes last, so that its leadership
 * moves only once.
 * @param left the remaining addresses; must not be empty
 */
export function nextOf(
  left: readonly string[],
  begun: string | undefined,
  stopped: ReadonlySet<string>,
  { members, placementLeader }: ClusterView,
): string {
  if (begun !== undefined && left.includes(begun)) return begun
  const leader = members.find(({ id }) => id === placementLeader)?.address
  return (
    left.find((address) => stopped.has(address)) ??
    left.find((address) => address !== leader) ??
    left[0]!
  )
}

/** The order in which the nodes would be restarted, given the current state. */
export function orderOf(
  left: readonly string[],
  stopped: ReadonlySet<string>,
  view: ClusterView,
): readonly string[] {
  if (left.length === 0) return []
  const first = nextOf(left, undefined, stopped, view)
  const others = left.filter((address) => address !== first)
  return [first, ...orderOf(others, stopped, view)]
}

/**
 * The reasons why it is unsafe to stop this node now; empty if it is safe. Problems of the node
 * itself do not count.
 */
export function reasonsAgainst(view: ClusterView, node: Member): readonly string[] {
  const { members, shards, replicasWanted, tasks } = view
  const others = members.filter(({ id }) => id !== node.id)
  const isUp = new Set(others.filter(({ liveness }) => liveness === 'up').map(({ id }) => id))
  const short = shards.filter(({ voters }) => {
    const living = voters.filter((id) => id === node.id || isUp.has(id))
    return living.length < replicasWanted
  })
  // With fewer than three voters, stopping one loses the quorum.
  const fragile = shards.filter(({ voters }) => voters.includes(node.id) && voters.length < 3)
  const leaderless = shards.filter(({ leader }) => leader === 0)
  return [
    ...others
      .filter(({ id }) => !isUp.has(id))
      .map(({ id, address, liveness }) => `node ${id} (${address}) is ${liveness}`),
    ...(short.length === 0
      ? []
      : [`shards with fewer than ${replicasWanted} live replicas: ${named(short)}`]),
    ...(fragile.length === 0 ? [] : [`shards that would lose their quorum: ${named(fragile)}`]),
    ...(leaderless.length === 0 ? [] : [`shards without a leader: ${named(leaderless)}`]),
    ...tasks.map((task) => `running task ${task}`),
  ]
}

function named(shards: readonly { readonly id: number }[]): string {
  const names = shards.slice(0, LISTED_SHARDS_MAX).map(({ id }) => `${id}`)
  const more = shards.length - names.length
  return `${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
