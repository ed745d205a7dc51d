/**
 * Detects moves that a three-way merge mishandled. A diff shows a move as a deletion and an
 * unrelated insertion. If the other side also deleted the element, to move or to remove it, the
 * deletions count once but every insertion is kept: the element is duplicated, or comes back.
 *
 * Equal elements have no identity and diffs are ambiguous, so the check counts occurrences.
 */
import { unmergeable, type MergeResult } from './merge-result.ts'
import type { NumberedSides, Run } from './numbered-sides.ts'
import { areSame } from './sequence-diff.ts'

/**
 * The conflict for the first base element that occurs more or less often in the result than the two
 * changes explain; undefined if there is none.
 * @param isTracked whether to check the base element at an index, which occurs `count` times there
 */
export function moveConflict(
  sides: NumberedSides,
  runs: readonly Run[],
  isTracked: (index: number, count: number) => boolean = () => true,
): MergeResult | undefined {
  const size = sizeOf(sides.base)
  const base = occurrences([sides.base], size)
  const theirs = occurrences([sides.theirs], size)
  const mine = occurrences([sides.mine], size)
  const result = occurrences(
    runs.map((run) => sides.numbersIn(run)),
    size,
  )
  for (let start = 0; start < sides.base.length; start++) {
    const element = sides.base[start]!
    const count = base[element]!
    const their = theirs[element]! - count
    const my = mine[element]! - count
    // Two changes in the same direction may be the same change, or may add up.
    const most = Math.max(their, 0) + Math.max(my, 0) + Math.min(their, my, 0)
    const least = Math.min(their, 0) + Math.min(my, 0) + Math.max(their, my, 0)
    const change = result[element]! - count
    if ((change > most || change < least) && isTracked(start, count)) {
      return unmergeable('OVERLAPPING_EDITS', { kind: 'overlap', start, end: start + 1 })
    }
  }
  return undefined
}

/** Whether both sides only reordered the base, and in the same way. */
export function isSameReordering({ base, theirs, mine }: NumberedSides): boolean {
  if (mine.length !== base.length || !areSame(theirs, mine)) return false
  const size = sizeOf(base)
  return areSame(occurrences([base], size), occurrences([mine], size))
}

function sizeOf(sequence: Int32Array): number {
  let size = 0
  for (let i = 0; i < sequence.length; i++) size = Math.max(size, sequence[i]! + 1)
  return size
}

/** How often each number below `size` occurs. */
function occurrences(sequences: readonly Int32Array[], size: number): Int32Array {
  const counts = new Int32Array(size)
  for (const sequence of sequences) {
    for (let i = 0; i < sequence.length; i++) if (sequence[i]! < size) counts[sequence[i]!]!++
  }
  return counts
}
