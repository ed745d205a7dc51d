/**
 * Three-way merge of lists that preserves both sides' insertions and deletions.
 *
 * Each side's change is a list of hunks, each of which replaces a range of the base. Two hunks
 * clash if they touch the same base element, unless both only delete. Even equal replacements
 * clash, because they may be two events, such as two sales from a stock of 10. So does an insertion
 * between elements that the other side replaced. All other hunks are applied in base order. An
 * insertion before an element precedes the other side's replacement of that element. If both sides
 * insert at the same position, the elements of the version with the higher dot come first, with
 * the exception in `isMineFirst`.
 *
 * Elements that both sides inserted are kept twice even if they are equal, because two clients may
 * have enqueued the same job. The result depends only on which dot is higher, not on which side is
 * *theirs* and which is *mine*.
 *
 * Two more checks follow: other diffs of the same values must give the same result
 * (merge-ambiguous.ts), and no element may be moved by one side and moved or removed by the other
 * (merge-moves.ts).
 */
import type { Diff } from './alignments.ts'
import { NEWEST_RULES, type EvaluationRules } from './evaluation-rules.ts'
import { isAppend, mergeUnambiguously, removedBy, type Orders } from './merge-ambiguous.ts'
import { isSameReordering, moveConflict } from './merge-moves.ts'
import { merged, unmergeable, type MergeResult } from './merge-result.ts'
import { NumberedSides, type Run } from './numbered-sides.ts'
import {
  diffSequences,
  Interner,
  WORK_STEPS_MAX,
  type Hunk,
  type WorkBudget,
} from './sequence-diff.ts'
import type { Scalar } from './value.ts'

/** One side's numbers and hunks, and the index of its first element in `NumberedSides`. */
interface Side {
  readonly numbers: Int32Array
  readonly hunks: readonly Hunk[]
  readonly start: number
}

interface SequenceRules {
  readonly mineIsHigher: boolean
  readonly evaluation: EvaluationRules
  /** Whether the base starts with a number. */
  readonly holdsNumbers: boolean
  /** Whether *mine* results only from list edits, which correct no element in place. */
  readonly relative?: boolean | undefined
  readonly budget: WorkBudget
}

/** Which hunks clash, besides those that change the same elements in different ways. */
export interface Clashes {
  readonly equalReplacements: boolean
  readonly insertionsInReplacements: boolean
}

/** Merges lists that are arrays of elements. */
export function mergeLists(
  base: readonly Scalar[],
  theirs: readonly Scalar[],
  mine: readonly Scalar[],
  mineIsHigher: boolean,
  evaluation = NEWEST_RULES,
  relative = false,
): MergeResult {
  const interner = new Interner()
  const all = base.concat(theirs, mine)
  const numbers = new Int32Array(all.map((element) => interner.scalar(element)))
  const sides = new NumberedSides(numbers, base.length, theirs.length)
  const budget = { steps: WORK_STEPS_MAX }
  const holdsNumbers = base[0]?.type === 'int'
  const runs = mergeSequences(sides, { mineIsHigher, evaluation, holdsNumbers, relative, budget })
  return 'kind' in runs ? runs : merged({ type: 'list', value: elementsIn(all, runs) })
}

/** The runs of the merged sequence, or the reason why there is none. */
export function mergeSequences(
  sides: NumberedSides,
  { mineIsHigher, evaluation, holdsNumbers, relative, budget }: SequenceRules,
): readonly Run[] | MergeResult {
  const { base, theirs, mine, myStart } = sides
  const [their, my] = [diffSequences(base, theirs, budget), diffSequences(base, mine, budget)]
  if (their === undefined || my === undefined) return unmergeable('WORK_BOUND')
  const { checksAmbiguity, checksMoves, detectsCorrections } = evaluation
  const clashes = { equalReplacements: checksAmbiguity, insertionsInReplacements: checksAmbiguity }
  const isFirst = detectsCorrections ? isMineFirst(sides, their, my, mineIsHigher) : mineIsHigher
  const merge = (one: Diff, other: Diff): Orders | MergeResult =>
    mergeDiffs(sides, one, other, isFirst, clashes)
  if (checksAmbiguity) {
    const mayHaveCorrections = detectsCorrections && holdsNumbers && relative !== true
    const positions = { holdsNumbers, mayHaveCorrections }
    const runs = mergeUnambiguously(sides, [their, my], merge, positions, budget)
    return 'kind' in runs ? runs : (moveConflict(sides, runs) ?? runs)
  }
  const orders = merge(their, my)
  if ('kind' in orders) return orders
  if (!checksMoves) return orders[0]!
  if (isSameReordering(sides)) return [{ start: myStart, end: myStart + mine.length }]
  return moveConflict(sides, orders[0]!) ?? orders[0]!
}

/**
 * Whether my insertions precede theirs at the same position. A side that only appended follows one
 * whose last insertions may be corrections: [4, 6, 8] may have become [4, 8, 0] by two assignments.
 */
