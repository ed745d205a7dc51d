/**
 * The read phase of a one-shot transaction that spans several shards. It reads the compared keys
 * and the keys of all gets, from which the branch is chosen. These reads are validated when the
 * branch commits.
 */
import { timestamp } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { keysByKeyspace, qualifiedKey } from '../shared/shard-fragments.ts'
import { readKeys } from '../read/read-keys.ts'
import type { TransactionCall } from './transaction-call.ts'
import type { ReadPhaseResult } from './transaction-plan.ts'

/** Calls `done` with the rows, or fails the call. */
export function runReadPhase(call: TransactionCall, done: (found: ReadPhaseResult) => void): void {
  const since = call.context.options.clock.peek()
  const { compares, then, otherwise } = call.request.transaction
  const gets = [...then, ...otherwise].filter(({ op }) => op === 'get')
  const keysToRead = keysByKeyspace([...compares, ...gets])
  const rows = new Map<string, ReadRow>()
  let readAt = timestamp(0)
  let pending = keysToRead.size
  let failed = false
  for (const [keyspace, keys] of keysToRead) {
    const read = { kind: 'get', keyspace, keys: [...keys], at: timestamp(0) } as const
    readKeys(call.context, read, call.deadlineMs, (result) => {
      if (failed) return
      if ('error' in result) {
        failed = true
        call.fail(result.error)
        return
      }
      for (const row of result.rows) rows.set(qualifiedKey(keyspace, row.key), row)
      if (result.readAt > readAt) readAt = result.readAt
      if (--pending === 0) call.resume(() => done({ rows, readAt, since }))
    })
  }
}
