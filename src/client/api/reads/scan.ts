/**
 * Paged scans with read-ahead. Every page is read at the timestamp of the first, so a scan across
 * any number of shards sees one consistent snapshot. Nodes divide the rest of a long scan into
 * parts, several of which are fetched in parallel.
 */
import type { Key } from '../../../base/ids.ts'
import { withCallerStack } from '../caller-stack.ts'
import type { ClientCore } from '../client-core.ts'
import { decodeKeyedRow, type KeyedEntry } from '../../wire/entries.ts'
import { toKey } from '../../wire/keys.ts'
import { checkScannedPartition } from './partition-bounds.ts'
import { interruptible, type Interruption } from './interruptible.ts'
import { anyReplicaOf } from '../options/options.ts'
import {
  checkLimit,
  checkPageRows,
  needsKeyOrder,
  routeOf,
  scanRequest,
  type ScanRange,
  type ScanRequest,
  type ScanResponse,
} from './scan-request.ts'

const PAGE_ROWS_DEFAULT = 1000
/** Maximum number of pages that are in flight or buffered for the reader. */
const PAGES_AHEAD = 4

/** Options of `scan`. `timeoutMs` applies to each page. */
export interface ScanOptions extends ScanRange {
  /**
   * `key`: ascending or, with `reverse`, descending key order. `ring`: by the hash of the partition
   * and then by key, which reads a large range faster. Default: `key` if there is a bound, a
   * `limit` or `reverse`, and otherwise `ring`.
   */
  readonly order?: 'key' | 'ring' | undefined
  /** Stop after this many rows. In ring order they are arbitrary ones. Default: no limit. */
  readonly limit?: number | undefined
  /** Rows per page, at most 10,000. Up to four pages are prefetched. Default: 1,000. */
  readonly pageRows?: number | undefined
}

/** Where a page starts. */
interface PageStart {
  readonly cursor: Uint8Array
  /** The snapshot timestamp of the whole scan. */
  readonly at: number
  /** A routing hint: the request goes to the leader of this key's shard. */
  readonly near: Key | undefined
  /** Ring position at which a part starts. Takes precedence over `near`. */
  readonly token: number | undefined
}

interface Page {
  readonly rows: readonly KeyedEntry[]
  /** The pages that follow, as far as they are known. */
  readonly next: readonly PageStart[]
}

interface PageSlot {
  readonly start: PageStart | undefined
  page: Promise<Page> | undefined
}

/** See `RingKvClient.scan`. */
export function scan(
  core: ClientCore,
  options: ScanOptions,
): AsyncGenerator<KeyedEntry, void, undefined> {
  return interruptible((interruption) => rowsOf(core, options, interruption))
}

async function* rowsOf(
  core: ClientCore,
  options: ScanOptions,
  interruption: Interruption,
): AsyncGenerator<KeyedEntry, void, undefined> {
  const limit = checkLimit(options.limit)
  const pageRows = checkPageRows('pageRows', options.pageRows ?? PAGE_ROWS_DEFAULT)
  const keyOrder = needsKeyOrder(options)
  const request = { ...scanRequest(core, options, keyOrder), limit: Math.min(pageRows, limit) }
  const { signal } = interruption
  const pages = new PagePrefetcher((start) => fetchPage(core, request, start, options, signal), {
    rows: limit,
    pageRows: request.limit,
  })
  let found = 0
  try {
    interruption.follow(options.signal)
    for (let page = await pages.take(); page !== undefined; page = await pages.take()) {
      for (const row of page.rows) {
        // Prefetched pages do not observe an abort.
        interruption.check()
        if (found++ >= limit) return
        yield row
      }
    }
    interruption.check()
  } catch (error) {
    if (!interruption.isClosedByConsumer(error)) throw withCallerStack(error)
  } finally {
    interruption.end()
  }
}

/**
 * Prefetches the pages of a scan and returns them in order. When a page arrives, slots for the
 * pages that follow it are inserted after it.
 */
class PagePrefetcher {
  private readonly fetch: (start: PageStart | undefined) => Promise<Page>
  private readonly wanted: { readonly rows: number; readonly pageRows: number }
  private readonly slots: PageSlot[] = [{ start: undefined, page: undefined }]
  private rowsTaken = 0

  constructor(fetch: PagePrefetcher['fetch'], wanted: PagePrefetcher['wanted']) {
    this.fetch = fetch
    this.wanted = wanted
  }

  /** Returns undefined if there are no more pages, or the row limit is reached. */
  async take(): Promise<Page | undefined> {
    this.readAhead()
    const page = await this.slots[0]?.page
    if (page === undefined) return undefined
    this.slots.shift()
    this.rowsTaken += page.rows.length
    this.readAhead()
    return page
  }

  private readAhead(): void {
    let rows = this.rowsTaken
    for (const slot of this.slots.slice(0, PAGES_AHEAD)) {
      if (rows >= this.wanted.rows) return
      rows += this.wanted.pageRows
      if (slot.page !== undefined) continue
      slot.page = this.fetch(slot.start)
      // A reader that stops early never awaits it.
      slot.page.then(
        ({ next }) => this.follow(slot, next),
        () => undefined,
      )
    }
  }

  private follow(slot: PageSlot, next: readonly PageStart[]): void {
    const slots = next.map((start) => ({ start, page: undefined }))
    this.slots.splice(this.slots.indexOf(slot) + 1, 0, ...slots)
    this.readAhead()
  }
}

/** @param start undefined = the first page */
function fetchPage(
  core: ClientCore,
  request: ScanRequest,
  start: PageStart | undefined,
  options: ScanOptions,
  signal: AbortSignal,
): Promise<Page> {
  const scan = start === undefined ? request : { ...request, cursor: start.cursor, at: start.at }
  const route =
    start?.token === undefined || anyReplicaOf(options)
      ? routeOf(options, request, start?.near)
      : { node: core.dispatcher.routes.addressAt(start.token) }
  return core.invoke(
    { kind: 'read', request: { scan }, ...route },
    core.deadline(options),
    signal,
    ({ scan: page }) => {
      if (start === undefined) checkScannedPartition(request, page)
      const rows = (page?.rows ?? []).map(decodeKeyedRow)
      return { rows, next: startsOf(page, rows.at(-1)) }
    },
  )
}

function startsOf(
  page: ScanResponse | null | undefined,
  last: KeyedEntry | undefined,
): PageStart[] {
  const { cursor, parts, readAt } = page ?? {}
  const starts = parts?.length ? parts : cursor?.length ? [{ cursor, token: undefined }] : []
  // The scan usually continues in the shard of the last row.
  const near = last && toKey(last.keyBytes, 'the last key')
  return starts.map(({ cursor: bytes, token }) => ({
    // Copied, because a view would keep the whole response in memory.
    cursor: new Uint8Array(bytes ?? []),
    at: readAt ?? 0,
    near,
    token: token ?? undefined,
  }))
}
