/**
 * The read phase of a one-shot transaction that spans several shards. It reads the compared keys
 * and the keys of all gets, and chooses the branch from them. These reads are validated when the
 * branch commits.
 */
import { timestamp, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import type { ReadRow } from '../../shard/messages/request.ts'
import { keysByKeyspace, locatedKey } from './parts.ts'
import { readKeys, type FoundKeys } from './read-keys.ts'
import type { TransactionCall, TransactionWays } from './transaction-call.ts'
import { planBranch } from './transaction-plan.ts'

export class ReadFirstRun {
  private readonly ways: TransactionWays
  private readonly call: TransactionCall
  private readonly since: Timestamp
  private readonly rows = new Map<string, ReadRow>()
  private readAt = timestamp(0)
  /** Number of keyspaces whose reads are still in flight. */
  private open = 0
  private failed = false

  constructor(ways: TransactionWays, call: TransactionCall) {
    this.ways = ways
    this.call = call
    this.since = call.context.options.clock.peek()
  }

  start(): void {
    const { compares, then, otherwise } = this.call.request.transaction
    const gets = [...then, ...otherwise].filter(({ op }) => op === 'get')
    const wanted = keysByKeyspace([...compares, ...gets])
    this.open = wanted.size
    for (const [keyspace, keys] of wanted) this.ask(keyspace, [...keys])
  }

  private ask(keyspace: KeyspaceId, keys: readonly Key[]): void {
    const { context, caller } = this.call
    const read = { kind: 'get', keyspace, keys, at: timestamp(0) } as const
    readKeys(context, read, caller.deadlineMs, (result) => this.found(keyspace, result))
  }

  private found(keyspace: KeyspaceId, result: FoundKeys): void {
    if (this.failed) return
    if ('error' in result) {
      this.failed = true
      this.call.caller.fail(result.error)
      return
    }
    for (const row of result.rows) this.rows.set(locatedKey(keyspace, row.key), row)
    if (result.readAt > this.readAt) this.readAt = result.readAt
    if (--this.open === 0) this.choose()
  }

  private choose(): void {
    const { call, rows, readAt, since } = this
    try {
      const branch = planBranch(call.context, call.request.transaction, { rows, readAt, since })
      this.ways.run(call, branch)
    } catch (error) {
      // A keyspace was dropped between the read phase and the commit.
      call.caller.fail(error)
    }
  }
}
