/**
 * The actions that a recovery requests from its gateway, and the outcome that it reports. A
 * coordinator uses the same actions once voting has ended.
 */
import type { Timestamp } from '../base/ids.ts'
import type { AbortCode } from './abort-codes.ts'
import type { Participant, Rejection, RequestFacts } from './types.ts'

/** The outcome of a transaction, as one recovery determined it. */
export type Outcome =
  | (RequestFacts & {
      readonly kind: 'committed'
      readonly at: Timestamp
      /** Which branch of a one-shot transaction this is; true for other transactions. */
      readonly succeeded: boolean
      /** The transaction's participants; empty for a single-shard operation. */
      readonly participants: readonly Participant[]
    })
  | { readonly kind: 'aborted'; readonly rejection: Rejection }
  /**
   * No record remains, so it can never be determined whether the transaction committed
   * (`OUTCOME_EXPIRED`).
   */
  | { readonly kind: 'expired' }
  /** Not determined by the deadline (`OUTCOME_UNKNOWN`). The caller should try again. */
  | { readonly kind: 'unknown' }

/**
 * The anchor participant, whose record proves that an id is aborted under every participant list
 * and not only under this one. A request that is sent twice may choose two branches and so have two
 * lists. An abort record proves only that its own list can never commit; the other one may have
 * committed. But some participant is in every list that the request can have:
 *
 * - a number: the participant at this index, because its shard owns a key that is compared;
 * - `any`: every participant, because the request has only one branch;
 * - `all`: the anchor is unknown, so all participants must have records.
 */
export type AnchorParticipant = number | 'any' | 'all'

/** The abort record that an `Abort` writes. */
export interface AbortRecord {
  readonly code: AbortCode
  readonly message: string
}

/**
 * The requests that a recovery or coordinator makes of its gateway. `ticket` is opaque and is
 * passed back with the response. The gateway routes by the participant's token, which finds the
 * correct shard after a split. On `stale-epoch` it refreshes its shard map before passing the
 * response on.
 */
export interface RecoveryActions {
  /**
   * Sends `resolve` with the caller's participant list, which is empty if a client resolves by
   * keys.
   */
  resolve(ticket: number, participant: Participant, list: readonly Participant[]): void
  /** Sends `Commit(at)`. */
  commit(ticket: number, participant: Participant, at: Timestamp): void
  /** Sends `Abort`. The decision is final, so the participant may drop its prepare record. */
  abort(
    ticket: number,
    participant: Participant,
    list: readonly Participant[],
    abortRecord: AbortRecord,
  ): void
  /** Called exactly once, with the outcome to report. */
  decided(outcome: Outcome): void
  /**
   * Every participant has applied the commit, so the id may be included in the next `forget` of
   * each.
   */
  applied(list: readonly Participant[]): void
  /**
   * A participant's record contradicts a proven decision. This is a bug and must be reported as an
   * error.
   */
  contradiction(message: string): void
  /**
   * The recovery has finished and needs no more events. Called exactly once, after all other
   * actions.
   */
  done(): void
}
