/**
 * The interface between the request path and a shard leader: command calls, read calls and their
 * outcomes. A command is replicated through the Raft log, and a read is not. The same types serve a
 * local leader and a remote one; only the router knows the difference.
 */
import type { ErrorCode } from '../../../base/errors.ts'
import type { Encoded } from '../../../base/gather-list.ts'
import type { NodeId, Timestamp } from '../../../base/ids.ts'
import type { Limit } from '../../../flow/limits.ts'
import type { StageMark } from '../../../base/request-timing.ts'
import { encodeCommand } from '../../../shard/entries/command-codec.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { CommandReply, Read, ReadReply } from '../../../shard/messages/request.ts'

/**
 * A rejection that is not recorded in the Raft log: no leader executed the request, or it is
 * unknown whether one did. It carries a routing hint and reports whether the request may have taken
 * effect.
 */
export interface CallRejection {
  readonly kind: 'rejected'
  readonly code: ErrorCode
  readonly message: string
  /** With `NOT_LEADER`: the node that is believed to be the leader; 0 = unknown. */
  readonly leader: NodeId | 0
  /** That leader's term; 0 = unknown. */
  readonly term: number
  /** The command may be in the Raft log despite the rejection. */
  readonly maybeLogged: boolean
  readonly retryAfterMs: number
}

export type CommandOutcome =
  | { readonly kind: 'reply'; readonly reply: CommandReply }
  | CallRejection
export type ReadOutcome = { readonly kind: 'read'; readonly reply: ReadReply } | CallRejection

/** A command submitted to the local leader. */
export interface CommandCall {
  readonly command: Command
  /** The bytes of `encodeCommand(command)`. It is encoded once and passed on unchanged. */
  readonly bytes: Encoded
  /**
   * An earlier copy of the command may be in the Raft log, so only an outcome that the log records
   * is final.
   */
  readonly mustLog: boolean
  readonly rangeEpoch: number
  /**
   * A version of the cluster map in which the request's names mean its keyspaces. Undefined skips
   * the name fences: the leader made the call itself.
   */
  readonly mapVersion: number | undefined
  /** Monotonic time after which no caller waits for the outcome, in milliseconds. */
  readonly deadlineMs: number
  /** The start of a one-phase commit's first attempt, if that was long ago. It is not logged. */
  readonly age?: number | undefined
  /** The leader appends each stage that the call enters. */
  readonly marks?: StageMark[] | undefined
  /** Called exactly once. */
  onOutcome(outcome: CommandOutcome): void
}

/** A read submitted to the local leader. */
export interface ReadCall {
  readonly read: Read
  readonly rangeEpoch: number
  /** See `CommandCall`. */
  readonly mapVersion: number | undefined
  readonly deadlineMs: number
  /** Whether nobody waits for the outcome any more, so that the read may stop. */
  readonly isAbandoned?: boolean
  /** The replica appends each stage that the call enters. */
  readonly marks?: StageMark[] | undefined
  onReadOutcome(outcome: ReadOutcome): void
}

/**
 * Creates a call for a command that the shard leader proposes on its own behalf.
 * @param onDone called when the command has been applied or rejected
 */
export function internalCall(
  command: Command,
  rangeEpoch: number,
  onDone: () => void,
): CommandCall {
  return {
    command,
    bytes: encodeCommand(command),
    mustLog: false,
    rangeEpoch,
    mapVersion: undefined,
    deadlineMs: Infinity,
    onOutcome: onDone,
  }
}

export function abandoned(): CallRejection {
  return rejected('DEADLINE', 'the caller of the read is gone, or its deadline has passed')
}

export function rejected(
  code: ErrorCode,
  message: string,
  extra: Partial<CallRejection> = {},
): CallRejection {
  return {
    kind: 'rejected',
    code,
    message,
    leader: 0,
    term: 0,
    maybeLogged: false,
    retryAfterMs: 0,
    ...extra,
  }
}

/** Counts a refusal of the limit, and returns its outcome. */
export function refusedBy(limit: Limit): CallRejection {
  const { code, retryAfterMs } = limit.row.refusal!
  limit.refusals++
  return rejected(code, limit.describe(), { retryAfterMs })
}

/**
 * The error for a read below the MVCC GC point: versions superseded before `oldest` were collected.
 */
export function snapshotTooOld(at: Timestamp, oldest: Timestamp): CallRejection {
  const seconds = Math.ceil((oldest - at) / 1_000_000)
  return rejected(
    'SNAPSHOT_TOO_OLD',
    `timestamp ${at} is before the keyspace's retention, or before its restore: ` +
      `the oldest readable timestamp is ${oldest}, ${seconds} s later`,
  )
}
