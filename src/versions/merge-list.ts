/**
 * Three-way merge of lists that preserves both sides' insertions and deletions.
 *
 * Each side's change is a list of hunks, each of which replaces a range of the base. Two hunks
 * clash if they touch the same base element, unless both only delete, or both make the same
 * replacement. All other hunks are applied in base order. An insertion before an element precedes
 * the other side's replacement of that element. If both sides insert at the same position, the
 * elements of the version with the higher dot come first.
 *
 * Elements that both sides inserted are kept twice even if they are equal, because two clients may
 * have enqueued the same job. The result depends only on which dot is higher, not on which side is
 * *theirs* and which is *mine*.
 *
 * An element that one side moved and the other moved or removed is a conflict (merge-moves.ts).
 */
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
  readonly checksMoves: boolean
  readonly budget: WorkBudget
  /** Default: `diffSequences`. */
  readonly diff?: typeof diffSequences | undefined
}

/** Merges lists that are arrays of elements. */
export function mergeLists(
  base: readonly Scalar[],
  theirs: readonly Scalar[],
  mine: readonly Scalar[],
  mineIsHigher: boolean,
  checksMoves = true,
): MergeResult {
  const interner = new Interner()
  const all = base.concat(theirs, mine)
  const numbers = new Int32Array(all.map((element) => interner.scalar(element)))
  const sides = new NumberedSides(numbers, base.length, theirs.length)
  const budget = { steps: WORK_STEPS_MAX }
  const runs = mergeSequences(sides, { mineIsHigher, checksMoves, budget })
  return 'kind' in runs ? runs : merged({ type: 'list', value: elementsIn(all, runs) })
}

/** The runs of the merged sequence, or the reason why there is none. */
export function mergeSequences(
  sides: NumberedSides,
  { mineIsHigher, checksMoves, budget, diff = diffSequences }: SequenceRules,
): readonly Run[] | MergeResult {
  const { base, theirs, mine, theirStart, myStart } = sides
  const sideOf = (numbers: Int32Array, start: number): Side | undefined => {
    const hunks = diff(base, numbers, budget)
    return hunks && { numbers, hunks, start }
  }
  const [their, my] = [sideOf(theirs, theirStart), sideOf(mine, myStart)]
  if (their === undefined || my === undefined) return unmergeable('WORK_BOUND')
  const clash = firstClash(their, my)
  if (clash !== undefined) return unmergeable('OVERLAPPING_EDITS', { kind: 'overlap', ...clash })
  const [higher, lower] = mineIsHigher ? [my, their] : [their, my]
  const runs = applyHunks(base.length, higher, lower)
  if (!checksMoves) return runs
  if (isSameReordering(sides)) return [{ start: myStart, end: myStart + mine.length }]
  return moveConflict(sides, runs) ?? runs
}

/** @param all the elements of the base, theirs and mine */
export function elementsIn<Element>(all: ArrayLike<Element>, runs: readonly Run[]): Element[] {
  const elements: Element[] = []
  for (const { start, end } of runs) for (let i = start; i < end; i++) elements.push(all[i]!)
  return elements
}

/** The range of base elements that the first two clashing hunks touch; undefined if none clash. */
function firstClash(a: Side, b: Side): { start: number; end: number } | undefined {
  const touching = ({ start, end }: Hunk): boolean => end > start
  const left = a.hunks.filter(touching)
  const right = b.hunks.filter(touching)
  let i = 0
  let j = 0
  while (i < left.length && j < right.length) {
    const one = left[i]!
    const other = right[j]!
    const overlap = one.start < other.end && other.start < one.end
    if (overlap && !agree(a, one, b, other)) {
      return { start: Math.min(one.start, other.start), end: Math.max(one.end, other.end) }
    }
    if (one.end <= other.end) i++
    if (other.end <= one.end) j++
  }
  return undefined
}

/** Whether two hunks that touch the same elements are compatible. */
function agree(a: Side, one: Hunk, b: Side, other: Hunk): boolean {
  const size = one.to - one.from
  if (size !== other.to - other.from) return false
  if (size === 0) return true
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
