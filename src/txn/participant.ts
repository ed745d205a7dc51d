/**
 * The participant's state in two-phase commit: the prepare records of in-doubt transactions, and
 * their locks. A record is a durable yes vote. It never expires and is kept until the outcome is
 * known, because the client may already have been told that the transaction committed.
 */
import { HighChurnMap } from '../base/high-churn-map.ts'
import { assert } from '../base/assert.ts'
import { operationKey, type OperationId, type Timestamp } from '../base/ids.ts'
import { OperationMap } from '../base/operation-map.ts'
import { LockTable, type Footprint } from './locks.ts'
import { factsOf, type Participant, type ParticipantResponse, type PrepareRecord } from './types.ts'
import { sameParticipants } from './votes.ts'

export interface PreparedObserver {
  added(record: PrepareRecord): void
  released(record: PrepareRecord): void
}

export class PreparedTransactions {
  readonly locks = new LockTable()
  private readonly records = new OperationMap<PrepareRecord>()
  /**
   * Records that have no row yet. Most are released before the next write batch and never need one.
   */
  private readonly unwritten = new HighChurnMap<PrepareRecord, true>()
  /** Ids whose rows must be deleted. */
  private voided: OperationId[] = []
  private observer: PreparedObserver | undefined = undefined

  /** Reports the present records and all later changes, until the next call. */
  observe(observer: PreparedObserver | undefined): void {
    for (const record of this.all()) {
      this.observer?.released(record)
      observer?.added(record)
    }
    this.observer = observer
  }

  get size(): number {
    return this.records.size
  }

  find(id: OperationId): PrepareRecord | undefined {
    return this.records.get(id)
  }

  all(): Generator<PrepareRecord> {
    return this.records.values()
  }

  /** Adds a new record and takes its locks. */
  add(record: PrepareRecord): void {
    this.restore(record)
    this.unwritten.set(record, true)
  }

  /** Adds a record that was loaded from its row and takes its locks. */
  restore(record: PrepareRecord): void {
    const { id } = record
    assert(!this.records.has(id), () => `transaction ${operationKey(id)} is already prepared`)
    this.records.set(id, record)
    this.locks.acquire(record, footprintOf(record))
    this.observer?.added(record)
  }

  /** Removes a record whose outcome is known. Returns the released locks. */
  release(record: PrepareRecord): Footprint {
    const { id } = record
    assert(this.records.delete(id), () => `transaction ${operationKey(id)} is not prepared`)
    if (!this.unwritten.delete(record)) this.voided.push(id)
    const footprint = this.locks.release(id)
    assert(footprint !== undefined, () => `transaction ${operationKey(id)} held no locks`)
    this.observer?.released(record)
    return footprint
  }

  /**
   * Visits each id whose row has changed since the last call: first the rows to delete, then the
   * rows to write, for which `record` is set.
   */
  drainChanges(visit: (id: OperationId, record: PrepareRecord | undefined) => void): void {
    for (const id of this.voided) visit(id, undefined)
    for (const record of this.unwritten.keys()) visit(record.id, record)
    this.voided = []
    this.unwritten.clear()
  }
}

/** The locks of a prepare record. */
function footprintOf(record: PrepareRecord): Footprint {
  return { writes: record.intents, reads: record.reads, ranges: record.ranges }
}

/**
 * The vote that a record represents. It can be requested any number of times. If the caller has a
 * different participant list, the record is not a vote for it; the caller receives the record's
 * list and recovers by that. An empty list, from a client that resolves by keys, matches any list.
 */
export function voteOf(
  record: PrepareRecord,
  callerList: readonly Participant[],
): ParticipantResponse {
  const { participants, succeeded, plan, prepareTimestamp, leastExpiry, results } = record
  if (callerList.length > 0 && !sameParticipants(callerList, participants)) {
    return { kind: 'other-list', participants }
  }
  const kind = 'prepared'
  const vote = {
    kind,
    prepareTimestamp,
    leastExpiry,
    participants,
    succeeded,
    plan,
    results,
    ...factsOf(record),
  } as const
  return record.inherited ? { ...vote, inherited: true } : vote
}

/** The earlier of two expiries, where 0 means never. */
export function lesserExpiry(a: Timestamp, b: Timestamp): Timestamp {
  if (a === 0) return b
  if (b === 0) return a
  return a < b ? a : b
}
