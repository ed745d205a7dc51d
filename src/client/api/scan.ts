/**
 * Paged scans with read-ahead. Every page is read at the timestamp of the first, so a scan across
 * any number of shards sees one consistent snapshot. Nodes divide the rest of a long scan into
 * parts, several of which are fetched in parallel.
 */
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Key } from '../../base/ids.ts'
import { keyBytes } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ClientCore, Invocation } from './client-core.ts'
import { decodeKeyedRow, type KeyedEntry } from '../wire/entries.ts'
import { toKey, toKeyBound, type KeyInput } from '../wire/keys.ts'
import { interruptible, type Interruption } from './interruptible.ts'
import { anyReplicaOf, checkNumber, invalid, readTime, type ReadOptions } from './options.ts'

const PAGE_ROWS_DEFAULT = 1000
const PAGE_ROWS_MAX = 10_000
/** Maximum number of pages that are in flight or buffered for the reader. */
const PAGES_AHEAD = 4

/**
 * Options of `scan`. Without `prefix`, `start`, `end` and `partitionOf`, the whole keyspace is
 * scanned. `timeoutMs` applies to each page.
 */
export interface ScanOptions extends ReadOptions {
  /** Scan only keys with this prefix. Cannot be combined with `start` or `end`. */
  readonly prefix?: KeyInput
  /** Inclusive lower bound of the keys. Default: none. */
  readonly start?: KeyInput
  /** Exclusive upper bound of the keys. Default: none. */
  readonly end?: KeyInput
  /** Scan only the partition of this key, in key order. Default: all partitions. */
  readonly partitionOf?: KeyInput
  /**
   * Return the rows in descending key order; the bounds keep their meaning. Needs `partitionOf` and
   * cluster version 7. Default: false.
   */
  readonly reverse?: boolean
  /** Stop after this many rows. Default: no limit. */
  readonly limit?: number
  /** Rows per page, at most 10,000. Up to four pages are prefetched. Default: 1,000. */
  readonly pageRows?: number
  /** Do not fetch values; `value` is then an empty string. Default: false. */
  readonly keysOnly?: boolean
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
  const limit = checkLimit(options.limit ?? Infinity)
  const request = scanRequest(core, options)
  const { signal } = interruption
  const pages = new PagePrefetcher((start) => fetchPage(core, request, start, options, signal), {
    rows: limit,
    pageRows: request.limit!,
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
    if (!interruption.isClosedByConsumer(error)) throw error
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

/** Accepts fractions and numeric strings, for compatibility with earlier releases. */
function checkLimit(limit: number): number {
  if (!['bigint', 'symbol'].includes(typeof limit) && limit > 0) return limit
  throw invalid(`a scan's limit must be a number above 0, not ${describeTyped(limit)}`)
}

function scanRequest(core: ClientCore, options: ScanOptions): wire.ScanRequest.$Properties {
  const { prefix, start, end, partitionOf, limit, keysOnly } = options
  if (prefix !== undefined && (start !== undefined || end !== undefined)) {
    throw invalid('a scan takes either a prefix or start and end, not both')
  }
  const pageRows = options.pageRows ?? PAGE_ROWS_DEFAULT
  checkNumber('pageRows', pageRows)
  if (!(Number.isInteger(pageRows) && pageRows > 0 && pageRows <= PAGE_ROWS_MAX)) {
    throw invalid(`pageRows must be from 1 to ${PAGE_ROWS_MAX}, not ${pageRows}`)
  }
  return {
    keyspace: core.keyspaceOf(options),
    reverse: isReverse(options),
    prefix: boundBytes(prefix, 'the prefix'),
    start: boundBytes(start, 'start'),
    end: boundBytes(end, 'end'),
    limit: Math.min(pageRows, limit ?? Infinity),
    at: readTime(options.at),
    keysOnly: keysOnly ?? false,
    partitionOf: boundBytes(partitionOf, 'partitionOf'),
    ...core.consistency(options),
  }
}

/** @throws `INVALID_ARGUMENT` if the option is not a boolean, or is set without a partition. */
export function isReverse(options: Pick<ScanOptions, 'reverse' | 'partitionOf'>): boolean {
  const { reverse = false, partitionOf } = options
  if (typeof reverse !== 'boolean') throw invalid('reverse must be true or false')
  if (reverse && partitionOf === undefined) {
    throw invalid('a reverse scan needs partitionOf: keys are ordered only within a partition')
  }
  return reverse
}

/**
 * A server before release 0.7.0 ignores `reverse` and responds in ascending order.
 * @throws `UNIMPLEMENTED` if the response does not confirm the requested order.
 */
export function checkOrder(
  request: wire.ScanRequest.$Properties,
  response: wire.ScanResponse.$Properties | null | undefined,
): void {
  if (request.reverse !== true || response?.reverse === true) return
  throw new RingKvError(
    'UNIMPLEMENTED',
    'the node does not support reverse scans: upgrade the cluster to RingKV 0.7.0 or newer',
  )
}

/** `what` names the bound in errors. */
export function boundBytes(bound: KeyInput | undefined, what: string): Uint8Array {
  return keyBytes(toKeyBound(bound ?? '', what))
}

/** @param start undefined = the first page */
function fetchPage(
  core: ClientCore,
  request: wire.ScanRequest.$Properties,
  start: PageStart | undefined,
  options: ScanOptions,
  signal: AbortSignal,
): Promise<Page> {
  const scan = start === undefined ? request : { ...request, cursor: start.cursor, at: start.at }
  return core.invoke(
    { kind: 'read', request: { scan }, ...routeOf(core, start, options) },
    core.deadline(options),
    signal,
    ({ scan: page }) => {
      checkOrder(request, page)
      const rows = (page?.rows ?? []).map(decodeKeyedRow)
      return { rows, next: startsOf(page, rows.at(-1)) }
    },
  )
}

/** The routing fields of a page request. */
function routeOf(
  core: ClientCore,
  start: PageStart | undefined,
  options: ScanOptions,
): Pick<Invocation, 'keyspace' | 'key' | 'anyReplica' | 'node'> {
  const anyReplica = anyReplicaOf(options)
  if (start?.token !== undefined && !anyReplica) {
    return { node: core.dispatcher.routes.addressAt(start.token) }
  }
  const { partitionOf } = options
  const partition = partitionOf === undefined ? undefined : toKey(partitionOf, 'partitionOf')
  const near = start?.near ?? partition
  if (near === undefined) return { anyReplica }
  return { keyspace: core.keyspaceOf(options), key: near, anyReplica }
}

function startsOf(
  page: wire.ScanResponse.$Properties | null | undefined,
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
