/** Compares and merges the positions of watches. */
import { partitionPoint } from '../../base/binary-search.ts'
import { timestamp } from '../../base/ids.ts'
import type { ResolvedRange } from './watch-token-mark.ts'

/** The range that contains `token`. `ranges` must be sorted and cover it. */
export function rangeAt<Range extends ResolvedRange>(
  ranges: readonly Range[],
  token: number,
): Range {
  const index = partitionPoint(ranges.length - 1, (at) => ranges[at]!.end <= token)
  return ranges[index]!
}

/** Whether `a` is at or after `b` everywhere. Both cover the whole ring. */
export function isAtOrAfter(a: readonly ResolvedRange[], b: readonly ResolvedRange[]): boolean {
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const left = a[i]!
    const right = b[j]!
    if (left.resolved < right.resolved) return false
    if (left.end <= right.end) i++
    if (right.end <= left.end) j++
  }
  return true
}

/** The later of two positions in every range. Returns one of them if it can, to share memory. */
export function laterOf(
  a: readonly ResolvedRange[],
  b: readonly ResolvedRange[],
): readonly ResolvedRange[] {
  if (a === b || isAtOrAfter(b, a)) return b
  if (isAtOrAfter(a, b)) return a
  const ranges: ResolvedRange[] = []
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    const left = a[i]!
    const right = b[j]!
    const { resolved } = left.resolved > right.resolved ? left : right
    const end = Math.min(left.end, right.end)
    ranges.push({ start: Math.max(left.start, right.start), end, resolved })
    if (left.end === end) i++
    if (right.end === end) j++
  }
  return ranges
}

export function upTo(range: ResolvedRange, limit: number): ResolvedRange {
  return range.resolved <= limit ? range : { ...range, resolved: timestamp(limit) }
}
