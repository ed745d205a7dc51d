/**
 * The state of the placement state machine, and the result type of the functions that apply
 * commands. Those functions read the view but never modify it. They return their changes, which
 * become the entry's delta and reach the local view and every gateway through the same code.
 * Counters, operators and the cluster record are modified in place, only after every check has
 * passed.
 *
 * Snapshots are JSON, so the field names of these records are a disk format.
 */
import type { ErrorCode } from '../../base/errors.ts'
import type { NodeId, Timestamp } from '../../base/ids.ts'
import type { PlacementRejection, PlacementReply } from '../commands/command.ts'
import type { Maintenance } from '../scheduler/observations.ts'
import type { KeyspaceHistory } from './keyspace-history.ts'
import type { Operator } from './operator.ts'
import type { StoredPlan } from './planned-splits.ts'
import type { Task } from './task.ts'
import type { ClusterView, MapDelta } from '../map/cluster-view.ts'

/** The cluster's parameters, set by the bootstrap command. Only `replicas` can change. */
export interface ClusterRecord {
  readonly id: string
  /** Replication factor. */
  readonly replicas: number
  readonly initialShards: number
  readonly members: readonly NodeId[]
  readonly createdAt: Timestamp
}

/** The id range [`from`, `to`). */
export interface IdRange {
  readonly from: number
  readonly to: number
}

export interface PlacementState {
  readonly view: ClusterView
  cluster: ClusterRecord | undefined
  /** The next id to allocate of each kind (`hold`: protected timestamps). Ids are never reused. */
  readonly next: {
    node: number
    keyspace: number
    shard: number
    operator: number
    hold: number
    task: number
    /** Absent until the first collection. Snapshots must keep their bytes. */
    index?: number
  }
  /** Operators by id, in creation order. */
  readonly operators: Map<number, Operator>
  /** Tasks by id, in creation order. */
  readonly tasks: Map<number, Task>
  /**
   * Ids of nodes that may exist although their records were lost in a recovery (recovery-epoch.ts).
   */
  unheardNodes: readonly IdRange[]
  /** Maintenance windows, possibly including expired ones. */
  maintenance: readonly Maintenance[]
  /** The encrypted packets of invitations, in base64. Only the placement group stores them. */
  sealed: readonly EncryptedPacket[]
  keyspaceHistory: KeyspaceHistory
  balancePlan: StoredPlan | undefined
}

export interface EncryptedPacket {
  readonly secretHash: string
  readonly sealed: string
}

/** The new state of the entities that a command changed. */
export type EntityChanges = Partial<
  Pick<
    MapDelta,
    | 'descriptors'
    | 'nodes'
    | 'keyspaces'
    | 'droppedKeyspaces'
    | 'settings'
    | 'holds'
    | 'placement'
    | 'lostShards'
    | 'clusterVersion'
    | 'access'
  >
>

export interface Outcome {
  readonly reply: PlacementReply
  /** Undefined when no entity changed. */
  readonly changes?: EntityChanges
}

export const DONE: Outcome = { reply: { kind: 'done' } }

export function reject(error: ErrorCode, message: string): { readonly reply: PlacementRejection } {
  return { reply: { kind: 'error', error, message } }
}
