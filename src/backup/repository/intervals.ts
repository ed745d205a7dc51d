/** Computes the moments that a set of snapshots and change segments can restore. */
import { describeTime } from '../../versions/describe.ts'
import { isSnapshot, type Span } from './paths.ts'

/** The timestamps from `from` to `to`, both included. */
export interface Interval {
  readonly from: number
  readonly to: number
}

/** A moment is restorable if segments cover all the time between a snapshot and it. */
export function intervalsOf(spans: readonly Span[]): Interval[] {
  const sorted = spans.toSorted((a, b) => a.from - b.from)
  const segments = sorted.filter((span) => !isSnapshot(span))
  const intervals: Interval[] = []
  let next = 0
  for (const { from } of sorted.filter(isSnapshot)) {
    if (from <= (intervals.at(-1)?.to ?? -1)) continue
    let to = from
    for (; next < segments.length && segments[next]!.from <= to; next++) {
      to = Math.max(to, segments[next]!.to)
    }
    intervals.push({ from, to })
  }
  return intervals
}

/** The moments in `all` that are not in `removed`. Both are sorted and disjoint. */
export function subtract(all: readonly Interval[], removed: readonly Interval[]): Interval[] {
  const rest: Interval[] = []
  for (const { from, to } of all) {
    let start = from
    for (const hole of removed) {
      if (hole.to < start || hole.from > to) continue
      if (hole.from > start) rest.push({ from: start, to: hole.from - 1 })
      start = hole.to + 1
    }
    if (start <= to) rest.push({ from: start, to })
  }
  return rest
}

/**
 * The newest snapshot at or before `at`, followed by the fewest segments that lead from it to `at`.
 * Segments may overlap. Undefined if the moment is not restorable.
 */
export function chainTo<Part extends Span>(parts: readonly Part[], at: number): Part[] | undefined {
  const sorted = parts.toSorted((a, b) => a.to - b.to)
  const snapshot = sorted.findLast((part) => isSnapshot(part) && part.to <= at)
  if (snapshot === undefined) return undefined
  const chain = [snapshot]
  for (let reached = snapshot.to; reached < at; reached = chain.at(-1)!.to) {
    const segment = sorted.findLast(({ from, to }) => from <= reached && to > reached)
    if (segment === undefined) return undefined
    chain.push(segment)
  }
  return chain
}

export function describeInterval({ from, to }: Interval): string {
  return from === to ? describeTime(from) : `${describeTime(from)} to ${describeTime(to)}`
}
