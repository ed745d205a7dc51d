/** Estimates the size of a response while it is being assembled. */
import type { Key } from '../../../base/ids.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { WriteResult } from '../../../txn/types.ts'
import { valueBytes } from '../../../versions/value-codec.ts'

/** A row of a query has its position in the index. That of any other row is its key. */
export interface PlacedRow extends ReadRow {
  readonly position?: Key
}

/** Encoding overhead of one row in bytes, excluding key, value, context and author. */
const ROW_OVERHEAD_BYTES = 64
/** Estimated memory of the objects of a decoded row, in bytes. */
export const ROW_OBJECT_BYTES = 512

/** Estimated bytes of the rows of a multi-key read; 0 for a single row. */
export function rowsBytes(rows: readonly ReadRow[]): number {
  // Almost all reads are for one key, and the value size limit already bounds those.
  if (rows.length === 1) return 0
  let bytes = 0
  for (const row of rows) bytes += rowBytes(row)
  return bytes
}

/** Estimated bytes of a transaction's results in a response. */
export function resultsBytes(results: readonly (WriteResult | ReadRow)[]): number {
  let bytes = 0
  for (const result of results) {
    if ('key' in result) bytes += rowBytes(result)
    else if (result.value !== undefined) bytes += valueBytes(result.value)
  }
  return bytes
}

/** Estimated bytes of one row in a response. */
export function rowBytes({ key, value, context, author, position = '' as Key }: PlacedRow): number {
  const valueSize = value === undefined ? 0 : valueBytes(value)
  return (
    ROW_OVERHEAD_BYTES + key.length + position.length + context.length + author.length + valueSize
  )
}
