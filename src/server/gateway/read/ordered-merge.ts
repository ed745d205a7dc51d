/**
 * Merges the replies to one round of a scan in key order. Each reply covers some tokens, and is
 * complete up to some key. Once the replies cover all tokens, the merged rows are complete up to
 * the least of those keys.
 */
import type { Key } from '../../../base/ids.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import type { ReadRow } from '../../../shard/messages/request.ts'
import { joinRanges } from '../../../shard/token-ranges.ts'
import { rowBytes } from '../../calls/row-bytes.ts'

interface Reply {
  readonly ranges: readonly TokenRange[]
  /** Whether it reached the end of the key range. */
  readonly isComplete: boolean
  readonly lastRow: Key | undefined
}

export class OrderedMerge {
  /** In scan order. They fit the limits, and none is beyond `completeTo`. */
  rows: ReadRow[] = []
  /** Undefined = the rows are complete to the end of the key range. */
  completeTo: Key | undefined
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
  add(ranges: readonly TokenRange[], rows: readonly ReadRow[], completeTo: Key | undefined): void {
    const sorted = rows.toSorted((a, b) => this.compare(a.key, b.key))
    this.replies.push({ ranges, isComplete: completeTo === undefined, lastRow: sorted.at(-1)?.key })
    if (completeTo !== undefined && !this.isBeyond(completeTo)) this.completeTo = completeTo
    const all = [...this.rows, ...sorted].sort((a, b) => this.compare(a.key, b.key))
    let count = 0
    for (let bytes = 0; count < all.length && !this.isBeyond(all[count]!.key); count++) {
      if (count === this.limit || bytes >= this.maxBytes) {
        this.completeTo = all[count - 1]!.key
        break
      }
      bytes += rowBytes(all[count]!)
    }
    this.rows = all.slice(0, count)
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
    return a === b ? 0 : a < b ? -this.direction : this.direction
  }
}
