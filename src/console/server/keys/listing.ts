/**
 * The keys with a prefix, in pages. A page is addressed by a neighboring key and not by a cursor,
 * so its link does not expire and shows current data.
 */
import { invalid } from '../../../base/errors.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import type { KeyedEntry } from '../../../client/index.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import type { KeyList, KeyRow } from '../../api/data.ts'
import type { KeyReader } from '../source.ts'
import { previewOf } from './values.ts'

/** Without the key index, a rare prefix would scan the whole keyspace. */
const LISTING_MS_MAX = 15_000

export interface PageRequest {
  readonly keyspace: string
  readonly prefix: string
  readonly limit: number
  /** The page follows the key `after`, or precedes the key `before`. Empty = not given. */
  readonly after: string
  readonly before: string
}

interface Range {
  readonly keyspace: string
  readonly prefix: Uint8Array
  readonly signal: AbortSignal
}

export async function listKeys(
  kv: KeyReader,
  request: PageRequest,
  signal = AbortSignal.timeout(LISTING_MS_MAX),
): Promise<KeyList> {
  const { keyspace, prefix, after, before } = request
  if (after !== '' && before !== '') {
    throw invalid('specify after or before, not both')
  }
  const range = { keyspace, signal, prefix: prefix === '' ? new Uint8Array() : bytesOfName(prefix) }
  try {
    return await readPage(kv, range, request)
  } catch (error) {
    if (!signal.aborted) throw error
    return { rows: [], hasEarlier: false, hasMore: false, isTimedOut: true }
  }
}

async function readPage(
  kv: KeyReader,
  range: Range,
  { limit, after, before }: PageRequest,
): Promise<KeyList> {
  const reverse = before !== ''
  const neighbor = reverse ? before : after
  // The extra row shows whether another page exists. A cursor may also lead to an empty one.
  const page = await kv.scanPage({
    ...range,
    reverse,
    limit: limit + 1,
    after: neighbor === '' ? undefined : bytesOfName(neighbor),
  })
  const rows = page.rows.slice(0, limit).map(rowOf)
  const continues = page.rows.length > limit || page.cursor !== undefined
  return {
    rows: reverse ? rows.reverse() : rows,
    hasEarlier: reverse ? continues : after !== '',
    hasMore: reverse || continues,
    isTimedOut: false,
  }
}

export function rowOf({ keyBytes, value, timestamp }: KeyedEntry): KeyRow {
  return { key: keyText(keyOfBytes(keyBytes)), value: previewOf(value), timestamp }
}
