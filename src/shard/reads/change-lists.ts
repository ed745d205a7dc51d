/** Plans the reading of garbage lists for one page of a catch-up search (listed-keys.ts). */
import { timestamp, type KeyspaceId, type Position, type Timestamp } from '../../base/ids.ts'
import type { ScanRange } from '../../storage/engine.ts'
import type { AnyPacked } from '../../versions/outline.ts'
import { timestampOf, type PackedVersion } from '../../versions/packed-version.ts'
import { garbageKey } from '../rows/keys.ts'
import type { ShardState } from '../state/shard-state.ts'
import { listEntriesMax, type ListedKeys } from './listed-keys.ts'

/** Limits of one engine read. */
const LIST_READ_LIMITS = { limit: 512, maxBytes: 1 << 18 }

/** A key with a head and the superseded versions that the engine may lack, oldest first. */
export interface ChangedKey extends Position {
  readonly head: PackedVersion
  readonly history: readonly AnyPacked[]
}

export interface ListsPage {
  readonly keyspace: KeyspaceId
  readonly since: Timestamp
  /** The shard's resolved timestamp. */
  readonly resolved: Timestamp
  readonly from: Position | undefined
  readonly isWanted: (place: Position) => boolean
  /** The wanted keys that are dirty, and so may not be in a list yet. */
  readonly dirty: readonly ChangedKey[]
}

/**
 * Whether the replica's own lists name every key with a stored version above `since`. A right-hand
 * shard lacks those from before its split until it has copied them.
 */
export function isListedSince({ listedSince, inherits }: ShardState, since: Timestamp): boolean {
  return listedSince <= since && inherits.length === 0
}

export class ListsPlan {
  /** The number of entries after which the search should scan instead. */
  readonly entriesMax: number
  private readonly page: ListsPage
  private readonly firstListAbove: (due: number) => Buffer
  /** No version is above this timestamp. Lists that are due later only schedule expiry checks. */
  private readonly newest: number

  constructor(state: ShardState, page: ListsPage) {
    const { segment, shard } = state
    this.page = page
    this.firstListAbove = (due) => garbageKey(segment, shard, page.keyspace, timestamp(due + 1), 0)
    this.newest = Math.max(state.lastTimestamp, state.maxCommitTimestamp, page.since)
    this.entriesMax = listEntriesMax(state.usage.get(page.keyspace)?.keys ?? 0)
  }

  /** Returns the lists that `listed` lacks. Pass each to `add`, then call `finish`. */
  begin(listed: ListedKeys): ScanRange {
    listed.advanceTo(this.page.from)
    const gte = this.firstListAbove(Math.max(this.page.since, listed.coveredUpTo))
    return { gte, lt: this.firstListAbove(this.newest), ...LIST_READ_LIMITS }
  }

  /** Returns the number of entries examined. */
  add(listed: ListedKeys, list: Buffer): number {
    return listed.addList(list, this.page.since, this.page.isWanted)
  }

  finish(listed: ListedKeys): void {
    const { dirty, since, resolved } = this.page
    for (const changed of dirty) {
      if (timestampOf(changed.head) <= since) continue
      listed.add(changed, changed.history.length === 0 ? 'none' : 'unknown')
    }
    // Not `newest`: an open transaction may still commit below that.
    listed.coveredUpTo = resolved
  }
}
