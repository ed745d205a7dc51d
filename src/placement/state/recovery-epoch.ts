/**
 * Unsafe recovery of the placement group after a permanent loss of its quorum. An administrator
 * restarts the group from one surviving member's state, which starts a new _recovery epoch_. The
 * lost members may have committed entries that the survivor never received, and other nodes may
 * have acted on them. Every counter therefore jumps ahead, so that no id is allocated twice and the
 * new map is newer than any map of the lost members.
 */
import { assert } from '../../base/assert.ts'
import { PLACEMENT_SHARD, replicaId, type NodeId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { cancelOperator } from './operator.ts'
import type { PlacementState } from './placement-state.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { STORED_NOTES } from './stored-notes.ts'

/**
 * Counter jump per epoch. It exceeds the number of ids that the lost members can have allocated
 * without the survivor's knowledge.
 */
export const COUNTER_GAP = 2 ** 20

/** Number of residue classes into which recovery epochs are divided among nodes. */
const EPOCH_CLASSES = 64
/** Highest recovery epoch: above it, the replica ids of the group would exceed 2^30. */
export const EPOCH_MAX = 1_000

/** The recovery epoch of the placement group; 0 = it was never recovered. */
export function recoveryEpochOf(placement: Descriptor | undefined): number {
  return placement === undefined ? 0 : Math.floor(placement.epoch.config / COUNTER_GAP)
}

/**
 * The epoch that a recovery on `node` starts. Survivors cannot coordinate, so each node draws from
 * its own residue class, as Paxos proposers do with ballot numbers. The class is its position
 * in the registry, on which all members agree: removed nodes stay in it, and new ids are higher.
 */
export function nextEpoch(view: ClusterView, node: NodeId): number {
  const position = view.nodes().filter(({ id }) => id < node).length
  let epoch = recoveryEpochOf(view.placement) + 1
  while ((epoch - 1) % EPOCH_CLASSES !== position % EPOCH_CLASSES) epoch++
  return epoch
}

/**
 * How far a recovery on `node` advances every counter. It is proportional to the step of the epoch,
 * so of two rival recoveries the higher epoch also has the higher ids and map versions.
 */
export function counterJump(view: ClusterView, node: NodeId): number {
  return (nextEpoch(view, node) - recoveryEpochOf(view.placement)) * COUNTER_GAP
}

/**
 * Advances all counters, and returns the group's new descriptor, in which `node` has the only
 * replica.
 */
export function startRecoveryEpoch(state: PlacementState, node: NodeId): Descriptor {
  const { next, view, operators } = state
  const { placement } = view
  assert(placement !== undefined, 'cannot recover the placement group before bootstrap')
  const jump = counterJump(view, node)
  // Nodes with ids in this range may exist. They are allowed to register again under those ids.
  const unrecorded = { from: next.node, to: next.node + jump }
  state.unheardNodes = [...state.unheardNodes, unrecorded]
  for (const name of Object.keys(next) as (keyof typeof next)[]) next[name] += jump
  for (const operator of operators.values()) {
    if (operator.shard !== PLACEMENT_SHARD || operator.state !== 'running') continue
    const why = STORED_NOTES.groupRecovered
    operators.set(operator.id, cancelOperator(operator, why, operator.changedAt))
  }
  const replica = replicaId(placement.nextReplica + jump)
  return {
    ...placement,
    epoch: { ...placement.epoch, config: placement.epoch.config + jump },
    replicas: [{ replica, node, role: 'voter' }],
    nextReplica: replica + 1,
    settled: true,
  }
}
