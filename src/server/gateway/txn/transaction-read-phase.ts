/**
 * The read phase of a one-shot transaction that spans several shards. It reads the compared keys
 * and the keys of all gets, and chooses the branch from them. These reads are validated when the
 * branch commits.
 */
import { timestamp, type Key, type KeyspaceId, type Timestamp } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { keysByKeyspace, qualifiedKey } from '../shared/shard-fragments.ts'
import { readKeys, type ReadKeysResult } from '../read/read-keys.ts'
import type { TransactionCall, TransactionExecutor } from './transaction-call.ts'
import { planBranch } from './transaction-plan.ts'

export class TransactionReadPhase {
  private readonly executor: TransactionExecutor
  private readonly call: TransactionCall
  private readonly since: Timestamp
  private readonly rows = new Map<string, ReadRow>()
  private readAt = timestamp(0)
  /** Number of keyspaces whose reads are still in flight. */
  private pending = 0
  private failed = false

  constructor(executor: TransactionExecutor, call: TransactionCall) {
    this.executor = executor
    this.call = call
    this.since = call.context.options.clock.peek()
  }

  start(): void {
    const { compares, then, otherwise } = this.call.request.transaction
    const gets = [...then, ...otherwise].filter(({ op }) => op === 'get')
    const keysToRead = keysByKeyspace([...compares, ...gets])
    this.pending = keysToRead.size
    for (const [keyspace, keys] of keysToRead) this.readKeyspace(keyspace, [...keys])
  }

  private readKeyspace(keyspace: KeyspaceId, keys: readonly Key[]): void {
    const { context, caller } = this.call
    const read = { kind: 'get', keyspace, keys, at: timestamp(0) } as const
    readKeys(context, read, caller.deadlineMs, (result) => this.onRows(keyspace, result))
  }

  private onRows(keyspace: KeyspaceId, result: ReadKeysResult): void {
    if (this.failed) return
    if ('error' in result) {
      this.failed = true
      this.call.caller.fail(result.error)
      return
    }
    for (const row of result.rows) this.rows.set(qualifiedKey(keyspace, row.key), row)
    if (result.readAt > this.readAt) this.readAt = result.readAt
    if (--this.pending === 0) this.chooseBranch()
  }

  private chooseBranch(): void {
    const { call, rows, readAt, since } = this
    try {
      const branch = planBranch(call.context, call.request.transaction, { rows, readAt, since })
      this.executor.run(call, branch)
    } catch (error) {
      // A keyspace was dropped between the read phase and the commit.
      call.caller.fail(error)
    }
  }
}
