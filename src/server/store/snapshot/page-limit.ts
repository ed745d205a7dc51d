/**
 * Sizes the pages of a long scan. The engine reads rows in batches and drops those beyond a page's
 * byte limit, so with a row limit that is too high, large values would be read many times.
 */
import { rowBytes, type Row } from '../../../storage/engine.ts'

export interface PageLimits {
  readonly limit: number
  readonly maxBytes: number
}

/** The row limit at which a page of rows like those of `previous` reaches `maxBytes`. */
export function rowLimitAfter(previous: readonly Row[], { limit, maxBytes }: PageLimits): number {
  let bytes = 0
  for (const row of previous) bytes += rowBytes(row)
  return bytes === 0 ? limit : Math.min(limit, Math.ceil((maxBytes * previous.length) / bytes))
}
