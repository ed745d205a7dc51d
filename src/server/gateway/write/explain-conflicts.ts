/**
 * Attaches conflict details to a `CONFLICT` error, and reconstructs them when a retry is
 * deduplicated. An outcome record stores only the error code and a short message; the details are
 * in the conflict log of each key's shard. The client must continue from the context of the version
 * that its write conflicted with, because a newer context would cover changes that the client has
 * not seen.
 *
 * Conflicts that the conflict log or MVCC history no longer has are omitted.
 */
import { operationKey, timestamp, type OperationId, type Timestamp } from '../../../base/ids.ts'
import { RingKvError } from '../../../base/errors.ts'
import { isConditional } from '../../../shard/evaluation/operation-costs.ts'
import type { WriteOperation } from '../../../shard/messages/command.ts'
import { conflictRejection } from '../../../shard/evaluation/conflict-rejection.ts'
import type { RejectedWrite } from '../../../txn/types.ts'
import { peekContext, withHiddenExpiry } from '../../../versions/context.ts'
import type { GatewayContext } from '../shared/context.ts'
import { withContext } from '../shared/row-contexts.ts'
import { qualifiedKey } from '../shared/shard-fragments.ts'
import { errorOfRejection } from '../../common/routing/replies.ts'

/** Number of a key's most recent conflicts that are searched for the rejected write. */
const CONFLICTS_SEARCHED = 1000
/** Maximum number of keys per transaction whose conflicts are looked up. */
const KEYS_MAX = 100

export interface RejectedRequest {
  readonly id: OperationId
  /** The writes of every branch that the request may have taken. */
  readonly writes: readonly WriteOperation[]
  readonly deadlineMs: number
}

/**
 * Passes `done` the error with one conflict per key, in the order of the writes. The result is the
 * same whether the conflicts arrived with the error or are looked up, and whichever shard responds
 * first.
 */
export function explainConflicts(
  context: GatewayContext,
  { id, writes, deadlineMs }: RejectedRequest,
  error: RingKvError,
  done: (error: RingKvError) => void,
): void {
  if (error.code !== 'CONFLICT') {
    done(error)
    return
  }
  const entryOf = (write: WriteOperation) =>
    [qualifiedKey(write.keyspace, write.key), write] as const
  const byKey = new Map(writes.filter(isConditional).map(entryOf))
  const finish = (conflicts: readonly RejectedWrite[]): void => {
    const marked = conflicts.map((each) =>
      withNewestFor(byKey.get(qualifiedKey(each.keyspace, each.key))!, each),
    )
    done(marked.length > 0 ? errorOfRejection(conflictRejection(marked)) : error)
  }
  const { conflicts: reported } = (error.details ?? {}) as { conflicts?: readonly RejectedWrite[] }
  if (reported !== undefined) {
    const reportedByKey = new Map<string, RejectedWrite>()
    for (const conflict of reported) {
      const name = qualifiedKey(conflict.keyspace, conflict.key)
      if (!reportedByKey.has(name)) reportedByKey.set(name, conflict)
    }
    finish(
      [...byKey.keys()]
        .map((name) => reportedByKey.get(name))
        .filter((conflict) => conflict !== undefined),
    )
    return
  }
  const candidates = [...byKey.values()].slice(0, KEYS_MAX)
  const found = new Array<RejectedWrite | undefined>(candidates.length).fill(undefined)
  let pending = candidates.length
  if (pending === 0) done(error)
  candidates.forEach((write, i) => {
    lookUpConflict(context, id, write, deadlineMs, (rejectedWrite) => {
      found[i] = rejectedWrite
      if (--pending === 0) finish(found.filter((conflict) => conflict !== undefined))
    })
  })
}

/** A put that continues from `newest` must keep an expiry that its writer has not read. */
function withNewestFor(write: WriteOperation, rejected: RejectedWrite): RejectedWrite {
  const { keyspace, key, conflict, newest } = rejected
  const { base, theirs } = conflict
  if (theirs?.value === undefined || theirs.expiry === undefined) return rejected
  const wasHidden = 'context' in write && peekContext(write.context)?.hidesExpiry === true
  if (base?.expiry === theirs.expiry && !wasHidden) return rejected
  return { ...rejected, newest: withHiddenExpiry(keyspace, key, newest) }
}

function lookUpConflict(
  context: GatewayContext,
  id: OperationId,
  { keyspace, key }: WriteOperation,
  deadlineMs: number,
  done: (rejectedWrite: RejectedWrite | undefined) => void,
): void {
  if (context.cluster.rules(keyspace) === undefined) {
    done(undefined)
    return
  }
  const token = context.tokenOf(keyspace, key)
  const newestAt = (at: Timestamp, then: (newest: Uint8Array | undefined) => void): void => {
    context.router.read(token, { kind: 'get', keyspace, keys: [key], at }, deadlineMs, (reply) => {
      const row = reply instanceof RingKvError ? undefined : reply.rows[0]!
      then(row && withContext(keyspace, row, true).context)
    })
  }
  const limit = CONFLICTS_SEARCHED
  const read = { kind: 'conflicts', keyspace, key, at: timestamp(0), limit } as const
  context.router.read(token, read, deadlineMs, (reply) => {
    const logged = (reply instanceof RingKvError ? [] : reply.records).find(
      (record) => record.outcome === undefined && operationKey(record.id) === operationKey(id),
    )
    if (logged === undefined) {
      done(undefined)
      return
    }
    const conflict = logged.explanation
    newestAt(timestamp(logged.at - 1), (newest) => {
      done(newest && { keyspace, key, conflict, newest })
    })
  })
}
