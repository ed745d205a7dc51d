/** Aligns base, theirs and mine by lines, and marks the words that each side changed. */
import { printableLines } from '../../../base/printable.ts'
import { textPrefix } from '../../../base/text.ts'
import {
  diffSequences,
  Interner,
  WORK_STEPS_MAX,
  type Hunk,
  type WorkBudget,
} from '../../../versions/sequence-diff.ts'
import type { DiffBlock, Span } from '../../api/data.ts'

/** Bounds on the output: blocks, spans per cell, and characters at each end of a long span. */
const BLOCKS_MAX = 60
const SPANS_MAX = 40
const SPAN_END_LENGTH = 300
/** Characters shown of a side that is not compared. A conflict's preview has no more. */
const UNMARKED_LENGTH = 4096
/** Fewer equal characters between two changes in a word are equal by chance. */
const COMMON_LENGTH_MIN = 8

const LINES = /[^\n]*\n|[^\n]+/g
const WORDS = /[\p{L}\p{N}]+|[^]/gu
const LETTER = /^[\p{L}\p{N}]$/u

/** One side's lines, and its hunks that have not been aligned yet. */
class Side {
  readonly hunks: Hunk[]
  private readonly lines: readonly string[]
  /** The side's line number minus the base's, after the hunks taken so far. */
  shift = 0

  constructor(base: readonly string[], text: string, budget: WorkBudget) {
    this.lines = linesOf(text)
    this.hunks = [...hunksOf(base, this.lines, budget)].reverse()
  }

  get nextStart(): number {
    return this.hunks.at(-1)?.start ?? Infinity
  }

  /** Takes the next hunk, and returns its end in the base. */
  take(): number {
    const { end, to } = this.hunks.pop()!
    this.shift = to - end
    return end
  }

  text(from: number, to: number): string {
    return this.lines.slice(from, to).join('')
  }
}

export function diffSides(baseText: string, theirsText: string, mineText: string): DiffBlock[] {
  const budget = { steps: 4 * WORK_STEPS_MAX }
  const base = linesOf(baseText)
  const theirs = new Side(base, theirsText, budget)
  const mine = new Side(base, mineText, budget)
  const blocks: DiffBlock[] = []
  let end = 0
  while (blocks.length < BLOCKS_MAX) {
    const start = Math.min(theirs.nextStart, mine.nextStart, base.length)
    if (start > end) blocks.push(commonBlock(spansOf('same', base.slice(end, start).join(''))))
    if (theirs.hunks.length + mine.hunks.length === 0) return blocks
    const [theirsFrom, mineFrom] = [start + theirs.shift, start + mine.shift]
    end = takeOverlapping([theirs, mine], start)
    const texts = [
      theirs.text(theirsFrom, end + theirs.shift),
      mine.text(mineFrom, end + mine.shift),
    ]
    blocks.push(changedBlock(base.slice(start, end).join(''), texts[0]!, texts[1]!, budget))
  }
  return [...blocks, commonBlock([{ kind: 'omitted', text: 'the rest is not shown' }])]
}

/** The three sides as they are, if they cannot be compared. */
export function unmarkedSides(base: string, theirs: string, mine: string): DiffBlock[] {
  const same = (text: string): Span[] => {
    const head = textPrefix(text, UNMARKED_LENGTH)
    const span: Span = { kind: 'same', text: printableLines(head) }
    return head === text ? [span] : [span, omitted(text.length - head.length)]
  }
  return [{ changedBy: 'none', base: same(base), theirs: same(theirs), mine: same(mine) }]
}

/** Takes the hunks that start at `start` or overlap those, and returns where they end. */
function takeOverlapping(sides: readonly Side[], start: number): number {
  let end = start
  for (;;) {
    const side = sides.find(({ nextStart }) => nextStart === start || nextStart < end)
    if (side === undefined) return end
    end = Math.max(end, side.take())
  }
}

/** Every line ends with a line feed, so that appending a line leaves the last one unchanged. */
function linesOf(text: string): string[] {
  return text === '' ? [] : (`${text}\n`.match(LINES) ?? [])
}

/** Without enough budget, everything from the first difference to the last counts as changed. */
function hunksOf(
  base: readonly string[],
  side: readonly string[],
  budget: WorkBudget,
): readonly Hunk[] {
  const interner = new Interner()
  const numbers = (parts: readonly string[]): number[] => parts.map((part) => interner.text(part))
  const hunks = diffSequences(numbers(base), numbers(side), budget)
  if (hunks !== undefined) return hunks
  let [start, end, to] = [0, base.length, side.length]
  while (start < Math.min(end, to) && base[start] === side[start]) start++
  for (; start < Math.min(end, to) && base[end - 1] === side[to - 1]; to--) end--
  return [{ start, end, from: start, to }]
}

/** A word so long that its middle could be left out is compared character by character. */
function wordsOf(text: string): string[] {
  const words = text.match(WORDS) ?? []
  return words.flatMap((word) => (word.length > SPAN_END_LENGTH ? Array.from(word) : word))
}

/** Joins the hunks that only a few characters of a word separate. */
function joined(hunks: readonly Hunk[], baseWords: readonly string[]): Hunk[] {
  const all: Hunk[] = []
  for (const hunk of hunks) {
    const last = all.at(-1)
    const isNear =
      last !== undefined &&
      hunk.start - last.end < COMMON_LENGTH_MIN &&
      baseWords.slice(last.end, hunk.start).every((word) => LETTER.test(word))
    all.push(isNear ? { ...all.pop()!, end: hunk.end, to: hunk.to } : hunk)
  }
  return all
}

function commonBlock(spans: readonly Span[]): DiffBlock {
  return { changedBy: 'none', base: spans, theirs: spans, mine: spans }
}

function changedBlock(base: string, theirs: string, mine: string, budget: WorkBudget): DiffBlock {
  const baseWords = wordsOf(base)
  const replaced = baseWords.map(() => false)
  const [theirsSpans, mineSpans] = [theirs, mine].map((text) => {
    const words = wordsOf(text)
    const added = words.map(() => false)
    for (const { start, end, from, to } of joined(hunksOf(baseWords, words, budget), baseWords)) {
      replaced.fill(true, start, end)
      added.fill(true, from, to)
    }
    return marked(words, added)
  })
  return {
    changedBy: theirs === base ? 'mine' : mine === base ? 'theirs' : 'both',
    base: marked(baseWords, replaced),
    theirs: theirsSpans!,
    mine: mineSpans!,
  }
}

function marked(words: readonly string[], isChanged: readonly boolean[]): Span[] {
  const spans: Span[] = []
  for (let start = 0; start < words.length;) {
    if (spans.length >= SPANS_MAX) return [...spans, omitted(words.slice(start).join('').length)]
    const next = isChanged.indexOf(!isChanged[start], start)
    const end = next < 0 ? words.length : next
    spans.push(...spansOf(isChanged[start] ? 'changed' : 'same', words.slice(start, end).join('')))
    start = end
  }
  return spans
}

/** Leaves out the middle of a long text. */
function spansOf(kind: Span['kind'], text: string): Span[] {
  const span = (part: string): Span => ({ kind, text: printableLines(part) })
  if (text.length <= 3 * SPAN_END_LENGTH) return [span(text)]
  const [head, tail] = [text.slice(0, SPAN_END_LENGTH), text.slice(-SPAN_END_LENGTH)]
  return [span(head), omitted(text.length - 2 * SPAN_END_LENGTH), span(tail)]
}

function omitted(length: number): Span {
  return { kind: 'omitted', text: `${length.toLocaleString('en-US')} more characters` }
}
