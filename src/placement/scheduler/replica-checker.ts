/**
 * The replica checker finds the most urgent defect in a shard's replica placement: a lost, broken
 * or missing replica, a replica on a draining node, a surplus replica, or a failure-domain
 * violation. It returns one fix at a time, and the shard is checked again after that fix.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import type { Descriptor, ReplicaPlace } from '../../shard/descriptor.ts'
import { isJointMembership } from '../../shard/descriptor.ts'
import type { OperatorReason } from '../state/operator.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

export interface ReplicaFix {
  readonly shard: ShardId
  readonly reason: Extract<OperatorReason, 'repair' | 'vacate' | 'domains'>
  /** The replica to remove; undefined if the shard only lacks one. */
  readonly leaving: ReplicaPlace | undefined
  /** Whether the fix adds a new replica. */
  readonly adds: boolean
  /** Number of voters on live nodes (broken ones included), and the quorum size. */
  readonly live: number
  readonly majority: number
  /** Number of live, intact voters that remain after the fix. */
  readonly left: number
  /**
   * A node that must come back first: the remaining voters must be able to form a quorum without
   * the new voter, which can fail at any time. Undefined if the fix can proceed.
   */
  readonly missing: NodeId | undefined
}

/** A host's replica count relative to its capacity. */
export type Fullness = (node: NodeId) => number

/**
 * The fix that the shard needs; undefined if it is healthy or in a joint configuration.
 * @param broken the shard's replicas whose state is missing or inconsistent
 * @param fullness among replicas that violate a failure-domain limit, the one on the fullest host
 *   is removed
 */
export function neededFix(
  descriptor: Descriptor,
  hosts: ReplicaHosts,
  replicas: number,
  broken: readonly ReplicaId[] = [],
  fullness: Fullness = () => 0,
): ReplicaFix | undefined {
  if (isJointMembership(descriptor)) return undefined
  const voters = descriptor.replicas.filter(({ role }) => role === 'voter')
  const isLost = ({ node }: ReplicaPlace): boolean => hosts.hasLost(node)
  const isBroken = ({ replica }: ReplicaPlace): boolean => broken.includes(replica)
  const fix = (
    reason: ReplicaFix['reason'],
    leaving: ReplicaPlace | undefined,
    adds: boolean,
  ): ReplicaFix => {
    const live = voters.filter(({ node }) => hosts.isLive(node))
    const staying = voters.filter((place) => place !== leaving)
    const available = staying.filter((place) => live.includes(place))
    const left = available.filter((place) => !isBroken(place)).length
    const voting = staying.length + (adds ? 1 : 0)
    const needed = Math.min(staying.length, Math.floor(voting / 2) + 1)
    const unavailable = staying.find((place) => !live.includes(place))
    const { shard } = descriptor
    return {
      ...{ shard, reason, leaving, adds, live: live.length, left },
      majority: Math.floor(voters.length / 2) + 1,
      missing: available.length < needed ? unavailable?.node : undefined,
    }
  }
  const isSurplus = voters.length > replicas
  // Repair of a lost replica may wait a long time for its node, so a broken replica has priority.
  // But a broken replica still votes: if the others lack a quorum without it, the lost replica is
  // replaced first.
  const repairs = [voters.find(isBroken), voters.find(isLost)]
    .filter((place) => place !== undefined)
    .map((place) => fix('repair', place, !isSurplus))
  const repair = repairs.find(({ missing }) => missing === undefined) ?? repairs.at(-1)
  if (repair !== undefined) return repair
  if (voters.length < hosts.wanted) return fix('repair', undefined, true)
  const draining = voters.find(({ node }) => hosts.isDraining(node))
  if (draining !== undefined) {
    const others = voters.filter((place) => place !== draining)
    return fix('vacate', draining, !isSurplus || crowdedOf(others, hosts, fullness) !== undefined)
  }
  const crowded = crowdedOf(voters, hosts, fullness)
  if (isSurplus) return fix('domains', crowded ?? voters.at(-1), false)
  return crowded && fix('domains', crowded, true)
}

/** A replica whose failure domain holds too many replicas of the shard. */
function crowdedOf(
  voters: readonly ReplicaPlace[],
  hosts: ReplicaHosts,
  fullness: Fullness,
): ReplicaPlace | undefined {
  const staying = voters.filter(({ node }) => hosts.indexOf(node) !== undefined)
  const places = staying.map(({ node }) => hosts.indexOf(node)!)
  const crowded = staying.filter((_, at) => !hosts.domains.allows(places, at, places[at]!))
  const most = Math.max(...crowded.map(({ node }) => fullness(node)))
  // On a tie choose the last, because the first replica is the intended leader.
  return crowded.findLast(({ node }) => fullness(node) === most)
}
