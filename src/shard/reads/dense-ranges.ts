/**
 * Remembers key ranges that have too many rows in the key index for a ring-order scan to use it, so
 * that the following pages and shards do not count them again. It is only a hint.
 */
import type { Key, KeyspaceId } from '../../base/ids.ts'

const RANGES_MAX = 64
/** After this many pages a range is counted again, because its keys may have been deleted. */
const PAGES_MAX = 256

interface KeyRange {
  readonly keyspace: KeyspaceId
  readonly start: Key
  readonly end: Key
}

export class DenseRanges {
  private readonly ranges = new Map<string, { readonly rows: number; pagesLeft: number }>()

  /** Records that the range has at least `rows` rows. */
  add(range: KeyRange, rows: number): void {
    if (this.ranges.size >= RANGES_MAX) this.ranges.delete(this.ranges.keys().next().value!)
    this.ranges.set(nameOf(range), { rows, pagesLeft: PAGES_MAX })
  }

  /** Whether the range is known to have about `rows` rows or more. Call once per page. */
  exceeds(range: KeyRange, rows: number): boolean {
    const known = this.ranges.get(nameOf(range))
    return known !== undefined && known.rows * 2 >= rows && known.pagesLeft-- > 0
  }
}

function nameOf({ keyspace, start, end }: KeyRange): string {
  return `${keyspace}/${start.length}/${start}${end}`
}
