/** One page of a scan in key order, with a cursor that an application can hand to its users. */
import { hasCode, invalid } from '../../../base/errors.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { decodeKeyedRow, type KeyedEntry } from '../../wire/entries.ts'
import type { ClientCore } from '../client-core.ts'
import { checkScannedPartition } from './partition-bounds.ts'
import { checkPageRows, routeOf, scanRequest, type ScanRange } from './scan-request.ts'

const LIMIT_DEFAULT = 100
/** A response has about 1 MiB at most. A page ends with the response that reaches this size. */
const PAGE_BYTES = 4 << 20

/** Options of `scanPage`. `timeoutMs` applies to each request that the page takes. */
export interface ScanPageOptions extends ScanRange {
  /** Maximum number of rows, at most 10,000. It may differ from page to page. Default: 100. */
  readonly limit?: number | undefined
  /**
   * The `cursor` of the previous page. Repeat that page's `prefix`, `start`, `end`, `partitionOf`
   * and `reverse`. Default, or if empty: the first page.
   */
  readonly cursor?: string | null | undefined
}

/** The result of `scanPage`. */
export interface ScanPageResult<V = KeyedEntry['value']> {
  /** In key order. There are fewer than `limit` only on the last page, or beyond 4 MiB. */
  readonly rows: KeyedEntry<V>[]
  /**
   * Continues the scan in the same snapshot, on any client, within the keyspace's retention. Only
   * `undefined` means the end. It is URL-safe, and contains a key of the range unencrypted.
   */
  readonly cursor: string | undefined
  /** The timestamp of the snapshot, in microseconds since 1970. */
  readonly readAt: number
}

/** See `RingKvClient.scanPage`. Also returns the id of the keyspace that was read. */
export async function scanPage(
  core: ClientCore,
  options: ScanPageOptions,
): Promise<ScanPageResult & { readonly keyspaceId: number }> {
  const limit = checkPageRows('the limit of a page', options.limit ?? LIMIT_DEFAULT)
  const request = scanRequest(core, options, true)
  let keyspaceId = 0
  const page = await fillPage(limit, options.cursor, (cursor, rows, take) =>
    core.invoke(
      {
        kind: 'read',
        request: { scan: { ...request, cursor, limit: rows } },
        ...routeOf(options, request),
      },
      core.deadline(options),
      options.signal,
      ({ scan }) => {
        if (cursor.length === 0) checkScannedPartition(request, scan)
        keyspaceId = scan?.keyspaceId ?? 0
        take(scan ?? {})
      },
    ),
  )
  return { ...page, keyspaceId }
}

/**
 * Sends one request for up to `rows` rows, and passes its response to `take`. A request that is
 * not the first must read the same snapshot. If it calls no `take`, the page ends.
 */
type PageRequest = (
  cursor: Buffer,
  rows: number,
  take: (response: wire.QueryResponse.$Properties) => void,
  isFirst: boolean,
) => Promise<void>

/** A node may return a short page, so this repeats the request until the page is full. */
export async function fillPage(
  limit: number,
  start: string | null | undefined,
  send: PageRequest,
): Promise<ScanPageResult> {
  const rows: KeyedEntry[] = []
  let cursor = bytesOfCursor(start ?? '')
  let [bytes, readAt] = [0, 0]
  let wantsMore = true
  const take: Parameters<PageRequest>[2] = (response) => {
    rows.push(...(response.rows ?? []).map(decodeKeyedRow))
    cursor = Buffer.from(response.cursor ?? [])
    readAt = response.readAt ?? 0
    if (cursor.length === 0 || rows.length >= limit) return
    bytes += wire.QueryResponse.encode(response).pos
    wantsMore = bytes < PAGE_BYTES
  }
  for (let isFirst = true; wantsMore; isFirst = false) {
    wantsMore = false
    await send(cursor, limit - rows.length, take, isFirst)
  }
  return { rows, cursor: cursor.toString('base64url') || undefined, readAt }
}

/** Undefined if the snapshot of the read is gone. */
export function unlessTooOld<Result>(read: Promise<Result>): Promise<Result | undefined> {
  return read.catch((error: unknown) => {
    if (hasCode(error, 'SNAPSHOT_TOO_OLD')) return undefined
    throw error
  })
}

/** `Buffer.from` skips characters that it cannot decode, so the result is encoded again. */
export function bytesOfCursor(cursor: unknown): Buffer {
  const bytes = typeof cursor === 'string' ? Buffer.from(cursor, 'base64url') : undefined
  if (bytes !== undefined && bytes.toString('base64url') === cursor) return bytes
  throw invalid(
    'the cursor is damaged: pass the string of the previous page unchanged, or start again without a cursor',
  )
}
