/** Sets of tokens, as lists of disjoint ranges in ascending order. */
import { partitionPoint } from '../base/binary-search.ts'
import type { TokenRange } from './descriptor.ts'

/** Sorts disjoint ranges, and joins those that touch. */
export function joinRanges(ranges: readonly TokenRange[]): TokenRange[] {
  const joined: TokenRange[] = []
  for (const { start, end } of ranges.toSorted((a, b) => a.start - b.start)) {
    const from = joined.at(-1)?.end === start ? joined.pop()!.start : start
    joined.push({ start: from, end })
  }
  return joined
}

/** The index of the first range that ends above `token`; the length of the list if none does. */
export function firstOverlapping(ranges: readonly TokenRange[], token: number): number {
  return partitionPoint(ranges.length, (at) => ranges[at]!.end <= token)
}

/** The parts of `ranges` that are inside `within`. */
export function intersectRanges(ranges: readonly TokenRange[], within: TokenRange): TokenRange[] {
  const inside: TokenRange[] = []
  for (let at = firstOverlapping(ranges, within.start); at < ranges.length; at++) {
    const { start, end } = ranges[at]!
    if (start >= within.end) break
    inside.push({ start: Math.max(start, within.start), end: Math.min(end, within.end) })
  }
  return inside
}

/** The parts of `ranges` that are outside `removed`. */
export function subtractRanges(
  ranges: readonly TokenRange[],
  removed: readonly TokenRange[],
): TokenRange[] {
  const left: TokenRange[] = []
  for (const range of ranges) {
    let { start } = range
    for (const gap of intersectRanges(removed, range)) {
      if (gap.start > start) left.push({ start, end: gap.start })
      start = gap.end
    }
    if (start < range.end) left.push({ start, end: range.end })
  }
  return left
}

export function tokenCount(ranges: readonly TokenRange[]): number {
  return ranges.reduce((sum, { start, end }) => sum + end - start, 0)
}
