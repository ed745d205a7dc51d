/** How an attempt reads. It is chosen once, when the attempt begins. */
import { IntervalSnapshot } from './interval-snapshot.ts'
import { NO_READ_SET, ValidatedReadSet, type ReadSet } from './read-set.ts'
import { Reservation, type TransactionContext } from './reservation.ts'
import type { RetryState } from './retry-state.ts'
import type { Snapshot, SnapshotSource } from './snapshot.ts'

export interface AttemptMode {
  readonly readSet: ReadSet
  /** @param at 0 = the first reads choose the timestamp */
  readonly newSnapshot: (send: SnapshotSource['send'], at: number) => Snapshot
  /** Absent if the attempt never commits. */
  readonly newReservation?: () => Reservation
}

/** For `consistency: 'snapshot'`. */
export function snapshotMode(context: TransactionContext): AttemptMode {
  return { readSet: NO_READ_SET, newSnapshot: readerOf({ context, isValidatedLater: false }, true) }
}

export function strictMode(context: TransactionContext, retries: RetryState): AttemptMode {
  return {
    readSet: new ValidatedReadSet(),
    // A deposed leader could serve the same outdated rows to every attempt.
    newSnapshot: readerOf({ context, isValidatedLater: true }, retries.attempt > 1),
    newReservation: () => new Reservation(context, () => retries.takeSkippedCommit()),
  }
}

/** @param isFinal every read waits until its rows are final, as it does at a given timestamp */
function readerOf(
  source: Omit<SnapshotSource, 'send'>,
  isFinal: boolean,
): AttemptMode['newSnapshot'] {
  return (send, at) => new IntervalSnapshot({ ...source, send }, at, isFinal || at !== 0)
}
