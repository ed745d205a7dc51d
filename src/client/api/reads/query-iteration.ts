/**
 * Reads all results of a query. It first passes over the pages, each at a new timestamp. A write
 * between two pages can move a document across the cursor, in either direction:
 *
 * - Ahead of it. The pass skips the keys that it has returned, and those that did not exist at its
 *   first page. That leaves a finite set, whatever its consumer writes.
 * - Behind it. After the last page, the iteration lists the matching keys in one snapshot, which
 *   has every document that matched throughout. Those that the pass has missed come late.
 *
 * One snapshot for the pass would expire with the keyspace's retention, and each of its pages would
 * read all documents that the consumer has changed so far. The consumer does not run during a
 * listing, and nodes remember what others change during it (shard/reads/known-positions.ts).
 */
import { RingKvError } from '../../../base/errors.ts'
import { slicesOf } from '../../../base/iterators.ts'
import type { Entry, KeyedEntry } from '../../wire/entries.ts'
import { KeyHashes } from './key-hashes.ts'
import { unlessTooOld, type ScanPageResult } from './scan-page.ts'

/** The rows of a listing's page. Other pages grow to it while skipping, to outrun the writers. */
const PAGE_ROWS_MAX = 10_000
/** Keys that are looked up together. A lookup also fetches their values. */
const LOOKUP_KEYS = 100

type ReadTime = { readonly at: number } | { readonly floor: number }

interface QueryReads {
  /** Whether the consumer wants no values. */
  readonly keysOnly: boolean
  page(cursor: string, limit: number): Promise<ScanPageResult>
  keysPage(cursor: string, limit: number, time: ReadTime): Promise<ScanPageResult>
  getMany(keys: readonly Uint8Array[], at: number): Promise<(Entry | undefined)[]>
}

export class QueryIteration {
  private readonly reads: QueryReads
  private startedAt = 0
  /** The timestamp of the last page or listing. */
  private readAt = 0
  private readonly seen = new KeyHashes()
  /** Once the history at `startedAt` is collected: the only written keys that may still come. */
  private remaining: KeyHashes | undefined

  constructor(reads: QueryReads) {
    this.reads = reads
  }

  /**
   * Yields the rows in batches, which may be empty or larger than wanted.
   * @param wanted the number of rows for the next batch
   */
  async *batches(wanted: () => number): AsyncGenerator<KeyedEntry[], void, undefined> {
    let skipped = 0
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const limit = Math.max(wanted(), Math.min(2 * skipped, PAGE_ROWS_MAX))
      const page: ScanPageResult = await this.reads.page(cursor, limit)
      this.readAt = page.readAt
      this.startedAt ||= page.readAt
      const unseen = page.rows.filter(({ keyBytes }) => this.seen.add(keyBytes))
      const rows = await this.withoutCreated(unseen)
      if (rows === undefined) {
        this.remaining = new KeyHashes()
        for await (const listed of this.listUnseen()) this.keepRemaining(listed)
      }
      skipped = page.rows.length - (rows ?? unseen).length
      yield rows ?? unseen
      cursor = page.cursor
    }
    if (this.readAt !== this.startedAt) yield* this.lateRows()
  }

  /** If the consumer outlasts the snapshot of the listing, the rest is listed again. */
  private async *lateRows(): AsyncGenerator<KeyedEntry[], void, undefined> {
    const late: KeyedEntry[] = []
    for await (const listed of this.listUnseen())
      late.push(...((await this.withoutCreated(listed)) ?? listed))
    this.remaining = new KeyHashes()
    this.keepRemaining(late)
    for (const listed of slicesOf(late, LOOKUP_KEYS)) {
      const rows = this.reads.keysOnly ? listed : await this.withValues(listed)
      if (rows === undefined && listed[0] === late[0]) throw listingTooSlow()
      if (rows === undefined) return yield* this.lateRows()
      yield rows.filter(({ keyBytes }) => this.seen.add(keyBytes))
    }
  }

  /** The matches of one new snapshot that have not been seen, without their values. */
  private async *listUnseen(): AsyncGenerator<KeyedEntry[], void, undefined> {
    let time: ReadTime = { floor: this.readAt }
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const page: ScanPageResult | undefined = await unlessTooOld(
        this.reads.keysPage(cursor, PAGE_ROWS_MAX, time),
      )
      if (page === undefined) throw listingTooSlow()
      this.readAt = page.readAt
      time = { at: page.readAt }
      yield page.rows.filter(({ keyBytes }) => !this.seen.has(keyBytes))
      cursor = page.cursor
    }
  }

  private keepRemaining(rows: readonly KeyedEntry[]): void {
    for (const { keyBytes } of rows) this.remaining!.add(keyBytes)
  }

  /** Undefined = the history that would tell has been collected. */
  private async withoutCreated(rows: KeyedEntry[]): Promise<KeyedEntry[] | undefined> {
    const { remaining, startedAt } = this
    const isWritten = ({ timestamp }: KeyedEntry): boolean => timestamp > startedAt
    if (remaining) return rows.filter((row) => !isWritten(row) || remaining.has(row.keyBytes))
    const created = new Set<KeyedEntry>()
    for (const written of slicesOf(rows.filter(isWritten), LOOKUP_KEYS)) {
      const earlier = await this.lookUp(written, startedAt)
      if (earlier === undefined) return undefined
      for (const [at, row] of written.entries()) if (earlier[at] === undefined) created.add(row)
    }
    return rows.filter((row) => !created.has(row))
  }

  private async withValues(listed: readonly KeyedEntry[]): Promise<KeyedEntry[] | undefined> {
    const entries = await this.lookUp(listed, this.readAt)
    return entries && listed.map((row, at) => ({ ...row, value: entries[at]!.value }))
  }

  private lookUp(rows: readonly KeyedEntry[], at: number) {
    const keys = rows.map(({ keyBytes }) => keyBytes)
    return unlessTooOld(this.reads.getMany(keys, at))
  }
}

function listingTooSlow(): RingKvError {
  return new RingKvError(
    'SNAPSHOT_TOO_OLD',
    "documents may have been missed, because listing the keys of the query took longer than the keyspace's retention: raise the retention, or narrow the filter",
  )
}
