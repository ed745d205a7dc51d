/**
 * Merges the replies to one round of a scan in key order or of a query. Each reply covers some
 * tokens, and is complete up to some position. Once the replies cover all tokens, the merged rows
 * are complete up to the least of those positions.
 */
import { partitionPoint } from '../../../base/binary-search.ts'
import type { Key } from '../../../base/ids.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { joinRanges } from '../../../shard/token-ranges.ts'
import { rowBytes, type PlacedRow } from '../../common/calls/row-bytes.ts'

interface Reply {
  readonly ranges: readonly TokenRange[]
  /** Whether it reached the end of the key range. */
  readonly isComplete: boolean
  readonly lastRow: Key | undefined
}

export class OrderedMerge {
  /** In scan order. They fit the limits, and none is beyond `completeTo`. */
  rows: PlacedRow[] = []
  /** Undefined = the rows are complete to the end of the key range. */
  completeTo: Key | undefined
  /** For a count: the number of rows that replies have left out. */
  omitted = 0
  /** Of the rows. */
  bytes = 0
  readonly limit: number
  /** The last row may exceed it. */
  readonly maxBytes: number
  private readonly direction: 1 | -1
  private readonly replies: Reply[] = []

  constructor(reverse: boolean, limit: number, maxBytes: number) {
    this.direction = reverse ? -1 : 1
    this.limit = limit
    this.maxBytes = maxBytes
  }

  /** @param rows in any order */
  add(
    ranges: readonly TokenRange[],
    rows: readonly PlacedRow[],
    completeTo: Key | undefined,
  ): void {
    const order = (a: PlacedRow, b: PlacedRow): number => this.compare(positionOf(a), positionOf(b))
    const sorted = rows.toSorted(order)
    const last = sorted.at(-1)
    this.replies.push({
      ranges,
      isComplete: completeTo === undefined,
      lastRow: last && positionOf(last),
    })
    if (completeTo !== undefined && !this.isBeyond(completeTo)) this.completeTo = completeTo
    const all = this.rows.length === 0 ? sorted : this.rows.concat(sorted).sort(order)
    const covered = partitionPoint(all.length, (at) => !this.isBeyond(positionOf(all[at]!)))
    let count = 0
    for (this.bytes = 0; count < covered; count++) {
      if (count === this.limit || this.bytes >= this.maxBytes) {
        this.completeTo = positionOf(all[count - 1]!)
        break
      }
      this.bytes += rowBytes(all[count]!)
    }
    this.rows = all.slice(0, count)
  }

  get isFull(): boolean {
    return this.rows.length === this.limit || this.bytes >= this.maxBytes
  }

  /** The tokens that may have rows beyond `completeTo`. */
  unfinished(): TokenRange[] {
    const hasMore = ({ isComplete, lastRow }: Reply): boolean =>
      !isComplete || (lastRow !== undefined && this.isBeyond(lastRow))
    const ranges = this.replies.filter(hasMore).flatMap((reply) => reply.ranges)
    // The pages of a scan without the index may repeat a range.
    return joinRanges([...new Set(ranges)])
  }

  private isBeyond(key: Key): boolean {
    return this.completeTo !== undefined && this.compare(key, this.completeTo) > 0
  }

  private compare(a: Key, b: Key): number {
    return a > b ? this.direction : a === b ? 0 : -this.direction
  }
}

function positionOf(row: PlacedRow): Key {
  return row.position ?? row.key
}
