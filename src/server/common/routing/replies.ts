/** The replies that each kind of routed request can get. */
import { rejectionError, type RingKvError } from '../../../base/errors.ts'
import type { Command } from '../../../shard/messages/command.ts'
import type { CommandReply, Read, ReadReply } from '../../../shard/messages/request.ts'
import { takenKeysMessage } from '../../../shard/evaluation/conflict-rejection.ts'
import { clientMessageOf } from '../../../txn/stored-messages.ts'
import type { Rejection } from '../../../txn/types.ts'

export type Reply = CommandReply | ReadReply

/** The deadline has passed, or the error is not retryable. */
export type RoutingError = RingKvError<{ readonly retryAfterMs: number }>

export const READ_REPLIES = {
  get: ['rows'],
  scan: ['page'],
  ordered: ['ordered'],
  confirm: ['confirmed'],
  'unused-ids': ['confirmed'],
  changes: ['changes'],
  conflicts: ['conflicts'],
  export: ['export'],
  reserve: ['reserved'],
  renew: ['reserved'],
  release: ['reserved'],
} as const satisfies Record<Read['kind'], readonly ReadReply['kind'][]>

/** Other commands are sent only as protocol steps, or are proposed by the leader itself. */
export const COMMAND_REPLIES = {
  write: ['written', 'recorded', 'participant', 'rejected'],
  transact: ['transacted', 'recorded', 'participant', 'rejected'],
  'delete-range': ['range-deleted', 'recorded', 'participant', 'rejected'],
  commit: ['done'],
  abort: ['participant', 'rejected'],
  resolve: ['participant'],
  'fence-names': ['done'],
  'collect-conflicts': ['done'],
  collect: ['done'],
  acknowledge: ['done'],
  keep: ['done'],
  import: ['done', 'rejected'],
  'finish-import': ['written', 'rejected'],
} as const satisfies Partial<Record<Command['kind'], readonly CommandReply['kind'][]>>

type Replies = typeof READ_REPLIES & typeof COMMAND_REPLIES

export type ReplyTo<Kind extends keyof Replies> = Extract<Reply, { kind: Replies[Kind][number] }>
export type ResultOf<Kind extends keyof Replies> = ReplyTo<Kind> | RoutingError

export function errorOfRejection(rejection: Rejection): RingKvError {
  const { code, message, conflicts } = rejection
  const details = conflicts.length > 0 ? { conflicts } : undefined
  return rejectionError(code, takenKeysMessage(conflicts) ?? clientMessageOf(message), details)
}
