/** Estimates the size of a response while it is being assembled. */
import type { Key } from '../../../base/ids.ts'
import { POPPED_BYTES_MAX, RESPONSE_BYTES_MAX } from '../../../net/wire/response-size.ts'
import type { TransactOperation } from '../../../shard/messages/command.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import type { WriteResult } from '../../../txn/types.ts'
import type { Value } from '../../../versions/value.ts'
import { valueBytes } from '../../../versions/value-codec.ts'

/** A row of a query has its position in the index. That of any other row is its key. */
export interface PlacedRow extends ReadRow {
  readonly position?: Key
}

/** Encoding overhead of one row in bytes, excluding key, value, context and author. */
const ROW_OVERHEAD_BYTES = 64
/** Estimated memory of the objects of a decoded row, in bytes. */
export const ROW_OBJECT_BYTES = 512
/** Measuring a text reads all of it, and a request may name one key a thousand times. */
const LONG_TEXT_CHARACTERS = 4096

/** Estimated bytes of the rows of a multi-key read; 0 for a single row. */
export function rowsBytes(rows: readonly ReadRow[]): number {
  // Almost all reads are for one key, whose size is checked when the response is sent.
  return rows.length === 1 ? 0 : resultsBytes(rows)
}

/** Estimated bytes of a transaction's results in a response. */
export function resultsBytes(results: readonly (WriteResult | ReadRow)[]): number {
  let bytes = 0
  let measured: Map<Value, number> | undefined
  for (const result of results) {
    const { value } = result
    if ('key' in result) bytes += bytesBesideValue(result)
    if (value?.type === 'string' && value.value.length > LONG_TEXT_CHARACTERS) {
      measured ??= new Map()
      if (!measured.has(value)) measured.set(value, valueBytes(value))
      bytes += measured.get(value)!
    } else if (value !== undefined) bytes += valueBytes(value)
  }
  return bytes
}

/** The size limit of the results of these operations. */
export function resultsBytesMax(operations: readonly TransactOperation[]): number {
  return operations.some(({ op }) => op === 'pop') ? POPPED_BYTES_MAX : RESPONSE_BYTES_MAX
}

/** The key of a row that does not fit in any response. */
export function oversizedKey(rows: readonly (WriteResult | ReadRow)[]): Key | undefined {
  return rows.find((row): row is ReadRow => 'key' in row && rowBytes(row) > RESPONSE_BYTES_MAX)?.key
}

/** Estimated bytes of one row in a response. */
export function rowBytes(row: PlacedRow): number {
  return bytesBesideValue(row) + (row.value === undefined ? 0 : valueBytes(row.value))
}

function bytesBesideValue({ key, context, author, position = '' as Key }: PlacedRow): number {
  return ROW_OVERHEAD_BYTES + key.length + position.length + context.length + author.length
}
