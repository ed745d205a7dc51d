/**
 * Finds the diffs that may explain one side's change of a sequence. A writer sends only its result,
 * and repeated elements hide what it did: [0, 0, 0] becomes [0, 8, 0] if the second element is
 * assigned, but also if 8 is inserted and the first or the last 0 is removed.
 *
 * There can be exponentially many shortest diffs, so only a few are returned: the kept elements are
 * matched as early as possible, as late as possible, or so that deletions and insertions pair up as
 * assignments. test/versions/intent.test.ts checks that these suffice for all small lists.
 */
import { areSame, diffSequences, type Hunk, type WorkBudget } from './sequence-diff.ts'

export type Diff = readonly Hunk[]

/** How many elements a linear pass visits for one step of the budget. */
export const ELEMENTS_PER_STEP = 8
/** The linear passes over both sequences that one common subsequence is charged for. */
const PASSES = 4

/**
 * The distinct diffs that may be the writer's, starting with `shortest`. They are incomplete if the
 * budget has run out.
 * @param isVector whether positions may matter even though the elements are distinct
 */
export function plausibleDiffs(
  base: Int32Array,
  side: Int32Array,
  shortest: Diff,
  isVector: boolean,
  budget: WorkBudget,
): Diff[] {
  const counts = countsOf(base, side)
  const diffs = [shortest]
  const add = (diff: Diff): void => {
    if (!diffs.some((known) => isSameDiff(known, diff))) diffs.push(diff)
  }
  const isShared = (element: number): boolean =>
    counts.base[element]! > 0 && counts.side[element]! > 0
  const editsShared = ({ start, end, from, to }: Hunk): boolean =>
    base.subarray(start, end).some(isShared) || side.subarray(from, to).some(isShared)
  // Otherwise every element that could be kept is kept, which is possible in only one way.
  if (shortest.some(editsShared)) {
    add(slidBack(shortest, base, side))
    for (const kept of commonSubsequences(base, side, shortest, budget)) {
      budget.steps -= Math.ceil((PASSES * (base.length + side.length)) / ELEMENTS_PER_STEP)
      const [inBase, inSide] = [extremePositions(kept, base), extremePositions(kept, side)]
      for (const left of inBase) {
        for (const right of inSide) add(hunksBetween(left, right))
        if (inSide.length > 1) add(hunksBetween(left, spacedLike(left, side, inSide[1]!)))
      }
      for (const right of inBase.length > 1 ? inSide : []) {
        add(hunksBetween(spacedLike(right, base, inBase[1]!), right))
      }
    }
  }
  if (mayBeAssignments(base, side, counts, editsOf(shortest), isVector)) {
    add(assignments(base, side))
  }
  return diffs
}

/** The number of elements that a diff deletes or inserts. */
export function editsOf(diff: Diff): number {
  return diff.reduce((sum, { start, end, from, to }) => sum + (end - start) + (to - from), 0)
}

/** The diff that changes elements in place, and then appends or removes from the end. */
export function assignments(base: Int32Array, side: Int32Array): Diff {
  const same: number[] = []
  for (let at = 0; at < base.length; at++) if (base[at] === side[at]) same.push(at)
  return hunksBetween([...same, base.length], [...same, side.length])
}

/** How often each element occurs in each sequence. */
interface Counts {
  readonly base: Int32Array
  readonly side: Int32Array
}

function countsOf(base: Int32Array, side: Int32Array): Counts {
  let size = 0
  for (const sequence of [base, side]) {
    for (let at = 0; at < sequence.length; at++) size = Math.max(size, sequence[at]! + 1)
  }
  const count = (sequence: Int32Array): Int32Array => {
    const counts = new Int32Array(size)
    for (let at = 0; at < sequence.length; at++) counts[sequence[at]!]!++
    return counts
  }
  return { base: count(base), side: count(side) }
}

/**
 * Assignments can look like a shift: [0, 8, 0, 8] to [8, 0, 8, 0]. That takes no coincidence for
 * repeated elements, but a long run of distinct ones has really been shifted.
 */
