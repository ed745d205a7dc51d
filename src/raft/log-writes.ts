/**
 * Decides what each `MsgStorageAppend` writes to the log, and with which hard state. The core's
 * caller must pass in every such message, in order.
 *
 * A new commit index alone causes no write; it is piggybacked on the next write of any kind. A
 * replica that stores an entry therefore also stores the commit index that the leader sent with it.
 * Membership changes depend on this. A leader proposes a second change only after the first is
 * applied. After a restart, a replica that has the second must know that the first is committed.
 * Otherwise it would elect a leader under the membership that preceded both (thesis, sections 4.1
 * and 4.3).
 */
import type { HardState, Message } from './messages.ts'

/** What one `MsgStorageAppend` writes. */
export type LogWrite =
  /** Nothing. The message's responses depend only on earlier writes. */
  | 'none'
  /** Only the message's entries. The stored hard state remains valid. */
  | 'entries-alone'
  /** This hard state, together with the message's entries and snapshot, if any. */
  | HardState

export class LogWrites {
  /** The core's most recent hard state. */
  private latest: HardState
  /** The most recently written hard state. It differs from `latest` only in the commit index. */
  private written: HardState

  /**
   * `stored` is the hard state in the log. The core may start with a higher commit index, because
   * all applied entries are committed.
   */
  constructor(stored: HardState, commit: number) {
    this.latest = { ...stored, commit }
    this.written = stored
  }

  take(work: Message): LogWrite {
    const { term, vote, commit, entries, snapshot } = work
    if (term !== 0 || vote !== 0 || commit !== 0) this.latest = { term, vote, commit }
    const { latest, written } = this
    const termOrVoteChanged = latest.term !== written.term || latest.vote !== written.vote
    if (entries.length === 0 && snapshot === undefined && !termOrVoteChanged) return 'none'
    // A snapshot replaces the log with its hard state, so the hard state is always written with it.
    if (!termOrVoteChanged && snapshot === undefined && latest.commit === written.commit) {
      return 'entries-alone'
    }
    this.written = latest
    return latest
  }
}
