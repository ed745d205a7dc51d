/**
 * The fetch of a read that needs only the outlines of heads (versions/outline.ts). It keeps few
 * values, and holds every head itself, so one fetch is enough however small the cache is. A held
 * head is at least as new as the fetch, but may have been superseded since.
 */
import { withoutValue } from '../rows/outlines.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import { RowFetch } from './row-fetch.ts'

/** Bytes of large values that one such read brings into the cache. */
const CACHED_BYTES_MAX = 1 << 20

export class OutlineFetch extends RowFetch {
  constructor(state: ShardState) {
    let room = CACHED_BYTES_MAX
    super(state, { purpose: 'outlines', keeps: (bytes) => (room -= bytes) >= 0 })
  }

  /** Holds heads that are cached now, because they may be evicted while the others are read. */
  holdCached(entries: readonly HeadEntry[]): void {
    for (const { keyspace, key, token, version, valueBytes } of entries) {
      const outline = version?.value === undefined ? version : withoutValue(version, valueBytes)
      this.hold({ keyspace, key, token, version: outline })
    }
  }
}
