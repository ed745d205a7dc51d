/**
 * Detects moves that a three-way merge mishandled. A diff shows a move as a deletion and an
 * unrelated insertion. If the other side also deleted the element, to move or to remove it, the
 * deletions count once but every insertion is kept: the element is duplicated, or comes back.
 *
 * Equal elements have no identity and diffs are ambiguous, so the check counts occurrences.
 */
import { unmergeable, type MergeResult } from './merge-result.ts'

/** The sequences of a merge, as numbers of one `Interner`. */
type Sequences = Readonly<Record<'base' | 'theirs' | 'mine' | 'result', readonly number[]>>

/**
 * The conflict for the first base element that occurs more or less often in the result than the two
 * changes explain; undefined if there is none.
 * @param isTracked whether to check the base element at an index, which occurs `count` times there
 */
export function moveConflict(
  sequences: Sequences,
  isTracked: (index: number, count: number) => boolean = () => true,
): MergeResult | undefined {
  const size = sizeOf(sequences.base)
  const base = occurrences(sequences.base, size)
  const theirs = occurrences(sequences.theirs, size)
  const mine = occurrences(sequences.mine, size)
  const result = occurrences(sequences.result, size)
  const start = sequences.base.findIndex((element, index) => {
    const count = base[element]!
    const [their, my] = [theirs[element]! - count, mine[element]! - count]
    // Two changes in the same direction may be the same change, or may add up.
    const most = Math.max(their, 0) + Math.max(my, 0) + Math.min(their, my, 0)
    const least = Math.min(their, 0) + Math.min(my, 0) + Math.max(their, my, 0)
    const change = result[element]! - count
    return (change > most || change < least) && isTracked(index, count)
  })
  if (start < 0) return undefined
  return unmergeable('OVERLAPPING_EDITS', { kind: 'overlap', start, end: start + 1 })
}

/** Whether both sides only reordered the base, and in the same way. */
export function isSameReordering({ base, theirs, mine }: Omit<Sequences, 'result'>): boolean {
  if (mine.length !== base.length || theirs.length !== base.length) return false
  if (mine.some((element, index) => element !== theirs[index])) return false
  const size = sizeOf(base)
  const counts = occurrences(mine, size)
  return occurrences(base, size).every((count, element) => count === counts[element])
}

function sizeOf(sequence: readonly number[]): number {
  return sequence.reduce((size, element) => Math.max(size, element + 1), 0)
}

/** How often each number below `size` occurs. */
function occurrences(sequence: readonly number[], size: number): Uint32Array {
  const counts = new Uint32Array(size)
  for (const element of sequence) if (element < size) counts[element]!++
  return counts
}
