/**
 * Line-based three-way merge of text, as in `diff3` (Khanna, Kunal, Pierce, "A Formal Investigation
 * of Diff3", 2007). Lines that only one side changed are taken from that side. Where both sides
 * changed the same or adjacent lines, their results must be equal.
 *
 * The node-diff3 library handles adjacent changes. Its running time is quadratic in the number of
 * lines, so it receives only the regions that both sides changed; the diffs alone decide the rest.
 * Its output is part of evaluation, so an upgrade that changes the output requires a new evaluation
 * version.
 */
import { diff3MergeRegions } from 'node-diff3'
import { moveConflict } from './merge-moves.ts'
import { merged, unmergeable, type MergeResult } from './merge-result.ts'
import {
  areSame,
  diffSequences,
  Interner,
  WORK_STEPS_MAX,
  type Hunk,
  type WorkBudget,
} from './sequence-diff.ts'

/**
 * A region of the base that one or both sides changed, and the corresponding range on each side.
 */
interface Stretch {
  readonly base: Range
  readonly theirs: Range
  readonly mine: Range
}

interface Range {
  readonly start: number
  readonly end: number
}

export function mergeTexts(
  base: string,
  theirs: string,
  mine: string,
  checksMoves = true,
  budget: WorkBudget = { steps: WORK_STEPS_MAX },
): MergeResult {
  const interner = new Interner()
  const number = (line: string): number => interner.text(line)
  // Splitting removes only the line feeds, so joining the lines restores the text exactly.
  const baseLines = base.split('\n')
  const theirLines = theirs.split('\n')
  const myLines = mine.split('\n')
  const baseNumbers = baseLines.map(number)
  const sides = { base: baseNumbers, theirs: theirLines.map(number), mine: myLines.map(number) }
  const theirHunks = diffSequences(baseNumbers, sides.theirs, budget)
  const myHunks = diffSequences(baseNumbers, sides.mine, budget)
  if (theirHunks === undefined || myHunks === undefined) return unmergeable('WORK_BOUND')
  const result: string[] = []
  let copied = 0
  for (const stretch of changedStretches(theirHunks, myHunks)) {
    append(result, baseLines, copied, stretch.base.start)
    const failure = mergeStretch(
      result,
      stretch.base.start,
      slice(baseLines, stretch.base),
      slice(theirLines, stretch.theirs),
      slice(myLines, stretch.mine),
      budget,
    )
    if (failure !== undefined) return failure
    copied = stretch.base.end
  }
  append(result, baseLines, copied, baseLines.length)
  // Blank and repeated lines, such as closing braces, are deleted and inserted without being moved.
  const isDistinct = (index: number, count: number): boolean =>
    count === 1 && baseLines[index]!.trim() !== ''
  const conflict = checksMoves
    ? moveConflict({ ...sides, result: result.map(number) }, isDistinct)
    : undefined
  return conflict ?? merged({ type: 'string', value: result.join('\n') })
}

/**
 * Appends the merged lines of the region that starts at base line `start`. Returns a failure if it
 * cannot be merged.
 */
function mergeStretch(
  result: string[],
  start: number,
  base: string[],
  theirs: string[],
  mine: string[],
  budget: WorkBudget,
): MergeResult | undefined {
  const onlyChanged = areSame(base, theirs) ? mine : areSame(base, mine) ? theirs : undefined
  if (onlyChanged !== undefined) {
    append(result, onlyChanged, 0, onlyChanged.length)
    return undefined
  }
  budget.steps -= libraryCost(base, theirs) + libraryCost(base, mine)
  if (budget.steps < 0) return unmergeable('WORK_BOUND')
  for (const region of diff3MergeRegions(theirs, base, mine)) {
    if (!region.stable && !areSame(region.aContent, region.bContent)) {
      const from = start + region.oStart
      const detail = { kind: 'overlap', start: from, end: from + region.oLength } as const
      return unmergeable('OVERLAPPING_EDITS', detail)
    }
    const content = region.stable ? region.bufferContent : region.aContent
    append(result, content, 0, content.length)
  }
  return undefined
}

/**
 * The regions of the base that at least one side changed. Overlapping or adjacent hunks share a
 * region.
 */
function changedStretches(theirs: readonly Hunk[], mine: readonly Hunk[]): readonly Stretch[] {
  const stretches: Stretch[] = []
  let i = 0
  let j = 0
  /** Each side's line offset from the base so far. */
  let theirShift = 0
  let myShift = 0
  while (i < theirs.length || j < mine.length) {
    const start = Math.min(theirs[i]?.start ?? Infinity, mine[j]?.start ?? Infinity)
    const [theirStart, myStart] = [start + theirShift, start + myShift]
    let end = start
    for (;;) {
      const their = theirs[i]
      const my = mine[j]
      if (their !== undefined && their.start <= end) {
        end = Math.max(end, their.end)
        theirShift = their.to - their.end
        i++
      } else if (my !== undefined && my.start <= end) {
        end = Math.max(end, my.end)
        myShift = my.to - my.end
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
function libraryCost(base: readonly string[], side: readonly string[]): number {
  const occurrences = new Map<string, number>()
  for (const line of side) occurrences.set(line, (occurrences.get(line) ?? 0) + 1)
  let pairs = 0
  for (const line of base) pairs += occurrences.get(line) ?? 0
  return base.length + side.length + pairs * Math.min(base.length, side.length)
}

function slice(lines: readonly string[], { start, end }: Range): string[] {
  return lines.slice(start, end)
}

function append(result: string[], lines: readonly string[], start: number, end: number): void {
  for (let i = start; i < end; i++) result.push(lines[i]!)
}
