/**
 * The last agent optimization of two-phase commit, for a transaction that changes a contended key.
 * A sale stores an order on shard A, and increments a total on shard L:
 *
 * 1. A prepares and votes yes, as usual.
 * 2. Only then does L get its prepare, as a *last step*. No other vote is missing, so L's vote is
 *    the decision, and its timestamp is the commit timestamp.
 * 3. L therefore evaluates, writes its versions and records the commit in one command
 *    (shard/commands/prepare.ts). It takes no lock, so many sales share one log entry.
 * 4. A gets its `commit`.
 *
 * L leaves the same record as a prepare followed by its commit, so recovery knows nothing of this:
 * it finds that record, or fences L. The other votes cannot be withdrawn meanwhile, because an
 * abort would need a record on L, or the expiry of the id there, and either stops the last step.
 *
 * If A votes no with a final rejection, the client still needs L's conflicts, and proof that L's
 * reads hold. L then evaluates its part, and records the abort instead of the commit.
 */
import type { Timestamp } from '../base/ids.ts'
import type { AbortRecord } from './recovery-actions.ts'

/** What the last participant must know of the other votes. */
export interface LastStep {
  /** Their greatest prepare timestamp, which the commit timestamp must exceed. */
  readonly after: Timestamp
  /** Their earliest expiry, which the commit timestamp must be below; 0 = none. */
  readonly leastExpiry: Timestamp
  /** Set if one of them is a final rejection. It is recorded unless the shard has its own. */
  readonly abortRecord?: AbortRecord
}
