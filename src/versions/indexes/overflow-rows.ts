/**
 * A document whose elements would take too many index bytes has *overflow rows* instead, which hold
 * only a hash of each element. The hashes are divided into buckets, with one row each. A query
 * reads the rows of one bucket, and only those documents that have the hash of its value.
 */
import { CHECKSUM_START, checksumOf, sumLatin1 } from '../checksum.ts'

/** The fields of an overflow row start with this, and so sort before all others. */
export const OVERFLOW = '\x00'
export const BUCKETS = 16
const HEADER_BYTES = 2
const HASH_BYTES = 3

/** @param leading the encodings of the fields before the one with `*` */
export function overflowRowsOf(leading: string, elements: Iterable<string>): string[] {
  const state = sumLatin1(CHECKSUM_START, leading)
  const hashes = Uint32Array.from(elements, (element) => checksumOf(sumLatin1(state, element)))
  const buckets = Array.from({ length: BUCKETS }, (): number[] => [])
  for (const hash of hashes.sort())
    buckets[hash % BUCKETS]!.push(hash >>> 24, (hash >>> 16) & 0xff, (hash >>> 8) & 0xff)
  return buckets.flatMap((bytes, bucket) => {
    if (bytes.length === 0) return []
    return OVERFLOW + String.fromCharCode(bucket) + Buffer.from(bytes).toString('latin1')
  })
}

/** What the overflow rows of the same bucket start with. */
export function bucketOf(row: string): string {
  return row.slice(0, HEADER_BYTES)
}

/** @param single the overflow row of one element */
export function hasHashOf(row: string, single: string): boolean {
  if (!row.startsWith(bucketOf(single))) return false
  const hash = single.slice(HEADER_BYTES)
  for (let at = row.indexOf(hash, HEADER_BYTES); at >= 0; at = row.indexOf(hash, at + 1))
    if ((at - HEADER_BYTES) % HASH_BYTES === 0) return true
  return false
}

/** About how many elements a document with these rows has, which is what they cost to compute. */
export function elementCount(rows: readonly string[]): number {
  if (rows[0]?.startsWith(OVERFLOW) !== true) return rows.length
  return rows.reduce((sum, row) => sum + row.length / HASH_BYTES, 0)
}
