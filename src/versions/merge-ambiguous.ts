/**
 * Merges two changes of a sequence only if the result does not depend on how they are diffed. If
 * both sides shorten [tea, tea] to [tea], they may have removed the same element or different ones,
 * so that is a conflict. If one shortens it and the other appends jam, every diff gives [tea, jam].
 *
 * Numbers may have their position as their meaning, like the hours of each day. [8, 8] becomes
 * [7, 8, 8] by one insertion, but also if Monday is corrected and Wednesday is added.
 */
import {
  assignments,
  editsOf,
  ELEMENTS_PER_STEP,
  isSameDiff,
  plausibleDiffs,
  type Diff,
} from './alignments.ts'
import { unmergeable, type MergeResult } from './merge-result.ts'
import type { NumberedSides, Run } from './numbered-sides.ts'
import { areSame, type WorkBudget } from './sequence-diff.ts'
import type { ExplanationDetail } from './version.ts'

/** The ways to order a merge's insertions at one position, the preferred one first. */
export type Orders = readonly (readonly Run[])[]

/** More corrections than this, beyond the edits of a shortest diff, do not add up to a shift. */
const SPARE_CORRECTIONS = 4

/** What the positions of a sequence may mean. */
export interface Positions {
  /** Whether the elements are numbers. */
  readonly holdsNumbers: boolean
  /** Whether they are numbers that a side may have corrected in place, and then added to. */
  readonly mayHaveCorrections: boolean
}

/**
 * The first result of the shortest diffs that all other plausible diffs allow too.
 * @param merge applies one diff of each side
 */
export function mergeUnambiguously(
  sides: NumberedSides,
  shortest: readonly [theirs: Diff, mine: Diff],
  merge: (theirs: Diff, mine: Diff) => Orders | MergeResult,
  { holdsNumbers, mayHaveCorrections }: Positions,
  budget: WorkBudget,
): readonly Run[] | MergeResult {
  const orders = merge(...shortest)
  if ('kind' in orders) return orders
  if (shortest.some((diff) => diff.length === 0)) return orders[0]!
  const { base, theirs, mine } = sides
  const isVector = holdsNumbers && theirs.length === base.length && mine.length === base.length
  const isSeries = mayHaveCorrections && isSeriesOfValues(sides, shortest)
  const diffsOf = (side: Int32Array, diff: Diff, other: Int32Array, otherDiff: Diff): Diff[] => {
    if (isAppend(base, side) && isUsedAsQueue(base, other, otherDiff)) return [diff]
    const diffs = plausibleDiffs(base, side, diff, isVector, budget)
    if (!isSeries) return diffs
    budget.steps -= Math.ceil(base.length / ELEMENTS_PER_STEP)
    const inPlace = assignments(base, side)
    const isPlausible = correctionsIn(base, side) <= editsOf(diff) + SPARE_CORRECTIONS
    const isNew = isPlausible && !diffs.some((known) => isSameDiff(known, inPlace))
    return isNew ? [...diffs, inPlace] : diffs
  }
  const theirDiffs = diffsOf(theirs, shortest[0], mine, shortest[1])
  const myDiffs = diffsOf(mine, shortest[1], theirs, shortest[0])
  const pairs = theirDiffs.flatMap((their) => myDiffs.map((my) => [their, my] as const)).slice(1)
  if (budget.steps < 0) return unmergeable('WORK_BOUND')
  if (pairs.length === 0) return orders[0]!

  const bytesOf = (runs: readonly Run[]): Buffer => {
    const numbers = sides.numbersOf(runs)
    budget.steps -= runs.length + Math.ceil(numbers.length / ELEMENTS_PER_STEP)
    return Buffer.from(numbers.buffer)
  }
  let candidates = orders.map((runs) => ({ runs, bytes: bytesOf(runs) }))
  for (const pair of pairs) {
    const others = merge(...pair)
    const allowed = 'kind' in others ? [] : others.map(bytesOf)
    if (budget.steps < 0) return unmergeable('WORK_BOUND')
    candidates = candidates.filter(({ bytes }) => allowed.some((other) => other.equals(bytes)))
    if (candidates.length === 0)
      return unmergeable('OVERLAPPING_EDITS', spanOf([...theirDiffs, ...myDiffs]))
  }
  return candidates[0]!.runs
}

export function isAppend(base: Int32Array, side: Int32Array): boolean {
  return areSame(base, side.subarray(0, base.length))
}

/**
 * Whether numbers are values in fixed positions, and not ids or the jobs of a queue. Ids do not
 * repeat.
 */
function isSeriesOfValues({ base, theirs, mine }: NumberedSides, [their, my]: readonly Diff[]) {
  const isQueue = (side: Int32Array, diff: Diff): boolean =>
    isUsedAsQueue(base, side, diff) &&
    // A queue has two edits for each element that it took and made up for.
    (side.length <= base.length || correctionsIn(base, side) >= 2 * removedBy(diff))
  if (isQueue(theirs, their!) && isQueue(mine, my!)) return false
  const [was, now] = [new Set(base), new Set(theirs)]
  const isAddedByBoth = (number: number): boolean => now.has(number) && !was.has(number)
  if (was.size < base.length || now.size < theirs.length) return true
  return new Set(mine).size < mine.length || mine.some(isAddedByBoth)
}

/** The number of positions at which both have an element, and these differ. */
function correctionsIn(base: Int32Array, side: Int32Array): number {
  let count = 0
  for (let at = 0; at < base.length && at < side.length; at++) if (base[at] !== side[at]) count++
  return count
}

export function removedBy(diff: Diff): number {
  return diff.reduce((sum, { start, end }) => sum + end - start, 0)
}

/**
 * Whether removing from the front and appending explains a change with the fewest edits. Next to
 * such a change, an append is never taken for an insertion between equal elements.
 */
function isUsedAsQueue(base: Int32Array, side: Int32Array, shortest: Diff): boolean {
  const removed = removedBy(shortest)
  if (!isAppend(base.subarray(removed), side)) return false
  // An assignment is one edit, although its hunk deletes and inserts.
  return base.length !== side.length || editsOf(assignments(base, side)) / 2 >= 2 * removed
}

/** The range of the base that the diffs touch. */
function spanOf(diffs: readonly Diff[]): ExplanationDetail {
  const start = Math.min(...diffs.map((diff) => diff[0]!.start))
  return { kind: 'overlap', start, end: Math.max(...diffs.map((diff) => diff.at(-1)!.end)) }
}
