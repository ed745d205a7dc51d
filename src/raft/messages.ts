/**
 * The data types of the Raft core: log entries, persistent state, and the messages that replicas
 * exchange. Message names are those of etcd/raft. Comments in this directory cite Ongaro and
 * Ousterhout's paper as "Raft", and Ongaro's "Consensus: Bridging Theory and Practice" (2014) as
 * "thesis".
 *
 * All of these are plain immutable values. The core neither copies nor modifies byte strings, so a
 * caller must not modify one while the core may still reference it.
 */
import type { ReplicaId } from '../base/ids.ts'

/** Message targets that are not replicas: the local threads of asynchronous storage. */
export const APPEND_THREAD = -1 as ReplicaId
export const APPLY_THREAD = -2 as ReplicaId
/** The null replica id: no leader, no vote, or the sender of a local message. */
export const NONE = 0 as ReplicaId

export type EntryType = 'normal' | 'conf-change' | 'conf-change-v2'

export interface Entry {
  readonly term: number
  readonly index: number
  readonly type: EntryType
  /**
   * Opaque to the core, except in a membership change: there it is the bytes of `encodeConfChange`.
   */
  readonly data: Uint8Array
}

/**
 * Must be durable before any message that depends on it is sent (Raft, figure 2, "persistent
 * state").
 */
export interface HardState {
  readonly term: number
  readonly vote: ReplicaId
  readonly commit: number
}

/** A membership as it is stored and sent. Lists are ascending and have no duplicates. */
export interface ConfState {
  readonly voters: readonly ReplicaId[]
  /** Non-empty exactly while the membership is joint. */
  readonly votersOutgoing: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
  /** Outgoing voters that become learners when the joint membership is left. */
  readonly learnersNext: readonly ReplicaId[]
  readonly autoLeave: boolean
}

/** The membership of a replica that has not received one yet. */
export const NO_MEMBERS: ConfState = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
}

/**
 * Describes a state machine snapshot. `data` is opaque to the core: the server stores a locator
 * there, and streams the rows separately.
 */
export interface Snapshot {
  readonly index: number
  readonly term: number
  readonly confState: ConfState
  readonly data: Uint8Array
}

export type MessageType =
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgCheckQuorum'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp'
  | 'MsgForgetLeader'
  /**
   * Tells a replica that rejected a vote request that the entry at `commit`, with `logTerm`, is
   * committed.
   */
  | 'MsgCommitted'

/**
 * One message. Every field is always present, so that all messages have one shape, for fast
 * property access. A field that a type does not use is 0, empty, false or undefined. Build messages
 * with `message`.
 */
export interface Message {
  readonly type: MessageType
  readonly from: ReplicaId
  readonly to: ReplicaId
  /** Sender's term; 0 for local messages, forwarded proposals and `MsgCommitted`. */
  readonly term: number
  /**
   * Term of the entry at `index`, or of the entry at `commit` in a vote rejection and in
   * `MsgCommitted`.
   */
  readonly logTerm: number
  readonly index: number
  readonly commit: number
  readonly vote: ReplicaId
  readonly reject: boolean
  /**
   * With `reject`: the follower's guess of the last index at which the logs match. Its term is
   * `logTerm`.
   */
  readonly rejectHint: number
  /**
   * A leader transfer triggered this election, so voters ignore the lease that they have granted.
   */
  readonly transfer: boolean
  readonly entries: readonly Entry[]
  readonly snapshot: Snapshot | undefined
  /**
   * The heartbeat round, which increases within a leader's term; 0 = none. The response echoes it.
   * Leases and ReadIndex count the responses to a round.
   */
  readonly context: number
  /** In storage messages: the messages to send, in order, once the work is durable (or applied). */
  readonly responses: readonly Message[]
}

export const NO_ENTRIES: readonly Entry[] = []
const NO_MESSAGES: readonly Message[] = []

/** Creates a message with the given fields. All other fields are empty. */
export function message(type: MessageType, fields: Partial<Omit<Message, 'type'>>): Message {
  return {
    type,
    from: fields.from ?? NONE,
    to: fields.to ?? NONE,
    term: fields.term ?? 0,
    logTerm: fields.logTerm ?? 0,
    index: fields.index ?? 0,
    commit: fields.commit ?? 0,
    vote: fields.vote ?? NONE,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? 0,
    transfer: fields.transfer ?? false,
    entries: fields.entries ?? NO_ENTRIES,
    snapshot: fields.snapshot,
    context: fields.context ?? 0,
    responses: fields.responses ?? NO_MESSAGES,
  }
}
