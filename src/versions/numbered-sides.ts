/**
 * The three sequences of a merge, with a number in place of each element. An index counts through
 * all three: the base, then theirs, then mine. A merge yields ranges of such indexes, so its caller
 * copies long unchanged parts at once.
 */

/** The elements [start, end). */
export interface Run {
  readonly start: number
  readonly end: number
}

export class NumberedSides {
  readonly base: Int32Array
  readonly theirs: Int32Array
  readonly mine: Int32Array
  /** The index of the first element of each side. */
  readonly theirStart: number
  readonly myStart: number
  private readonly all: Int32Array

  /** @param all equal elements have the same number, counting from 0 */
  constructor(all: Int32Array, baseLength: number, theirLength: number) {
    this.all = all
    this.theirStart = baseLength
    this.myStart = baseLength + theirLength
    this.base = all.subarray(0, this.theirStart)
    this.theirs = all.subarray(this.theirStart, this.myStart)
    this.mine = all.subarray(this.myStart)
  }

  numbersIn({ start, end }: Run): Int32Array {
    return this.all.subarray(start, end)
  }

  /** The numbers of all runs, in a buffer of their own. */
  numbersOf(runs: readonly Run[]): Int32Array {
    const numbers = new Int32Array(runs.reduce((sum, { start, end }) => sum + end - start, 0))
    let at = 0
    for (const run of runs) {
      numbers.set(this.numbersIn(run), at)
      at += run.end - run.start
    }
    return numbers
  }
}