export function isMineFirst(
  { base, theirs, mine }: NumberedSides,
  their: Diff,
  my: Diff,
  mineIsHigher: boolean,
): boolean {
  const mayCorrect = (side: Int32Array, diff: Diff): boolean =>
    side.length >= base.length && removedBy(diff) > 0
  if (mayCorrect(theirs, their) && isAppend(base, mine)) return false
  return (mayCorrect(mine, my) && isAppend(base, theirs)) || mineIsHigher
}

/** Applies one diff of each side: first with the higher version's insertions first, then last. */
export function mergeDiffs(
  sides: NumberedSides,
  theirs: Diff,
  mine: Diff,
  mineIsHigher: boolean,
  clashes: Clashes,
): Orders | MergeResult {
  const their = { numbers: sides.theirs, hunks: theirs, start: sides.theirStart }
  const my = { numbers: sides.mine, hunks: mine, start: sides.myStart }
  const clash = firstClash(their, my, clashes)
  if (clash !== undefined) return unmergeable('OVERLAPPING_EDITS', { kind: 'overlap', ...clash })
  const [higher, lower] = mineIsHigher ? [my, their] : [their, my]
  const { length } = sides.base
  return [applyHunks(length, higher, lower), applyHunks(length, lower, higher)]
}

/** @param all the elements of the base, theirs and mine */
export function elementsIn<Element>(all: ArrayLike<Element>, runs: readonly Run[]): Element[] {
  const elements: Element[] = []
  for (const { start, end } of runs) for (let i = start; i < end; i++) elements.push(all[i]!)
  return elements
}

/** The range of base elements that the first two clashing hunks touch; undefined if none clash. */
function firstClash(a: Side, b: Side, clashes: Clashes): Run | undefined {
  const touching = ({ start, end }: Hunk): boolean =>
    end > start || clashes.insertionsInReplacements
  const left = a.hunks.filter(touching)
  const right = b.hunks.filter(touching)
  let i = 0
  let j = 0
  while (i < left.length && j < right.length) {
    const one = left[i]!
    const other = right[j]!
    const overlap = one.start < other.end && other.start < one.end
    if (overlap && !agree(a, one, b, other, clashes)) {
      return { start: Math.min(one.start, other.start), end: Math.max(one.end, other.end) }
    }
    if (one.end <= other.end) i++
    if (other.end <= one.end) j++
  }
  return undefined
}

/** Whether two hunks that touch the same elements are compatible. */
function agree(a: Side, one: Hunk, b: Side, other: Hunk, clashes: Clashes): boolean {
  const [size, otherSize] = [one.to - one.from, other.to - other.from]
  // An insertion survives the deletion of its neighbors.
  if (one.start === one.end || other.start === other.end) return size === 0 || otherSize === 0
  if (size !== otherSize) return false
  if (size === 0) return true
  if (clashes.equalReplacements) return false
  if (one.start !== other.start || one.end !== other.end) return false
  for (let i = 0; i < size; i++) {
    if (a.numbers[one.from + i] !== b.numbers[other.from + i]) return false
  }
  return true
}

/** Applies both sides' hunks, which must not clash, to the base. */
function applyHunks(baseLength: number, higher: Side, lower: Side): readonly Run[] {
  const result: Run[] = []
  const copy = (start: number, end: number): void => {
    if (start < end) result.push({ start, end })
  }
  const insert = ({ start }: Side, { from, to }: Hunk): void => copy(start + from, start + to)
  let high = 0
  let low = 0
  let at = 0
  /** Base elements before this index have been deleted by an applied hunk. */
  let deletedTo = 0
  for (;;) {
    const one = higher.hunks[high]
    const other = lower.hunks[low]
    const next = Math.min(one?.start ?? baseLength, other?.start ?? baseLength)
    copy(Math.max(at, deletedTo), next)
    at = Math.max(at, next)
    if (one === undefined && other === undefined) return result
    if (one !== undefined && (other === undefined || goesFirst(one, other))) {
      insert(higher, one)
      deletedTo = Math.max(deletedTo, one.end)
      high++
      // Both sides made the same replacement, so insert it once.
      if (other !== undefined && one.end > one.start && isSameRange(one, other)) low++
    } else {
      insert(lower, other!)
      deletedTo = Math.max(deletedTo, other!.end)
      low++
    }
  }
}

/** Whether the higher version's next hunk is applied before the lower one's. */
function goesFirst(higher: Hunk, lower: Hunk): boolean {
  if (higher.start !== lower.start) return higher.start < lower.start
  // At the same position, a pure insertion precedes a replacement.
  const replaces = higher.end > higher.start
  const otherInserts = lower.end === lower.start
  return !(replaces && otherInserts)
}

function isSameRange(a: Hunk, b: Hunk): boolean {
  return a.start === b.start && a.end === b.end
}
