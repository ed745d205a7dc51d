/**
 * The participant's state in two-phase commit: the prepare records of in-doubt transactions, and
 * their locks. A record is a durable yes vote. It never expires and is kept until the outcome is
 * known, because the client may already have been told that the transaction committed.
 */
import { assert } from '../base/assert.ts'
import { operationKey, type OperationId, type Timestamp } from '../base/ids.ts'
import { LazySet } from '../base/lazy-map.ts'
import { LockTable, type Footprint } from './locks.ts'
import {
  withFacts,
  type Participant,
  type ParticipantResponse,
  type PrepareRecord,
} from './types.ts'
import { sameParticipants } from './votes.ts'

export interface PreparedObserver {
  added(record: PrepareRecord): void
  released(record: PrepareRecord): void
}

export class PreparedTransactions {
  /** Its holders are the records. */
  readonly locks = new LockTable<PrepareRecord>()
  /** Records that have a row. Most are released before the next write batch and never need one. */
  private readonly written = new LazySet<PrepareRecord>()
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
    return this.locks.size
  }

  find(id: OperationId): PrepareRecord | undefined {
    return this.locks.holderOf(id)
  }

  *all(): Generator<PrepareRecord> {
    for (const { holder } of this.locks.entries()) yield holder
  }

  /** Adds a new record and takes its locks. */
  add(record: PrepareRecord): void {
    this.locks.acquire(record, footprintOf(record))
    this.observer?.added(record)
  }

  /** Adds a record that was loaded from its row and takes its locks. */
  restore(record: PrepareRecord): void {
    this.add(record)
    this.written.add(record)
  }

  /** Removes a record whose outcome is known. Returns the released locks. */
  release(record: PrepareRecord): Footprint {
    const { id } = record
    const footprint = this.locks.release(id)
    assert(footprint !== undefined, () => `transaction ${operationKey(id)} is not prepared`)
    if (this.written.delete(record)) this.voided.push(id)
    this.observer?.released(record)
    return footprint
  }

  /**
   * Visits each id whose row has changed since the last call: first the rows to delete, then the
   * rows to write, for which `record` is set.
   */
  drainChanges(visit: (id: OperationId, record: PrepareRecord | undefined) => void): void {
    for (const id of this.voided) visit(id, undefined)
    this.voided = []
    if (this.written.size === this.size) return
    for (const record of this.all()) {
      if (this.written.has(record)) continue
      this.written.add(record)
      visit(record.id, record)
    }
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
  } as const
  return withFacts(record.inherited ? { ...vote, inherited: true as const } : vote, record)
}

/** The earlier of two expiries, where 0 means never. */
export function lesserExpiry(a: Timestamp, b: Timestamp): Timestamp {
  if (a === 0) return b
  if (b === 0) return a
  return a < b ? a : b
}
