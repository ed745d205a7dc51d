/**
 * Decides when a replica replacement has timed out. Copying a large shard at a throttled rate can
 * take hours, so an operator outlives its deadline for as long as its new replica makes progress.
 * This is soft state: a new placement leader waits anew.
 */
import type { Timestamp } from '../../base/ids.ts'
import type { MembersResponse } from '../../net/peer/transport.ts'
import type { Operator } from '../../placement/state/operator.ts'

/** Time without progress after which an operator past its deadline ends, in microseconds. */
const STALL_US = 600_000_000
/** A snapshot that has started over more often than this no longer counts as progress. */
const RESTARTS_MAX = 10

interface Progress {
  at: Timestamp
  /** The fewest log entries that the replica has lacked since its last snapshot. */
  lag: number
  /** The bytes of the snapshot that had been sent at the last response. */
  sent: number
  restarts: number
}

export class TransferProgress {
  /** By operator id. */
  private readonly progress = new Map<number, Progress>()

  /** Call before the other methods, with all running operators. */
  track(running: readonly Operator[], now: Timestamp): void {
    const ids = new Set(running.map(({ id }) => id))
    for (const id of this.progress.keys()) if (!ids.has(id)) this.progress.delete(id)
    for (const id of ids) {
      if (!this.progress.has(id))
        this.progress.set(id, { at: now, lag: Infinity, sent: 0, restarts: 0 })
    }
  }

  /** Records the response of the shard's leader to a step. */
  record({ id }: Operator, response: MembersResponse, now: Timestamp): void {
    const progress = this.progress.get(id)
    if (progress === undefined) return
    const { done, transferring = false, entries, entriesTotal } = response
    if (transferring) {
      if (entries < progress.sent) progress.restarts++
      if (entries > progress.sent && progress.restarts <= RESTARTS_MAX) progress.at = now
      progress.sent = entries
      progress.lag = Infinity
    } else if (done || (entries > 0 && entriesTotal - entries < progress.lag)) {
      progress.at = now
      progress.lag = entriesTotal - entries
    }
  }

  hasTimedOut({ id, createdAt, deadline }: Operator, now: Timestamp): boolean {
    if (deadline === 0 || now < deadline) return false
    const since = this.progress.get(id)?.at ?? createdAt
    return now - since >= Math.min(STALL_US, deadline - createdAt)
  }
}
