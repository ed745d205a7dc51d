/**
 * The shard descriptor: a shard's id, token range, replica locations and epoch. The authoritative
 * copy is in the shard's own replicated state. Placement and gateways hold copies that may be
 * stale, which the epoch reveals.
 *
 * Descriptors are immutable plain JSON. `descriptorProblem` checks these invariants wherever one is
 * decoded:
 *
 * - The range is not empty and does not wrap.
 * - Replica ids are unique and below `nextReplica`, which never decreases, so a shard never reuses
 *   an id.
 * - A node holds at most one replica of a shard.
 */
import { assert } from '../base/assert.ts'
import { TOKEN_END, type NodeId, type ReplicaId, type ShardId, type Token } from '../base/ids.ts'
import { describeValue } from '../base/describe-value.ts'

/** Half-open token range `[start, end)`; `end` goes up to 2^32, so that ranges never wrap. */
export interface TokenRange {
  readonly start: number
  readonly end: number
}

/**
 * Two monotonic counters: `config` increases with every membership change, `range` with every
 * split.
 */
export interface Epoch {
  readonly config: number
  readonly range: number
}

/** Ids and epoch counters stay below 2^31, so that shard maps can store them in 32-bit columns. */
const COUNT_MAX = 2 ** 31 - 1
/** Largest replica id. Shard maps store the role in the two remaining bits. */
const REPLICA_MAX = 2 ** 30 - 1
const REPLICAS_MAX = 64

/**
 * A replica's role in its shard's Raft membership. During joint consensus, an `incoming` voter
 * belongs only to the new configuration, an `outgoing` voter only to the old one, and a `voter` to
 * both.
 */
export type ReplicaRole = 'voter' | 'learner' | 'incoming' | 'outgoing'

export const REPLICA_ROLES: readonly ReplicaRole[] = ['voter', 'learner', 'incoming', 'outgoing']

export interface ReplicaPlace {
  readonly replica: ReplicaId
  readonly node: NodeId
  readonly role: ReplicaRole
}

export interface Descriptor {
  readonly shard: ShardId
  readonly range: TokenRange
  readonly epoch: Epoch
  /** All members. A new shard lists them in order of leader preference. */
  readonly replicas: readonly ReplicaPlace[]
  /** Identifies the shard's history. A restore or a quorum recovery starts a new incarnation. */
  readonly incarnation: string
  /** The next replica id to allocate. */
  readonly nextReplica: number
  /**
   * Whether the membership is finalized: no majority of an earlier membership can still act on it,
   * even after a restart. Only then is it safe to destroy replicas that are no longer members.
   */
  readonly settled: boolean
}

export function rangeContains(range: TokenRange, token: Token): boolean {
  return token >= range.start && token < range.end
}

export function rangesOverlap(a: TokenRange, b: TokenRange): boolean {
  return a.start < b.end && b.start < a.end
}

/** Whether the shard is in joint consensus. */
export function isJointMembership({ replicas }: Pick<Descriptor, 'replicas'>): boolean {
  return replicas.some(({ role }) => role === 'incoming' || role === 'outgoing')
}

/** The epoch after one more membership change. */
export function nextConfig({ epoch }: Pick<Descriptor, 'epoch'>): Epoch {
  return { config: epoch.config + 1, range: epoch.range }
}

/** The descriptor after its membership has been finalized. */
export function finalizedDescriptor(before: Descriptor): Descriptor {
  assert(
    !isJointMembership(before),
    () => `shard ${before.shard} cannot finalize a joint membership`,
  )
  return { ...before, epoch: nextConfig(before), settled: true }
}

/** Whether a replica with this role votes, in either configuration of a joint membership. */
export function isVoting(role: ReplicaRole): boolean {
  return role !== 'learner'
}

/** The shard's replica on `node`, of any role. */
export function replicaOn(descriptor: Descriptor, node: NodeId): ReplicaPlace | undefined {
  return descriptor.replicas.find((place) => place.node === node)
}

/**
 * Whether `candidate` is a later state of the same shard than `known`. Two epochs of one history
 * are always ordered, because each change increases one counter and decreases neither. If two
 * epochs are not ordered, neither supersedes the other.
 */
export function epochSupersedes(candidate: Epoch, known: Epoch): boolean {
  return (
    candidate.config >= known.config &&
    candidate.range >= known.range &&
    candidate.config + candidate.range > known.config + known.range
  )
}

export function sameEpoch(a: Epoch, b: Epoch): boolean {
  return a.config === b.config && a.range === b.range
}

/**
 * Validates a descriptor from the network or from disk. Returns the problem as a phrase, or
 * undefined if it is valid.
 */
export function descriptorProblem(descriptor: Descriptor): string | undefined {
  const { shard, range, epoch, replicas, incarnation, nextReplica, settled } = descriptor
  if (!isCount(shard)) return `shard id ${describeValue(shard)} is out of range`
  if (!isTokenBound(range.start) || !isTokenBound(range.end)) {
    return `range ${describeValue(range.start)}–${describeValue(range.end)} is not inside the ring`
  }
  if (range.start >= range.end)
    return `range ${describeValue(range.start)}–${describeValue(range.end)} is empty`
  if (!isCount(epoch.config) || !isCount(epoch.range)) return 'an epoch counter is out of range'
  if (typeof incarnation !== 'string' || incarnation === '') return 'the incarnation is empty'
  if (replicas.length === 0) return 'there are no replicas'
  if (replicas.length > REPLICAS_MAX) return `there are too many replicas (${replicas.length})`
  if (!isCount(nextReplica) || nextReplica > REPLICA_MAX) {
    return `next replica id ${describeValue(nextReplica)} is out of range`
  }
  const replicaIds = new Set<ReplicaId>()
  const nodes = new Set<NodeId>()
  for (const { replica, node, role } of replicas) {
    if (!isCount(replica) || replica < 1)
      return `replica id ${describeValue(replica)} is out of range`
    if (replica >= nextReplica)
      return `replica ${describeValue(replica)} is not below next id ${describeValue(nextReplica)}`
    if (!isCount(node) || node < 1) return `node id ${describeValue(node)} is out of range`
    if (replicaIds.has(replica)) return `replica ${describeValue(replica)} appears twice`
    if (nodes.has(node)) return `node ${describeValue(node)} holds two replicas`
    if (!REPLICA_ROLES.includes(role))
      return `replica ${describeValue(replica)} has an unknown role`
    replicaIds.add(replica)
    nodes.add(node)
  }
  if (typeof settled !== 'boolean') return 'the field "settled" is not a boolean'
  if (settled && isJointMembership(descriptor)) return 'a joint membership cannot be finalized'
  return undefined
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= COUNT_MAX
}

function isTokenBound(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= TOKEN_END
}
