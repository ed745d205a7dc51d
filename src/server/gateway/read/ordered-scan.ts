/**
 * Reads one page of a scan in key order across partitions, all at one timestamp. The first round
 * usually fills the page. If keys are spread unevenly or many are deleted, further rounds ask the
 * nodes that have more rows for twice as many. After a few rounds, or half of the request's time,
 * the page is returned as it is.
 */
import { TOKEN_END, type Key } from '../../../base/ids.ts'
import type { Requester } from '../../../net/session/request-handler.ts'
import { encodeKeyCursor } from '../../../net/wire/key-cursor.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { encodeRow, type ScanPage } from '../../../net/wire/read-codec.ts'
import { rangeAfterKey, type KeyRange } from '../../../net/wire/scan-bounds.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { rowBytes } from '../../calls/row-bytes.ts'
import type { GatewayContext } from '../shared/context.ts'
import { OrderedMerge } from './ordered-merge.ts'
import { OrderedRound } from './ordered-round.ts'
import { PAGE_BYTES, scanError } from './scan-cursors.ts'

/** Bounds the work of a request: in each round, a node passes up to 10,000 deleted keys. */
const ROUNDS_MAX = 4

/** @param page must have a timestamp and `cursorScope` */
export function scanInKeyOrder(
  context: GatewayContext,
  from: Requester,
  request: wire.Request,
  page: ScanPage,
): void {
  const { monotonic } = context.options
  const { at, reverse, keyspace } = page
  const deadlineMs = context.deadlineOf(request)
  const lateMs = (monotonic.monotonicMs() + deadlineMs) / 2
  const rows: ReadRow[] = []
  let bytes = 0
  let rounds = 0

  const respond = (key: Key | undefined): void => {
    const cursor = key === undefined ? null : encodeKeyCursor(page.cursorScope!, { key, at })
    const scan = { rows: rows.map(encodeRow), cursor, readAt: at, keyspaceId: keyspace }
    from.respond(request.id, { scan: { ...scan, reverse, keyOrder: true } })
  }

  const readRound = (keys: KeyRange, tokens: readonly TokenRange[], growth: number): void => {
    const merge = new OrderedMerge(reverse, page.limit - rows.length, PAGE_BYTES - bytes)
    const plan = { page, at, keys, tokens, growth, deadlineMs, merge }
    new OrderedRound(context, plan, (error) => {
      if (error !== undefined) {
        context.respondError(from, request.id, scanError(page, error))
        return
      }
      for (const row of merge.rows) {
        rows.push(row)
        bytes += rowBytes(row)
      }
      const { completeTo } = merge
      const isFull = rows.length >= page.limit || bytes >= PAGE_BYTES
      const isLast = ++rounds === ROUNDS_MAX || monotonic.monotonicMs() >= lateMs
      if (completeTo === undefined || isFull || isLast) respond(completeTo)
      else readRound(rangeAfterKey(keys, completeTo, reverse), merge.unfinished(), growth * 2)
    }).start()
  }

  readRound({ start: page.start, end: page.end }, [{ start: 0, end: TOKEN_END }], 1)
}
