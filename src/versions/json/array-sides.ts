/**
 * The elements of three versions of an array, numbered by their text. An array can have 500,000
 * elements of which a merge changes one, so none gets a string or a node before it is needed.
 */
import type { Run } from '../numbered-sides.ts'
import { numberElements } from '../packed-elements.ts'
import type { Children, JsonNode } from './node.ts'
import { eachSide, type Sides } from './sides.ts'

/** An *index* counts through all three arrays: the base, then theirs, then mine. */
export class ArraySides {
  readonly children: Sides<Children>
  /** The number of each element's text. They count from 0 as they first appear. */
  readonly numbers: Int32Array
  /** The index of the first element with each number. */
  readonly firsts: readonly number[]
  /** The index of the first element of each array. */
  private readonly starts: Sides<number>

  constructor(children: Sides<Children>) {
    const [base, theirs, mine] = children
    this.children = children
    this.starts = [0, base.count, base.count + theirs.count]
    // Each element is packed with a comma after it.
    const texts = children.map((side) => (side.count === 0 ? '' : `${side.text(0, side.count)},`))
    const starts = new Int32Array(base.count + theirs.count + mine.count + 1)
    let index = 0
    for (const side of children)
      for (let i = 0; i < side.count; i++, index++)
        starts[index + 1] = starts[index]! + side.size(i) + 1
    const numbers = numberElements({ bytes: Buffer.from(texts.join(''), 'latin1'), starts })
    const firsts: number[] = []
    for (let i = 0; i < numbers.length; i++) if (numbers[i] === firsts.length) firsts.push(i)
    this.numbers = numbers
    this.firsts = firsts
  }

  /** Divides an array that has an item for each index. */
  divide(all: Int32Array): Sides<Int32Array> {
    const [, theirs, mine] = this.starts
    return [all.subarray(0, theirs), all.subarray(theirs, mine), all.subarray(mine)]
  }

  node(index: number): JsonNode {
    const side = this.sideOf(index)
    return this.children[side].node(index - this.starts[side])
  }

  nodes(): Sides<readonly JsonNode[]> {
    return eachSide(this.children, (children) => children.nodes())
  }

  /** The text of consecutive elements of one array. */
  text({ start, end }: Run): string {
    const side = this.sideOf(start)
    return this.children[side].text(start - this.starts[side], end - this.starts[side])
  }

  private sideOf(index: number): 0 | 1 | 2 {
    return index >= this.starts[2] ? 2 : index >= this.starts[1] ? 1 : 0
  }
}
