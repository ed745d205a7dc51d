/**
 * Merges two changes of a sequence only if the result does not depend on how they are diffed. If
 * both sides shorten [tea, tea] to [tea], they may have removed the same element or different ones,
 * so that is a conflict. If one shortens it and the other appends jam, every diff gives [tea, jam].
 */
import { assignments, editsOf, ELEMENTS_PER_STEP, plausibleDiffs, type Diff } from './alignments.ts'
import { unmergeable, type MergeResult } from './merge-result.ts'
import type { NumberedSides, Run } from './numbered-sides.ts'
import { areSame, type WorkBudget } from './sequence-diff.ts'
import type { ExplanationDetail } from './version.ts'

/** The ways to order a merge's insertions at one position, the preferred one first. */
export type Orders = readonly (readonly Run[])[]

/**
 * The first result of the shortest diffs that all other plausible diffs allow too.
 * @param merge applies one diff of each side
 * @param holdsNumbers whether the elements are numbers, whose positions may be their meaning
 */
export function mergeUnambiguously(
  sides: NumberedSides,
  shortest: readonly [theirs: Diff, mine: Diff],
  merge: (theirs: Diff, mine: Diff) => Orders | MergeResult,
  holdsNumbers: boolean,
  budget: WorkBudget,
): readonly Run[] | MergeResult {
  const orders = merge(...shortest)
  if ('kind' in orders) return orders
  if (shortest.some((diff) => diff.length === 0)) return orders[0]!
  const { base, theirs, mine } = sides
  const isVector = holdsNumbers && theirs.length === base.length && mine.length === base.length
  const diffsOf = (side: Int32Array, diff: Diff, other: Int32Array, otherDiff: Diff): Diff[] =>
    isAppend(base, side) && isUsedAsQueue(base, other, otherDiff)
      ? [diff]
      : plausibleDiffs(base, side, diff, isVector, budget)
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

function isAppend(base: Int32Array, side: Int32Array): boolean {
  return areSame(base, side.subarray(0, base.length))
}

/**
 * Whether removing from the front and appending explains a change with the fewest edits. Next to
 * such a change, an append is never taken for an insertion between equal elements.
 */
function isUsedAsQueue(base: Int32Array, side: Int32Array, shortest: Diff): boolean {
  const removed = shortest.reduce((sum, { start, end }) => sum + end - start, 0)
  if (!isAppend(base.subarray(removed), side)) return false
  // An assignment is one edit, although its hunk deletes and inserts.
  return base.length !== side.length || editsOf(assignments(base, side)) / 2 >= 2 * removed
}

/** The range of the base that the diffs touch. */
function spanOf(diffs: readonly Diff[]): ExplanationDetail {
  const start = Math.min(...diffs.map((diff) => diff[0]!.start))
  return { kind: 'overlap', start, end: Math.max(...diffs.map((diff) => diff.at(-1)!.end)) }
}
