/**
 * The mark of a resume token: a fingerprint of the cluster id, and a nonce.
 *
 * It is encoded as five extra ranges, whose widths are 1, three numbers, and 1. They have the
 * timestamp of the adjacent range, so they are just a finer division of the ring.
 *
 * In a token for the whole ring they are carved out of the first range. A token for one ring
 * position has them before that position, or after it if there is no space before.
 */
import { createHash } from 'node:crypto'
import { timestamp, TOKEN_END, type Timestamp } from '../../base/ids.ts'

/**
 * A range of the ring, [start, end), and its resolved timestamp; 0 = from the start of the watch.
 */
export interface ResolvedRange {
  readonly start: number
  readonly end: number
  readonly resolved: Timestamp
}

export interface TokenMark {
  /** From `fingerprintOf`. */
  readonly cluster: number
  /** Distinguishes responses whose timestamps are equal. Only its low 20 bits are kept. */
  readonly nonce: number
}

export const MARK_RANGES = 5
/** Each of the three numbers is below this. */
const RADIX = 2 ** 20
/** Added to each number, so that only the two delimiters have width 1. */
const WIDTH_MIN = 2
const MARK_WIDTH_MAX = 2 + 3 * (RADIX + WIDTH_MIN)

/** 40 bits that identify a cluster. */
export function fingerprintOf(clusterId: string): number {
  return createHash('sha256').update(clusterId).digest().readUIntBE(0, 5)
}

/** @param ranges the whole ring in order, or one ring position */
export function withMark(ranges: readonly ResolvedRange[], mark: TokenMark): ResolvedRange[] {
  const numbers = [Math.floor(mark.cluster / RADIX), mark.cluster % RADIX, mark.nonce % RADIX]
  const widths = [1, ...numbers.map((number) => number + WIDTH_MIN), 1]
  const first = ranges[0]!
  if (!isWholeRing(ranges)) {
    const before = first.start - widths.reduce((sum, width) => sum + width)
    return before > 0
      ? [...rangesFrom(before, widths, first.resolved), first]
      : [first, ...rangesFrom(first.end, widths, first.resolved)]
  }
  const count = 1 + ranges.findIndex(({ end }) => end > MARK_WIDTH_MAX)
  const { end, resolved } = joined(ranges.slice(0, count))
  const marks = rangesFrom(0, widths, resolved)
  return [...marks, { start: marks.at(-1)!.end, end, resolved }, ...ranges.slice(count)]
}

/** The inverse of `withMark`. `cluster` is undefined for a token without a mark. */
export function withoutMark(ranges: readonly ResolvedRange[]): {
  readonly ranges: readonly ResolvedRange[]
  readonly cluster: number | undefined
} {
  const leading = ranges.length > MARK_RANGES ? clusterAt(ranges, 0) : undefined
  if (leading !== undefined) {
    const head = ranges.slice(0, MARK_RANGES + 1)
    const rest = isWholeRing(ranges)
      ? [joined(head), ...ranges.slice(head.length)]
      : ranges.slice(MARK_RANGES)
    return { ranges: rest, cluster: leading }
  }
  const mayTrail = ranges.length === MARK_RANGES + 1 && !isWholeRing(ranges)
  const trailing = mayTrail ? clusterAt(ranges, 1) : undefined
  return { ranges: trailing === undefined ? ranges : ranges.slice(0, 1), cluster: trailing }
}

/** Merges adjacent ranges into one, with the minimum of their resolved timestamps. */
export function joined(ranges: readonly ResolvedRange[]): ResolvedRange {
  const resolved = timestamp(Math.min(...ranges.map((range) => range.resolved)))
  return { start: ranges[0]!.start, end: ranges.at(-1)!.end, resolved }
}

/** The fingerprint, if a mark starts at this index. */
function clusterAt(ranges: readonly ResolvedRange[], index: number): number | undefined {
  const widths = ranges.slice(index, index + MARK_RANGES).map(({ start, end }) => end - start)
  const numbers = widths.slice(1, -1).map((width) => width - WIDTH_MIN)
  const isMark = widths[0] === 1 && widths.at(-1) === 1 && numbers.every((n) => n >= 0 && n < RADIX)
  return isMark ? numbers[0]! * RADIX + numbers[1]! : undefined
}

function rangesFrom(from: number, widths: readonly number[], resolved: Timestamp): ResolvedRange[] {
  let end = from
  return widths.map((width) => ({ start: end, end: (end += width), resolved }))
}

function isWholeRing(ranges: readonly ResolvedRange[]): boolean {
  return ranges[0]!.start === 0 && ranges.at(-1)!.end === TOKEN_END
}
