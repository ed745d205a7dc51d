/** A page of a scan or query over HTTP. */
import { hasCode } from '../../../base/errors.ts'
import type { FilterReader } from '../../../model/filter-reader.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { createdAfter } from './created-keys.ts'
import { jsonText, RawJson } from './json-writer.ts'
import { opaqueText } from './notation.ts'
import { jsonReply, type Reply } from './replies.ts'
import { rowOf } from './results.ts'
import type { ApiRequest } from './route.ts'

const PAGE_ROWS_DEFAULT = 100
/**
 * A response of the gateway has about 1 MiB at most. A page ends with the one that reaches this.
 */
const PAGE_BYTES = 4 << 20

interface PageParameters {
  readonly limit?: number | undefined
  readonly cursor?: string | undefined
  readonly partition?: string | undefined
  readonly existingAt?: number | undefined
}

/**
 * The gateway may return fewer rows than it is asked for, so a page can take several requests. They
 * all read one snapshot. If the nodes lose that of a query, the page ends with a cursor.
 */
export async function pageReply(
  call: ApiRequest<PageParameters>,
  kind: 'scan' | 'query' | 'queryPartition',
  request: wire.ScanRequest.$Properties | wire.QueryRequest.$Properties,
  filter?: FilterReader,
): Promise<Reply> {
  const { exchange } = call
  const { limit = PAGE_ROWS_DEFAULT, cursor: start = '', existingAt } = call.query
  const rows: RawJson[] = []
  let cursor = bytesOfBase64(filter?.cursor ?? start, 'cursor')
  // A range with many deleted keys could otherwise time out at every attempt.
  const lastRequestMs = exchange.leftMs / 2
  let readAt = 0

  /** Adds the rows of one request, and returns their size in bytes. */
  async function readMore(): Promise<number> {
    const sameSnapshot = kind !== 'scan' && readAt !== 0
    const message = { ...request, cursor, limit: limit - rows.length, sameSnapshot }
    const part = await exchange.ask(kind, message, (response) => {
      const page = (response.scan ?? response.query)!
      const texts = (page.rows ?? []).map((row) => ({
        key: row.key!,
        timestamp: row.timestamp!,
        text: jsonText(rowOf(request.keysOnly === true ? { ...row, value: null } : row)),
      }))
      return { texts, cursor: Buffer.from(page.cursor ?? []), readAt: page.readAt ?? 0 }
    })
    filter?.check()
    const created = await createdAfter(call, existingAt, part.texts)
    let bytes = 0
    for (const row of part.texts) {
      if (created.has(row)) continue
      rows.push(new RawJson(row.text))
      bytes += row.text.length
    }
    ;({ cursor, readAt } = part)
    return bytes
  }

  const wantsMore = (total: number): boolean =>
    cursor.length > 0 && rows.length < limit && total < PAGE_BYTES
  const mayGoOn = (bytes: number): boolean =>
    exchange.connected && exchange.leftMs > lastRequestMs && exchange.reserve(bytes)
  let bytes = await readMore()
  try {
    for (let total = bytes; wantsMore(total) && mayGoOn(bytes); total += bytes)
      bytes = await readMore()
  } catch (error) {
    if (kind === 'scan' || !hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
  }
  const next = opaqueText(cursor)
  return jsonReply({ rows, cursor: filter?.nextCursor(next) ?? next ?? null, readAt })
}
