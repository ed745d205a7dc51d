/** One page of a scan in key order, with a cursor that an application can hand to its users. */
import { invalid } from '../../../base/errors.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { decodeKeyedRow, type KeyedEntry } from '../../wire/entries.ts'
import type { ClientCore } from '../client-core.ts'
import { checkOrder, checkPageRows, routeOf, scanRequest, type ScanRange } from './scan-request.ts'
import { warnOfOtherPartition } from './scan-warnings.ts'

const LIMIT_DEFAULT = 100
/** A response has about 1 MiB at most. A page ends with the response that reaches this size. */
const PAGE_BYTES = 4 << 20

/** Options of `scanPage`. `timeoutMs` applies to each request that the page takes. */
export interface ScanPageOptions extends ScanRange {
  /** Maximum number of rows, at most 10,000. It may differ from page to page. Default: 100. */
  readonly limit?: number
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
  const rows: KeyedEntry[] = []
  let cursor = bytesOfCursor(options.cursor ?? '')
  for (let bytes = 0; ;) {
    const scan = { ...request, cursor, limit: limit - rows.length }
    const { readAt, keyspaceId } = await core.invoke(
      { kind: 'read', request: { scan }, ...routeOf(options, request) },
      core.deadline(options),
      options.signal,
      (response) => {
        const page = response.scan ?? {}
        checkOrder(request, page)
        if (cursor.length === 0) warnOfOtherPartition(request, page)
        rows.push(...(page.rows ?? []).map(decodeKeyedRow))
        bytes += wire.ScanResponse.encode(page).pos
        cursor = Buffer.from(page.cursor ?? [])
        return { readAt: page.readAt ?? 0, keyspaceId: page.keyspaceId ?? 0 }
      },
    )
    if (cursor.length > 0 && rows.length < limit && bytes < PAGE_BYTES) continue
    return { rows, cursor: cursor.toString('base64url') || undefined, readAt, keyspaceId }
  }
}

/** `Buffer.from` skips characters that it cannot decode, so the result is encoded again. */
function bytesOfCursor(cursor: unknown): Buffer {
  const bytes = typeof cursor === 'string' ? Buffer.from(cursor, 'base64url') : undefined
  if (bytes !== undefined && bytes.toString('base64url') === cursor) return bytes
  throw invalid(
    'the cursor is damaged: pass the string that scanPage returned unchanged, or start again without a cursor',
  )
}
