/**
 * One pass over the pages of a query. Each page is read at a new timestamp, so a write can put a
 * document ahead of the cursor. The pass therefore skips the keys that it has returned, and those
 * that did not exist at its first page. That leaves a finite set, whatever its consumer writes.
 *
 * One snapshot for all pages would expire with the keyspace's retention, and would return documents
 * that have long been changed or deleted.
 */
import { hasCode } from '../../../base/errors.ts'
import { slicesOf } from '../../../base/iterators.ts'
import type { Entry, KeyedEntry } from '../../wire/entries.ts'
import { KeyHashes } from './key-hashes.ts'
import type { ScanPageResult } from './scan-page.ts'

/** The size to which pages grow while their rows are skipped, so that they outrun the writers. */
const SKIPPING_ROWS = 10_000
/** Keys that are looked up together. A lookup also fetches their values. */
const LOOKUP_KEYS = 100

interface QueryReads {
  page(cursor: string, limit: number): Promise<ScanPageResult>
  keysPage(cursor: string, limit: number): Promise<ScanPageResult>
  getMany(keys: readonly Uint8Array[], at: number): Promise<(Entry | undefined)[]>
}

export class QueryIteration {
  private readonly reads: QueryReads
  private cursor: string | undefined = ''
  private startedAt = 0
  private readonly seen = new KeyHashes()
  /** The keys that were ahead when the history at `startedAt` was found to be collected. */
  private remaining: KeyHashes | undefined
  /** The number of rows that were skipped in the last page. */
  private skipped = 0

  constructor(reads: QueryReads) {
    this.reads = reads
  }

  get isDone(): boolean {
    return this.cursor === undefined
  }

  /** The rows of the next page. There may be none, or more than `wanted`. */
  async next(wanted: number): Promise<KeyedEntry[]> {
    const limit = Math.max(wanted, Math.min(2 * this.skipped, SKIPPING_ROWS))
    const page = await this.reads.page(this.cursor!, limit)
    this.cursor = page.cursor
    this.startedAt ||= page.readAt
    const unseen = page.rows.filter(({ keyBytes }) => this.seen.add(keyBytes))
    const written = unseen.filter(({ timestamp }) => timestamp > this.startedAt)
    const created = new Set(await this.createdAmong(written))
    const rows = unseen.filter((row) => !created.has(row))
    this.skipped = page.rows.length - rows.length
    return rows
  }

  private async createdAmong(written: readonly KeyedEntry[]): Promise<KeyedEntry[]> {
    const { remaining } = this
    if (remaining !== undefined) return written.filter(({ keyBytes }) => !remaining.has(keyBytes))
    const created: KeyedEntry[] = []
    try {
      for (const rows of slicesOf(written, LOOKUP_KEYS)) {
        const keys = rows.map(({ keyBytes }) => keyBytes)
        const earlier = await this.reads.getMany(keys, this.startedAt)
        created.push(...rows.filter((_, at) => earlier[at] === undefined))
      }
    } catch (error) {
      if (!hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
      this.remaining = await this.keysAhead()
    }
    return created
  }

  private async keysAhead(): Promise<KeyHashes> {
    const keys = new KeyHashes()
    for (let { cursor } = this; cursor !== undefined;) {
      const page: ScanPageResult = await this.reads.keysPage(cursor, SKIPPING_ROWS)
      for (const { keyBytes } of page.rows) keys.add(keyBytes)
      cursor = page.cursor
    }
    return keys
  }
}
