/**
 * Keeps a shard's descriptor in step with its Raft membership. A configuration-change entry
 * contains only the delta and the two epoch counters that the leader saw, and every replica
 * computes the new descriptor at apply. If either counter has changed by then, because a split or
 * another change came first, the entry is a no-op.
 *
 * Voters are replaced through joint consensus, which the leader leaves automatically. The entry
 * that leaves it has no payload, because the new descriptor follows from the joint one.
 */
import { assert } from '../base/assert.ts'
import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { nodeId, type NodeId, type ReplicaId } from '../base/ids.ts'
import { leavesJoint, NO_MEMBERS, type ConfChange, type ConfState } from '../raft/index.ts'
import {
  isJointMembership,
  nextConfig,
  replicaOn,
  sameEpoch,
  type Descriptor,
  type Epoch,
  type ReplicaPlace,
  type ReplicaRole,
} from './descriptor.ts'

export type MembershipChange =
  /** Adds a non-voting replica with the next replica id. */
  | { readonly kind: 'add-learner'; readonly node: NodeId }
  | { readonly kind: 'remove-learner'; readonly replica: ReplicaId }
  /** Promotes the learner `add` and removes the voter `remove`. Either may be 0, for none. */
  | { readonly kind: 'swap'; readonly add: ReplicaId | 0; readonly remove: ReplicaId | 0 }

/**
 * Why the change is invalid for the current members, as a phrase, or undefined if it is valid. An
 * invalid change must never be proposed: every replica would crash when applying it, and again
 * after each restart.
 */
export function changeProblem(
  descriptor: Descriptor,
  change: MembershipChange,
): string | undefined {
  const isA = (role: ReplicaRole, id: ReplicaId): boolean =>
    descriptor.replicas.some((place) => place.replica === id && place.role === role)
  switch (change.kind) {
    case 'add-learner':
      return change.node > 0 && replicaOn(descriptor, change.node) === undefined
        ? undefined
        : `node ${change.node} is invalid or already has a replica`
    case 'remove-learner':
      return isA('learner', change.replica)
        ? undefined
        : `replica ${change.replica} is not a learner`
    case 'swap': {
      const { add, remove } = change
      if (add === 0 && remove === 0) return 'the change neither adds nor removes a voter'
      if (add !== 0 && !isA('learner', add)) return `replica ${add} is not a learner`
      return remove === 0 || isA('voter', remove) ? undefined : `replica ${remove} is not a voter`
    }
  }
}

/** Converts the change to the Raft configuration change that is logged. */
export function logChange(descriptor: Descriptor, change: MembershipChange): ConfChange {
  const { epoch, nextReplica } = descriptor
  switch (change.kind) {
    case 'add-learner': {
      const id = nextReplica as ReplicaId
      const changes = [{ kind: 'add-learner', id }] as const
      return { transition: 'auto', changes, context: contextOf(epoch, change.node) }
    }
    case 'remove-learner': {
      const changes = [{ kind: 'remove', id: change.replica }] as const
      return { transition: 'auto', changes, context: contextOf(epoch, nodeId(0)) }
    }
    case 'swap': {
      const changes = [
        ...(change.add === 0 ? [] : [{ kind: 'add-voter', id: change.add } as const]),
        ...(change.remove === 0 ? [] : [{ kind: 'remove', id: change.remove } as const]),
      ]
      return { transition: 'implicit', changes, context: contextOf(epoch, nodeId(0)) }
    }
  }
}

/**
 * The descriptor after the logged change. Undefined means that the change is stale and must not be
 * passed to the Raft core.
 */
export function descriptorAfter(before: Descriptor, change: ConfChange): Descriptor | undefined {
  if (leavesJoint(change)) return afterJoint(before)
  const reader = new ByteReader(change.context)
  const epoch = { config: reader.varint(), range: reader.varint() }
  const node = nodeId(reader.varint())
  reader.expectEnd()
  if (!sameEpoch(epoch, before.epoch)) return undefined
  assert(
    !isJointMembership(before),
    () => `shard ${before.shard} changes its membership during joint consensus`,
  )
  let { replicas, nextReplica, settled } = before
  for (const { kind, id } of change.changes) {
    if (kind === 'add-learner') {
      assert(
        id === nextReplica,
        () => `replica ${id} is added, but the next replica id is ${nextReplica}`,
      )
      replicas = [...replicas, { replica: id, node, role: 'learner' }]
      nextReplica = id + 1
    } else if (kind === 'add-voter') {
      replicas = withRole(replicas, id, 'incoming')
      settled = false
    } else if (replicas.find(({ replica }) => replica === id)?.role === 'learner') {
      replicas = replicas.filter(({ replica }) => replica !== id)
    } else {
      replicas = withRole(replicas, id, 'outgoing')
      settled = false
    }
  }
  return { ...before, epoch: nextConfig(before), replicas, nextReplica, settled }
}

/** The Raft membership that corresponds to the descriptor. */
export function confStateOf(descriptor: Pick<Descriptor, 'replicas'>): ConfState {
  const idsOf = (...roles: ReplicaRole[]) =>
    descriptor.replicas
      .filter(({ role }) => roles.includes(role))
      .map(({ replica }) => replica)
      .sort((a, b) => a - b)
  const isJoint = isJointMembership(descriptor)
  return {
    ...NO_MEMBERS,
    voters: idsOf('voter', 'incoming'),
    votersOutgoing: isJoint ? idsOf('voter', 'outgoing') : [],
    learners: idsOf('learner'),
    autoLeave: isJoint,
  }
}

/**
 * Leaves joint consensus. An incoming voter takes the outgoing voter's position in the leader
 * preference order.
 */
function afterJoint(before: Descriptor): Descriptor {
  assert(isJointMembership(before), () => `shard ${before.shard} leaves a joint membership twice`)
  const incoming = before.replicas.filter(({ role }) => role === 'incoming')
  const replicas: ReplicaPlace[] = []
  for (const place of before.replicas) {
    if (place.role === 'incoming') continue
    const next = place.role === 'outgoing' ? incoming.shift() : place
    if (next !== undefined) replicas.push(next)
  }
  replicas.push(...incoming)
  return {
    ...before,
    epoch: nextConfig(before),
    replicas: replicas.map((place) => {
      return place.role === 'incoming' ? { ...place, role: 'voter' } : place
    }),
  }
}

function withRole(
  replicas: readonly ReplicaPlace[],
  id: ReplicaId,
  role: ReplicaRole,
): readonly ReplicaPlace[] {
  assert(
    replicas.some(({ replica }) => replica === id),
    () => `replica ${id} is not a member`,
  )
  return replicas.map((place) => (place.replica === id ? { ...place, role } : place))
}

function contextOf({ config, range }: Epoch, node: NodeId): Uint8Array {
  return new ByteWriter().varint(config).varint(range).varint(node).finish()
}
