/**
 * Line-based three-way merge of text, as in `diff3` (Khanna, Kunal, Pierce, "A Formal Investigation
 * of Diff3", 2007). Lines that only one side changed are taken from that side. Where both sides
 * changed the same or adjacent lines, their results must be equal. Repeated lines allow several
 * diffs, which must agree (merge-ambiguous.ts).
 *
 * The node-diff3 library handles adjacent changes. Its running time is quadratic in the number of
 * lines, so it receives only the regions that both sides changed; the diffs alone decide the rest.
 * Its output is part of evaluation, so an upgrade that changes the output requires a new evaluation
 * version.
 */
import { diff3MergeRegions } from 'node-diff3'
import type { Diff } from './alignments.ts'
import { NEWEST_RULES } from './evaluation-rules.ts'
import { mergeUnambiguously, type Orders, type Positions } from './merge-ambiguous.ts'
import { numberElements, type PackedElements } from './packed-elements.ts'
import { moveConflict } from './merge-moves.ts'
import { merged, unmergeable, type MergeResult } from './merge-result.ts'
import { NumberedSides, type Run } from './numbered-sides.ts'
import {
  areSame,
  diffSequences,
  WORK_STEPS_MAX,
  type Hunk,
  type WorkBudget,
} from './sequence-diff.ts'

const LINES: Positions = { holdsNumbers: false, mayHaveCorrections: false }

/** A region of the base that one or both sides changed, and the corresponding run of each side. */
interface Stretch {
  readonly base: Run
  readonly theirs: Run
  readonly mine: Run
}

const LINE_FEED = 0x0a

export function mergeTexts(
  base: string,
  theirs: string,
  mine: string,
  { checksMoves, checksAmbiguity } = NEWEST_RULES,
  budget: WorkBudget = { steps: WORK_STEPS_MAX },
): MergeResult {
  // Equal lines have equal bytes, because the texts are well-formed.
  const lines = linesOf(Buffer.from(`${base}\n${theirs}\n${mine}\n`))
  const { bytes, starts } = lines
  const theirStart = starts.indexOf(Buffer.byteLength(base) + 1)
  const myStart = starts.indexOf(starts[theirStart]! + Buffer.byteLength(theirs) + 1, theirStart)
  const sides = new NumberedSides(numberElements(lines), theirStart, myStart - theirStart)
  const theirHunks = diffSequences(sides.base, sides.theirs, budget)
  const myHunks = diffSequences(sides.base, sides.mine, budget)
  if (theirHunks === undefined || myHunks === undefined) return unmergeable('WORK_BOUND')
  const merge = (their: Diff, my: Diff): Orders | MergeResult => {
    const runs = mergeLines(sides, their, my, budget)
    return 'kind' in runs ? runs : [runs]
  }
  const result = checksAmbiguity
    ? mergeUnambiguously(sides, [theirHunks, myHunks], merge, LINES, budget)
    : mergeLines(sides, theirHunks, myHunks, budget)
  if ('kind' in result) return result
  // Blank and repeated lines, such as closing braces, are deleted and inserted without being moved.
  const isDistinct = (start: number, count: number): boolean =>
    count === 1 && bytes.toString('utf8', starts[start], starts[start + 1]).trim() !== ''
  const conflict = checksMoves ? moveConflict(sides, result, isDistinct) : undefined
  if (conflict !== undefined) return conflict
  const text = Buffer.concat(
    result.map(({ start, end }) => bytes.subarray(starts[start], starts[end])),
  )
  return merged({ type: 'string', value: text.subarray(0, -1).toString() })
}

/** Applies one diff of each side. */
function mergeLines(
  sides: NumberedSides,
  theirs: Diff,
  mine: Diff,
  budget: WorkBudget,
): readonly Run[] | MergeResult {
  const result: Run[] = []
  let copied = 0
  for (const stretch of changedStretches(sides, theirs, mine)) {
    result.push({ start: copied, end: stretch.base.start })
    const failure = mergeStretch(result, sides, stretch, budget)
    if (failure !== undefined) return failure
    copied = stretch.base.end
  }
  result.push({ start: copied, end: sides.theirStart })
  return result
}

