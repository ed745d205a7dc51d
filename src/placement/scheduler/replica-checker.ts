/**
 * The replica checker finds the most urgent defect in a shard's replica placement: a lost, broken
 * or missing replica, a replica on a draining node, a surplus replica, or a failure-domain
 * violation. It returns one fix at a time, and the shard is checked again after that fix.
 */
import type { NodeId, ReplicaId, ShardId } from '../../base/ids.ts'
import { isJointMembership, type Descriptor, type ReplicaPlace } from '../../shard/descriptor.ts'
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
 * @param fullness among replicas that are surplus or violate a failure-domain limit, the one on the
 *   fullest host is removed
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
      shard,
      reason,
      leaving,
      adds,
      live: live.length,
      left,
      majority: Math.floor(voters.length / 2) + 1,
      missing: available.length < needed ? unavailable?.node : undefined,
    }
  }
  const isSurplus = voters.length > replicas
  const nodes = voters.map(({ node }) => node)
  // A surplus replica still needs a successor if its failure domain would be left without one.
  const isSpare = ({ node }: ReplicaPlace): boolean =>
    isSurplus && hosts.rule?.canSpare(nodes, node) !== false
  const vacate = (leaving: ReplicaPlace): ReplicaFix => {
    const others = voters.filter((place) => place !== leaving)
    const staysCrowded = hosts.rule === undefined && crowdedOf(others, hosts).length > 0
    return fix('vacate', leaving, !isSpare(leaving) || staysCrowded)
  }
  const vacates = voters.filter(({ node }) => hosts.isDraining(node)).map(vacate)
  // A fix that the failure-domain rule blocks must not hold up one that can proceed.
  const unlessBlocked = (first: ReplicaFix, others: readonly ReplicaFix[]): ReplicaFix => {
    if (blockingLabel(first, descriptor, hosts) === undefined) return first
    const canProceed = (other: ReplicaFix): boolean =>
      other.missing === undefined && blockingLabel(other, descriptor, hosts) === undefined
    return others.find(canProceed) ?? first
  }
  // Repair of a lost replica may wait a long time for its node, so a broken replica has priority.
  // But a broken replica still votes: if the others lack a quorum without it, the lost replica is
  // replaced first.
  const replace = (place: ReplicaPlace): ReplicaFix => fix('repair', place, !isSpare(place))
  const [ofBroken] = voters.filter(isBroken).map(replace)
  const [ofLost, ...otherLost] = voters.filter(isLost).map(replace)
  if (ofBroken !== undefined && (ofBroken.missing === undefined || ofLost === undefined)) {
    return ofBroken
  }
  if (ofLost !== undefined) return unlessBlocked(ofLost, [...otherLost, ...vacates])
  if (voters.length < hosts.wanted) return unlessBlocked(fix('repair', undefined, true), vacates)
  if (vacates[0] !== undefined) return unlessBlocked(vacates[0], vacates.slice(1))
  const crowded = crowdedOf(voters, hosts)
  if (isSurplus) {
    const candidates = (crowded.length > 0 ? crowded : voters).filter(isSpare)
    return fix('domains', leastUseful(candidates, hosts, fullness), false)
  }
  return crowded.length > 0
    ? fix('domains', leastUseful(crowded, hosts, fullness), true)
    : undefined
}

/**
 * The label at which the failure-domain rule forbids every target of the fix; undefined if none.
 */
export function blockingLabel(
  { adds, leaving }: ReplicaFix,
  { replicas }: Descriptor,
  hosts: ReplicaHosts,
): string | undefined {
  if (!adds || hosts.rule === undefined) return undefined
  const staying = replicas.filter((place) => place.role === 'voter' && place.node !== leaving?.node)
  return hosts.blockingLabel(staying.map(({ node }) => node))
}

/** The replicas whose failure domain holds too many replicas of the shard. */
function crowdedOf(voters: readonly ReplicaPlace[], hosts: ReplicaHosts): ReplicaPlace[] {
  const staying = voters.filter(({ node }) => hosts.indexOf(node) !== undefined)
  const places = staying.map(({ node }) => hosts.indexOf(node)!)
  return staying.filter((_, at) => !hosts.domains.allows(places, at, places[at]!))
}

/** The replica to remove: one on an unresponsive node, or else the one on the fullest host. */
function leastUseful(
  candidates: readonly ReplicaPlace[],
  hosts: ReplicaHosts,
  fullness: Fullness,
): ReplicaPlace | undefined {
  const most = Math.max(...candidates.map(({ node }) => fullness(node)))
  // On a tie choose the last, because the first replica is the intended leader.
  return (
    candidates.findLast(({ node }) => !hosts.isLive(node)) ??
    candidates.findLast(({ node }) => fullness(node) === most)
  )
}