function mayBeAssignments(
  base: Int32Array,
  side: Int32Array,
  counts: Counts,
  edits: number,
  isVector: boolean,
): boolean {
  if (base.length !== side.length) return false
  const isRepeated = (element: number): boolean =>
    counts.base[element]! > 1 || (counts.base[element] === 1 && counts.side[element]! > 1)
  let [repeated, distinct] = [0, 0]
  for (let at = 0; at < base.length; at++) {
    if (base[at] === side[at]) continue
    if (isRepeated(base[at]!) || isRepeated(side[at]!)) repeated++
    else distinct++
  }
  return (repeated > 0 || isVector) && distinct <= edits
}

/** The elements that `shortest` keeps, and those that a diff from the other end keeps. */
function commonSubsequences(
  base: Int32Array,
  side: Int32Array,
  shortest: Diff,
  budget: WorkBudget,
): Int32Array[] {
  const forward = keptBy(shortest, base)
  const reversed = base.toReversed()
  const diff = diffSequences(reversed, side.toReversed(), budget)
  const backward = diff && keptBy(diff, reversed).reverse()
  return backward === undefined || areSame(forward, backward) ? [forward] : [forward, backward]
}

function keptBy(diff: Diff, base: Int32Array): Int32Array {
  const kept = new Int32Array(base.length)
  let [length, at] = [0, 0]
  for (const { start, end } of [...diff, { start: base.length, end: base.length }]) {
    while (at < start) kept[length++] = base[at++]!
    at = end
  }
  return kept.subarray(0, length)
}

/** The earliest and the latest positions of a subsequence, each followed by the total length. */
function extremePositions(kept: Int32Array, sequence: Int32Array): Int32Array[] {
  const earliest = new Int32Array(kept.length + 1).fill(sequence.length)
  const latest = earliest.slice()
  for (let i = 0, at = 0; i < kept.length; at++) {
    if (sequence[at] === kept[i]) earliest[i++] = at
  }
  for (let i = kept.length - 1, at = sequence.length - 1; i >= 0; at--) {
    if (sequence[at] === kept[i]) latest[i--] = at
  }
  return areSame(earliest, latest) ? [earliest] : [earliest, latest]
}

/**
 * Positions of a subsequence that have the gaps of `guide` where possible, and are otherwise early.
 * @param latest its latest positions
 */
function spacedLike(guide: Int32Array, sequence: Int32Array, latest: Int32Array): Int32Array {
  const positions = latest.slice()
  for (let i = 0, next = 0; i < latest.length - 1; i++) {
    const element = sequence[latest[i]!]!
    const wanted = next + guide[i]! - (i === 0 ? 0 : guide[i - 1]! + 1)
    const fits = wanted <= latest[i]! && sequence[wanted] === element
    positions[i] = fits ? wanted : sequence.indexOf(element, next)
    next = positions[i]! + 1
  }
  return positions
}

/** Moves hunks one position back where that is possible: a repeated block may start anywhere. */
function slidBack(diff: Diff, base: Int32Array, side: Int32Array): Diff {
  return diff.map((hunk, at) => {
    const { start, end, from, to } = hunk
    const hasRoom = start > (at === 0 ? 0 : diff[at - 1]!.end + 1)
    if (!hasRoom || base[end - 1] !== side[to - 1]) return hunk
    return { start: start - 1, end: end - 1, from: from - 1, to: to - 1 }
  })
}

/** The gaps between matched positions of the base and the side, which end with their lengths. */
function hunksBetween(inBase: ArrayLike<number>, inSide: ArrayLike<number>): Diff {
  const hunks: Hunk[] = []
  for (let i = 0, start = 0, from = 0; i < inBase.length; i++) {
    const end = inBase[i]!
    const to = inSide[i]!
    if (end > start || to > from) hunks.push({ start, end, from, to })
    start = end + 1
    from = to + 1
  }
  return hunks
}

export function isSameDiff(a: Diff, b: Diff): boolean {
  return (
    a.length === b.length &&
    a.every(({ start, end, from, to }, at) => {
      const other = b[at]!
      return start === other.start && end === other.end && from === other.from && to === other.to
    })
  )
}
