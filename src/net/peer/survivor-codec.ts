/**
 * The state of a surviving replica of a shard that may have lost its quorum, and its wire encoding.
 */
import {
  keyBytes,
  keyOfBytes,
  nodeId,
  replicaId,
  shardId,
  timestamp,
  token,
  type Key,
  type NodeId,
  type OperationId,
  type ReplicaId,
  type ShardId,
  type Timestamp,
  type Token,
} from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'

export interface Survivor {
  readonly node: NodeId
  readonly replica: ReplicaId
  /** Term of the last log entry. */
  readonly lastTerm: number
  readonly lastIndex: number
  readonly committed: number
  readonly applied: number
  /** A membership change was in progress (joint consensus). */
  readonly isJoint: boolean
  /** The replica has every write up to this timestamp; 0 = unknown. */
  readonly completeUpTo: Timestamp
  /** Set only by the shard's leader. */
  readonly undecided: readonly UndecidedTransaction[]
}

/**
 * An in-doubt transaction: it was prepared in a shard that lost its quorum, and the lost replicas
 * may have committed it.
 */
export interface UndecidedTransaction {
  readonly shard: ShardId
  readonly id: OperationId
  readonly preparedAt: Timestamp
  /** The token of one of its keys, used to locate the shard. */
  readonly token: Token
  /** The first keys that it would write. */
  readonly keys: readonly Key[]
  readonly keyCount: number
}

export function encodeSurvivor(survivor: Survivor | undefined): wire.SurvivingReplica.$Properties {
  if (survivor === undefined) return {}
  const { isJoint, undecided, ...fields } = survivor
  return { ...fields, joint: isJoint, undecided: undecided.map(encodeUndecided) }
}

export function encodeUndecided({
  id,
  keys,
  ...fields
}: UndecidedTransaction): wire.UndecidedTransaction.$Properties {
  return { ...fields, ...id, keys: keys.map(keyBytes) }
}

function decodeUndecided(message: wire.UndecidedTransaction.$Properties): UndecidedTransaction {
  const { client = '', sequence, expiry, keys } = message
  return {
    shard: shardId(message.shard ?? 0),
    id: { client: client ?? '', sequence: sequence ?? 0, expiry: timestamp(expiry ?? 0) },
    preparedAt: timestamp(message.preparedAt ?? 0),
    token: token(message.token ?? 0),
    keys: (keys ?? []).map(keyOfBytes),
    keyCount: message.keyCount ?? 0,
  }
}

/** Returns undefined if the node has no replica of the shard. */
export function decodeSurvivor(message: wire.SurvivingReplica): Survivor | undefined {
  const { node, replica, lastTerm, lastIndex, committed, applied, joint, completeUpTo } = message
  if (replica === 0) return undefined
  return {
    node: nodeId(node),
    replica: replicaId(replica),
    lastTerm,
    lastIndex,
    committed,
    applied,
    isJoint: joint,
    completeUpTo: timestamp(completeUpTo),
    undecided: message.undecided.map(decodeUndecided),
  }
}
