/**
 * Remembers the watches whose client is still connected but has stopped polling. The gateway frees
 * such a watch after a short time, so without this record the problem would leave no trace.
 */
import type { Key, KeyspaceId } from '../../../base/ids.ts'
import type { Requester } from '../../../net/session/request-handler.ts'

const REMEMBERED_MAX = 100

export interface StalledWatch {
  readonly from: Requester
  readonly watchId: number
  readonly keyspace: KeyspaceId
  /** The first key of the watched range. */
  readonly start: Key
  /** Monotonic time of the last poll or response. */
  readonly sinceMs: number
}

export class StalledWatches {
  private watches: StalledWatch[] = []

  add(watch: StalledWatch): void {
    if (this.watches.length >= REMEMBERED_MAX) this.list()
    if (this.watches.length < REMEMBERED_MAX) this.watches.push(watch)
  }

  /** The client has polled or cancelled the watch. */
  delete(from: Requester, watchId: number): void {
    if (this.watches.length === 0) return
    this.watches = this.watches.filter((each) => each.from !== from || each.watchId !== watchId)
  }

  /** In the order in which they stalled. */
  list(): readonly StalledWatch[] {
    this.watches = this.watches.filter(({ from }) => from.connected)
    return this.watches
  }
}
