/**
 * Computes the differences between two sequences without repeated elements, in O(n log n) however
 * much they differ. Their longest common subsequence is the longest increasing subsequence of one's
 * positions in the other (Hunt and Szymanski, 1977).
 */
import { partitionPoint } from '../base/binary-search.ts'
import { diffSequences, type Hunk, type WorkBudget } from './sequence-diff.ts'

/** Myers' algorithm is faster for a few edits. It gets this many steps, plus some per element. */
const MYERS_STEPS = 4096
const MYERS_STEPS_PER_ELEMENT = 4
/** The cost of one element here: a binary search. */
const STEPS_PER_ELEMENT = 8

/** Like `diffSequences`, for sequences in which no element occurs twice. */
export function diffDistinct(
  base: ArrayLike<number>,
  side: ArrayLike<number>,
  budget: WorkBudget,
): readonly Hunk[] | undefined {
  const allowed = MYERS_STEPS + MYERS_STEPS_PER_ELEMENT * (base.length + side.length)
  const share = { steps: allowed }
  const hunks = diffSequences(base, side, share)
  budget.steps -= allowed - share.steps
  if (hunks === undefined) budget.steps -= STEPS_PER_ELEMENT * side.length
  return budget.steps < 0 ? undefined : (hunks ?? hunksAroundCommon(base, side))
}

function hunksAroundCommon(base: ArrayLike<number>, side: ArrayLike<number>): Hunk[] {
  const indexes = new Map<number, number>()
  for (let index = 0; index < base.length; index++) indexes.set(base[index]!, index)
  const positions = Array.from(side, (element) => indexes.get(element) ?? -1)
  const hunks: Hunk[] = []
  let [start, from] = [0, 0]
  for (const to of [...longestIncreasing(positions), side.length]) {
    const end = positions[to] ?? base.length
    if (end > start || to > from) hunks.push({ start, end, from, to })
    start = end + 1
    from = to + 1
  }
  return hunks
}

/** The indexes of a longest increasing subsequence of the numbers that are not negative. */
function longestIncreasing(numbers: readonly number[]): number[] {
  /** For each length, the index of the least number that ends a subsequence of that length. */
  const ends: number[] = []
  const previous = new Int32Array(numbers.length)
  numbers.forEach((number, index) => {
    if (number < 0) return
    const length = partitionPoint(ends.length, (at) => numbers[ends[at]!]! < number)
    previous[index] = ends[length - 1] ?? -1
    ends[length] = index
  })
  const indexes: number[] = []
  for (let index = ends.at(-1) ?? -1; index >= 0; index = previous[index]!) indexes.push(index)
  return indexes.reverse()
}
