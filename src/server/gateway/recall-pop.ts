/**
 * Finds the elements that a recorded pop took, for a retry or a `Resolve`. The outcome record has
 * only the pop's timestamp, so the pop is repeated on the list as it was just before.
 *
 * Unlike the result of other edits, the elements must never be left out, because the client would
 * conclude that the list was empty.
 */
import { RingKvError } from '../../base/errors.ts'
import { timestamp, type Timestamp, type Token } from '../../base/ids.ts'
import type { PopOperation } from '../../shard/messages/command.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import { asList, popList } from '../../versions/list-access.ts'
import type { ListValue, Value } from '../../versions/value.ts'
import type { GatewayContext } from './context.ts'
import { typeMismatch } from './list-reads.ts'
import { expectReply } from './replies.ts'

export interface RecordedPop {
  readonly pop: PopOperation
  readonly token: Token
  readonly at: Timestamp
  readonly deadlineMs: number
}

export function recallPop(
  context: GatewayContext,
  { pop, token, at, deadlineMs }: RecordedPop,
  done: (taken: ListValue | RingKvError) => void,
): void {
  context.router.send({
    token,
    command: undefined,
    read: { kind: 'get', keyspace: pop.keyspace, keys: [pop.key], at: timestamp(at - 1) },
    deadlineMs,
    resent: false,
    isCommitStep: false,
    done: (result) => {
      const reply = expectReply(result, 'rows')
      if (reply instanceof RingKvError) {
        done(unreadable(at, reply))
        return
      }
      const row = reply.rows[0]!
      const list = asList(valueSeenAt(row, at))
      done(list === undefined ? typeMismatch('pop', row) : popList(list, pop).taken)
    },
  })
}

/** The value that a write at `at` found, given the row one microsecond earlier. */
export function valueSeenAt({ value, expiry }: ReadRow, at: Timestamp): Value | undefined {
  return expiry !== 0 && expiry <= at ? undefined : value
}

function unreadable(at: Timestamp, { code, message }: RingKvError): RingKvError {
  const applied = `the pop was applied at ${at}`
  return code === 'SNAPSHOT_TOO_OLD' || code === 'KEYSPACE_UNKNOWN'
    ? new RingKvError(
        'OUTCOME_EXPIRED',
        `${applied}, but the keyspace's history no longer shows which elements it took`,
      )
    : new RingKvError(
        'OUTCOME_UNKNOWN',
        `${applied}, but the elements that it took cannot be read now: ${message}`,
      )
}
