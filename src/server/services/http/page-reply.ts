/** A page of a scan or query over HTTP. */
import type { FilterReader } from '../../../model/filter-reader.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfBase64 } from '../../../versions/json/notation.ts'
import { checkEmptyPartition } from './collection-prefix.ts'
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
}

/** The gateway may return fewer rows than it is asked for, so a page can take several requests. */
export async function pageReply(
  call: ApiRequest<PageParameters>,
  kind: 'scan' | 'query' | 'queryPartition',
  request: wire.ScanRequest.$Properties | wire.QueryRequest.$Properties,
  filter?: FilterReader,
): Promise<Reply> {
  const { exchange } = call
  const { limit = PAGE_ROWS_DEFAULT, cursor: start = '' } = call.query
  const rows: RawJson[] = []
  let cursor = bytesOfBase64(filter?.cursor ?? start, 'cursor')
  // A range with many deleted keys could otherwise time out at every attempt.
  const lastRequestMs = exchange.leftMs / 2
  for (let total = 0; ;) {
    let bytes = 0
    const readAt = await exchange.ask(
      kind,
      { ...request, cursor, limit: limit - rows.length },
      (response) => {
        const page = (response.scan ?? response.query)!
        for (const row of page.rows ?? []) {
          const text = jsonText(rowOf(request.keysOnly === true ? { ...row, value: null } : row))
          rows.push(new RawJson(text))
          bytes += text.length
        }
        cursor = Buffer.from(page.cursor ?? [])
        return page.readAt ?? 0
      },
    )
    filter?.check()
    total += bytes
    const wantsMore = cursor.length > 0 && rows.length < limit && total < PAGE_BYTES
    if (
      wantsMore &&
      exchange.connected &&
      exchange.leftMs > lastRequestMs &&
      exchange.reserve(bytes)
    )
      continue
    if (rows.length === 0) await checkEmptyPartition(call)
    const next = opaqueText(cursor)
    return jsonReply({
      rows,
      cursor: filter?.nextCursor(next) ?? next ?? null,
      readAt,
    })
  }
}
