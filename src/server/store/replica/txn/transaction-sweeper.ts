/**
 * The leader's periodic sweep for abandoned transactions: prepares whose outcome is overdue, and
 * "unforgotten" commits, whose final `forget` command never arrived. It reports them to the node,
 * which runs recovery.
 *
 * A prepare is overdue at once if it blocks a request and its coordinator is down. A node that
 * seems down may only have lost its link to this node, and recovery could abort its transaction. So
 * a prepare that blocks nobody gets the usual time.
 */
import { timestamp } from '../../../../base/ids.ts'
import { rangeContains } from '../../../../shard/descriptor.ts'
import { extraTimeMs } from '../../../../txn/round.ts'
import type { PrepareRecord } from '../../../../txn/types.ts'
import type { ReplicaContext } from '../replica-context.ts'
import type { LockWaiters } from './lock-waiters.ts'

/**
 * A prepare record older than this is overdue, in milliseconds. It exceeds the coordinator's vote
 * timeout, for which prepares may legitimately wait for locks, so that a sweep does not fence
 * healthy transactions.
 */
const OVERDUE_MS = 2_500
const OVERDUE_INTERVAL_MS = 500
const TURN_GROWTH = 8
/**
 * Interval between retries for prepare records inherited from a shard that lost its quorum, in
 * milliseconds. They normally need an administrator's decision, but another participant may have
 * come back.
 */
const INHERITED_INTERVAL_MS = 30_000
/**
 * How long after its id expires a commit should have been forgotten, in microseconds. Every
 * participant has the record. The first one in the list acts after this time, and the others wait
 * twice as long.
 */
const UNFORGOTTEN_MICROS = 5_000_000
const UNFORGOTTEN_INTERVAL_MS = 2_000
/** Maximum number of commits reported per sweep. The next sweep reports the rest. */
const UNFORGOTTEN_MAX = 256

export class TransactionSweeper {
  private readonly replica: ReplicaContext
  private readonly waiters: Pick<LockWaiters, 'waitsFor'>
  private nextOverdueMs = 0
  private nextInheritedMs = 0
  private nextUnforgottenMs = 0
  /** Monotonic time at which a sweep first saw each prepare record, in milliseconds. */
  private readonly firstSeenMs = new WeakMap<PrepareRecord, number>()

  constructor(replica: ReplicaContext, waiters: Pick<LockWaiters, 'waitsFor'>) {
    this.replica = replica
    this.waiters = waiters
  }

  tick(nowMs: number): void {
    if (!this.replica.machine.locks.isEmpty) this.findOverdue(nowMs)
    if (nowMs >= this.nextUnforgottenMs) {
      this.nextUnforgottenMs = nowMs + UNFORGOTTEN_INTERVAL_MS
      this.findUnforgotten()
    }
  }

  /**
   * A record is overdue by its prepare timestamp or by how long this leader has seen it. The second
   * test is needed because cluster time stands still after a clock was ahead, until the other
   * clocks catch up.
   */
  private findOverdue(nowMs: number): void {
    const { machine, environment } = this.replica
    const now = environment.clock.peek()
    const includesAll = nowMs >= this.nextOverdueMs
    if (includesAll) this.nextOverdueMs = nowMs + OVERDUE_INTERVAL_MS
    const includesInherited = includesAll && nowMs >= this.nextInheritedMs
    if (includesInherited) this.nextInheritedMs = nowMs + INHERITED_INTERVAL_MS
    for (const record of machine.preparedRecords()) {
      if (record.inherited === true && !includesInherited) continue
      const isAbandoned = this.isAbandoned(record)
      if (!isAbandoned && !includesAll) continue
      const firstSeenMs = this.firstSeenMs.get(record)
      if (firstSeenMs === undefined) this.firstSeenMs.set(record, nowMs)
      const overdueMs = (isAbandoned ? 0 : OVERDUE_MS) + this.delayMs(record)
      const before = now - overdueMs * 1000
      const isSeenTooLong = firstSeenMs !== undefined && nowMs - firstSeenMs >= overdueMs
      if (isSeenTooLong || record.prepareTimestamp < before)
        environment.emit({ kind: 'overdue', record })
    }
  }

  /** Whether the record blocks a request, and its coordinator is down. */
  private isAbandoned(record: PrepareRecord): boolean {
    const { machine, environment } = this.replica
    const { coordinator, id } = record
    if (coordinator === undefined) return false
    const isBlocking = machine.locks.hasBlocked(record) || this.waiters.waitsFor(id)
    return isBlocking && environment.conditions.isDown(coordinator)
  }

  /**
   * A recovery sends the whole list to every participant, so the leaders of many participants must
   * not all start one. They take turns by their position in the list: first one, then eight times
   * as many each turn, in case the earlier ones have no record or no leader.
   */
  private delayMs({ participants }: PrepareRecord): number {
    const extraMs = extraTimeMs(participants.length)
    if (extraMs === 0) return 0
    const { range } = this.replica.machine.descriptor
    const position = participants.findIndex(({ token }) => rangeContains(range, token))
    let turn = 0
    while (TURN_GROWTH ** turn <= position) turn++
    return extraMs + turn * Math.max(OVERDUE_INTERVAL_MS, extraMs / 2)
  }

  private findUnforgotten(): void {
    const { machine, environment } = this.replica
    const expiredBefore = timestamp(Math.max(0, environment.clock.peek() - UNFORGOTTEN_MICROS))
    for (const commit of machine.unforgottenBefore(expiredBefore, UNFORGOTTEN_MAX)) {
      const [first] = commit.outcome.participants
      const isFirst = first !== undefined && rangeContains(machine.descriptor.range, first.token)
      if (isFirst || commit.id.expiry < expiredBefore - UNFORGOTTEN_MICROS) {
        environment.emit({ kind: 'unforgotten', commit })
      }
    }
  }
}