/** Each line includes its line feed, and the bytes must end with one. */
function linesOf(bytes: Buffer): PackedElements {
  let starts = new Int32Array(16)
  let count = 1
  for (let at = 0; at < bytes.length; at++) {
    if (bytes[at] !== LINE_FEED) continue
    if (count === starts.length) {
      const full = starts
      starts = new Int32Array(Math.min(4 * count, bytes.length + 1))
      starts.set(full)
    }
    starts[count++] = at + 1
  }
  return { bytes, starts: starts.subarray(0, count) }
}

/** Appends the merged lines of a stretch. Returns a failure if it cannot be merged. */
function mergeStretch(
  result: Run[],
  sides: NumberedSides,
  stretch: Stretch,
  budget: WorkBudget,
): MergeResult | undefined {
  const base = sides.numbersIn(stretch.base)
  const theirs = sides.numbersIn(stretch.theirs)
  const mine = sides.numbersIn(stretch.mine)
  const isOnlyMine = areSame(base, theirs)
  if (isOnlyMine || areSame(base, mine)) {
    result.push(isOnlyMine ? stretch.mine : stretch.theirs)
    return undefined
  }
  budget.steps -= libraryCost(base, theirs) + libraryCost(base, mine)
  if (budget.steps < 0) return unmergeable('WORK_BOUND')
  const offsets = { a: stretch.theirs.start, o: stretch.base.start, b: stretch.mine.start }
  for (const region of diff3MergeRegions([...theirs], [...base], [...mine])) {
    if (!region.stable && !areSame(region.aContent, region.bContent)) {
      const from = offsets.o + region.oStart
      const detail = { kind: 'overlap', start: from, end: from + region.oLength } as const
      return unmergeable('OVERLAPPING_EDITS', detail)
    }
    const start = region.stable
      ? offsets[region.buffer] + region.bufferStart
      : offsets.a + region.aStart
    result.push({ start, end: start + (region.stable ? region.bufferLength : region.aLength) })
  }
  return undefined
}

/**
 * The regions of the base that at least one side changed. Overlapping or adjacent hunks share a
 * region.
 */
function changedStretches(
  sides: NumberedSides,
  theirs: readonly Hunk[],
  mine: readonly Hunk[],
): readonly Stretch[] {
  const stretches: Stretch[] = []
  let i = 0
  let j = 0
  /** The distance from a line of the base to the same line of each side, so far. */
  let theirShift = sides.theirStart
  let myShift = sides.myStart
  while (i < theirs.length || j < mine.length) {
    const start = Math.min(theirs[i]?.start ?? Infinity, mine[j]?.start ?? Infinity)
    const [theirStart, myStart] = [start + theirShift, start + myShift]
    let end = start
    for (;;) {
      const their = theirs[i]
      const my = mine[j]
      if (their !== undefined && their.start <= end) {
        end = Math.max(end, their.end)
        theirShift = sides.theirStart + their.to - their.end
        i++
      } else if (my !== undefined && my.start <= end) {
        end = Math.max(end, my.end)
        myShift = sides.myStart + my.to - my.end
        j++
      } else break
    }
    stretches.push({
      base: { start, end },
      theirs: { start: theirStart, end: end + theirShift },
      mine: { start: myStart, end: end + myShift },
    })
  }
  return stretches
}

/**
 * An upper bound on the steps of the library's diff. For every pair of a base line and an equal
 * line of the side, it visits the candidates found so far, of which there are at most as many as
 * the shorter text has lines.
 */
function libraryCost(base: Int32Array, side: Int32Array): number {
  const [shorter, longer] = base.length < side.length ? [base, side] : [side, base]
  const occurrences = new Map<number, number>()
  for (const line of shorter) occurrences.set(line, (occurrences.get(line) ?? 0) + 1)
  let pairs = 0
  for (const line of longer) pairs += occurrences.get(line) ?? 0
  return base.length + side.length + pairs * shorter.length
}
