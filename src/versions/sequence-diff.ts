/**
 * Computes the differences between two sequences as hunks, using Myers' greedy shortest-edit-script
 * algorithm ("An O(ND) Difference Algorithm and Its Variations", 1986). Elements are numbers:
 * `Interner` or `numberElements` maps equal elements to the same number, so that the inner loop
 * never compares long strings.
 *
 * The running time is the number of elements times the number of edits, so merging megabyte-sized
 * values could take minutes. Every step is therefore charged to a budget. The count depends only on
 * the input, so all replicas give up at the same point.
 */
import { assert } from '../base/assert.ts'
import type { Scalar } from './value.ts'

/**
 * Step budget of one merge. A step takes a few nanoseconds, so this bounds a merge to about 10 ms
 * and 8 MB of trace.
 */
export const WORK_STEPS_MAX = 2_000_000

/** The steps that remain for a merge, shared by all of its parts. */
export interface WorkBudget {
  steps: number
}

/** `base[start, end)` was replaced by `side[from, to)`. Hunks are ordered and never adjacent. */
export interface Hunk {
  readonly start: number
  readonly end: number
  readonly from: number
  readonly to: number
}

/** Maps elements to numbers, equal elements to the same one. */
export class Interner {
  private readonly ints = new Map<bigint, number>()
  private readonly texts = new Map<string, number>()
  private readonly byteStrings = new Map<string, number>()
  private next = 0

  scalar(scalar: Scalar): number {
    switch (scalar.type) {
      case 'int':
        return this.number(this.ints, scalar.value)
      case 'string':
        return this.text(scalar.value)
      case 'bytes': {
        const { buffer, byteOffset, byteLength } = scalar.value
        const latin1 = Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
        return this.number(this.byteStrings, latin1)
      }
    }
  }

  text(text: string): number {
    return this.number(this.texts, text)
  }

  private number<Element>(numbers: Map<Element, number>, element: Element): number {
    const known = numbers.get(element)
    if (known !== undefined) return known
    numbers.set(element, this.next)
    return this.next++
  }
}

/**
 * The hunks that turn `base` into `side`. Returns undefined, with the budget exhausted, if the
 * budget is too small.
 */
export function diffSequences(
  base: ArrayLike<number>,
  side: ArrayLike<number>,
  budget: WorkBudget,
): readonly Hunk[] | undefined {
  let head = 0
  const shorter = Math.min(base.length, side.length)
  while (head < shorter && base[head] === side[head]) head++
  let tail = 0
  while (tail < shorter - head && base[base.length - 1 - tail] === side[side.length - 1 - tail]) {
    tail++
  }
  const middle = new Middle(base, side, head, base.length - tail, side.length - tail)
  return middle.diff(budget)
}

interface Trace {
  /**
   * For each number of edits d, from 0 to `rounds`, the furthest base position that they reach on
   * the diagonals −d, −d + 2, … d. A diagonal is a base position minus a side position.
   */
  readonly points: Int32Array
  readonly rounds: number
}

/** The two sequences without their common prefix and suffix. */
class Middle {
  private readonly base: ArrayLike<number>
  private readonly side: ArrayLike<number>
  private readonly offset: number
  private readonly baseLength: number
  private readonly sideLength: number

  constructor(
    base: ArrayLike<number>,
    side: ArrayLike<number>,
    offset: number,
    baseEnd: number,
    sideEnd: number,
  ) {
    this.base = base
    this.side = side
    this.offset = offset
    this.baseLength = baseEnd - offset
    this.sideLength = sideEnd - offset
  }

  diff(budget: WorkBudget): readonly Hunk[] | undefined {
    const { offset, baseLength, sideLength } = this
    if (baseLength === 0 && sideLength === 0) return []
    if (baseLength === 0 || sideLength === 0) {
      return [{ start: offset, end: offset + baseLength, from: offset, to: offset + sideLength }]
    }
    const trace = this.search(budget)
    return trace === undefined ? undefined : this.hunks(trace)
  }

  /** Myers' forward search. */
  private search(budget: WorkBudget): Trace | undefined {
    const { baseLength, sideLength } = this
    // Round d takes at least d + 1 steps, so the budget allows no more rounds than this.
    const affordable = Math.ceil(Math.sqrt(2 * Math.max(0, budget.steps))) + 1
    const rounds = Math.min(baseLength + sideLength, affordable)
    let points = new Int32Array(16)
    for (let edits = 0; edits <= rounds; edits++) {
      if (points.length < roundStart(edits + 1)) {
        const full = points
        points = new Int32Array(Math.min(8 * full.length, roundStart(rounds + 1)))
        points.set(full)
      }
      const isDone = this.round(points, edits, budget)
      if (budget.steps < 0) return undefined
      if (isDone) return { points, rounds: edits }
    }
    budget.steps = -1
    return undefined
  }

  /** Adds the points that `edits` edits reach. Returns whether one is the end of both sequences. */
  private round(points: Int32Array, edits: number, budget: WorkBudget): boolean {
    const { base, side, offset, baseLength, sideLength } = this
    const start = roundStart(edits)
    let steps = 0
    let isDone = false
    for (let i = 0; i <= edits && !isDone; i++) {
      const above = start - edits + i
      const from =
        edits === 0 ? 0 : goesDown(points, edits, i) ? points[above]! : points[above - 1]! + 1
      let x = from
      let y = from - (2 * i - edits)
      while (x < baseLength && y < sideLength && base[offset + x] === side[offset + y]) {
        x++
        y++
      }
      points[start + i] = x
      steps += 1 + x - from
      isDone = x >= baseLength && y >= sideLength
    }
    budget.steps -= steps
    return isDone
  }

  /** Backtracks through the trace. The gaps between runs of equal elements are the hunks. */
  private hunks({ points, rounds }: Trace): readonly Hunk[] {
    const { offset } = this
    const hunks: Hunk[] = []
    // The end of the current hunk, where a run of equal elements starts.
    let end = this.baseLength
    let to = this.sideLength
    let x = end
    let y = to
    for (let edits = rounds; edits > 0; edits--) {
      const diagonal = x - y
      const down = goesDown(points, edits, (diagonal + edits) / 2)
      const previous = down ? diagonal + 1 : diagonal - 1
      const fromX = points[roundStart(edits - 1) + (previous + edits - 1) / 2]!
      const fromY = fromX - previous
      const runStart = down ? fromX : fromX + 1
      if (runStart < x) {
        addHunk(hunks, offset, x, end, y, to)
        end = runStart
        to = runStart - diagonal
      }
      x = fromX
      y = fromY
    }
    assert(x === y, () => `the first run of equal elements is off by ${x - y}`)
    addHunk(hunks, offset, x, end, y, to)
    // The run before the first hunk is empty, because `diffSequences` removed the common prefix.
    return hunks.reverse()
  }
}

function addHunk(
  hunks: Hunk[],
  offset: number,
  start: number,
  end: number,
  from: number,
  to: number,
): void {
  if (start === end && from === to) return
  hunks.push({ start: offset + start, end: offset + end, from: offset + from, to: offset + to })
}

/** The index of the first point of a round in a `Trace`. */
function roundStart(edits: number): number {
  return (edits * (edits + 1)) >> 1
}

/**
 * Whether the path to point `i` of a round leaves the previous round by an insertion (down), and
 * not by a deletion (right).
 */
function goesDown(points: Int32Array, edits: number, i: number): boolean {
  const above = roundStart(edits - 1) + i
  return i === 0 || (i !== edits && points[above - 1]! < points[above]!)
}

export function areSame<Item>(a: ArrayLike<Item>, b: ArrayLike<Item>): boolean {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
