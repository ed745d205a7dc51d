/**
 * A lazy, immutable tree over canonical text (text.ts). One pass records where each object and
 * array ends. Opening one then visits only its direct children, so a merge or patch allocates
 * nothing for the parts that it leaves alone, and copies their text as it is.
 */
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  endOfScalar,
  endOfString,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  stringOf,
} from './text.ts'

/** The objects and arrays of a text, numbered in the order of their opening brackets. */
class Outline {
  readonly text: string
  /** The offset after each one's closing bracket. */
  readonly ends: number[] = []
  /** The number of the first one that opens after it has closed. */
  readonly following: number[] = []
  /** Its levels of nesting, including itself. */
  readonly heights: number[] = []

  constructor(text: string) {
    this.text = text
    const { ends, following, heights } = this
    const open: number[] = []
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === QUOTE) at = endOfString(text, at) - 1
      else if (code === OPEN_OBJECT || code === OPEN_ARRAY) {
        open.push(ends.push(text.length) - 1)
        following.push(0)
        heights.push(1)
      } else if (code === CLOSE_OBJECT || code === CLOSE_ARRAY) {
        const closed = open.pop()!
        ends[closed] = at + 1
        following[closed] = ends.length
        const parent = open.at(-1)
        if (parent !== undefined) heights[parent] = Math.max(heights[parent]!, heights[closed]! + 1)
      }
    }
  }
}

export class JsonNode {
  /** The canonical text of this value. */
  readonly text: string
  private outline: Outline | undefined
  /** This node's offset in the outline's text. */
  private readonly start: number
  /** Its number in the outline, if it is an object or array. */
  private readonly number: number

  constructor(text: string, outline?: Outline, start = 0, number = 0) {
    this.text = text
    this.outline = outline
    this.start = start
    this.number = number
  }

  get isObject(): boolean {
    return this.text.charCodeAt(0) === OPEN_OBJECT
  }

  get isArray(): boolean {
    return this.text.charCodeAt(0) === OPEN_ARRAY
  }

  get isString(): boolean {
    return this.text.charCodeAt(0) === QUOTE
  }

  get isNumber(): boolean {
    const first = this.text.charAt(0)
    return first === '-' || (first >= '0' && first <= '9')
  }

  /** The levels of nesting; 0 for a scalar. */
  get height(): number {
    return this.isObject || this.isArray ? this.outlined().heights[this.number]! : 0
  }

  /** The members of an object, sorted by name. */
  members(): Map<string, JsonNode> {
    const members = new Map<string, JsonNode>()
    this.visitChildren((child, name) => members.set(name, child))
    return members
  }

  /** The elements of an array. */
  elements(): JsonNode[] {
    return this.children().nodes()
  }

  /** Calls `visit` for each member of an object, or with an empty name for each element. */
  visitChildren(visit: (child: JsonNode, name: string) => void): void {
    const children = this.children()
    for (let i = 0; i < children.count; i++) visit(children.node(i), children.name(i))
  }

  /** The members of an object or the elements of an array. */
  children(): Children {
    return new Children(this.outlined(), this.start, this.number)
  }

  private outlined(): Outline {
    return (this.outline ??= new Outline(this.text))
  }
}

/**
 * The offsets of the children of an object or array. Names and nodes are made on demand, because a
 * document can have 500,000 children of which an edit touches one.
 */
export class Children {
  readonly count: number
  /** The size of the parent's text, with each nested object or array counted as one byte. */
  readonly ownBytes: number
  private readonly isObject: boolean
  private readonly outline: Outline
  /** The offset of each child, including its name, and then the offset after the parent. */
  private readonly starts: number[] = []
  /** For each child, the number that it has in the outline if it is an object or array. */
  private readonly numbers: number[] = []

  constructor(outline: Outline, start: number, number: number) {
    const { text, ends, following } = outline
    const { starts, numbers } = this
    const isObject = text.charCodeAt(start) === OPEN_OBJECT
    const end = ends[number]!
    let nestedBytes = 0
    let next = number + 1
    for (let at = start + 1; at < end - 1; at++) {
      starts.push(at)
      numbers.push(next)
      if (isObject) at = endOfString(text, at) + 1
      const code = text.charCodeAt(at)
      if (code === OPEN_OBJECT || code === OPEN_ARRAY) {
        nestedBytes += ends[next]! - at - 1
        at = ends[next]!
        next = following[next]!
      } else at = endOfScalar(text, at)
    }
    starts.push(end)
    this.count = numbers.length
    this.ownBytes = end - start - nestedBytes
    this.isObject = isObject
    this.outline = outline
  }

  /** The name of a member; empty for an element. */
  name(index: number): string {
    if (!this.isObject) return ''
    return stringOf(this.outline.text.slice(this.starts[index], this.valueStart(index) - 1))
  }

  node(index: number): JsonNode {
    const start = this.valueStart(index)
    const text = this.outline.text.slice(start, this.starts[index + 1]! - 1)
    return new JsonNode(text, this.outline, start, this.numbers[index])
  }

  nodes(): JsonNode[] {
    return this.numbers.map((_, index) => this.node(index))
  }

  /** The text of one or more consecutive children, with their names and the commas between them. */
  text(from: number, to = from + 1): string {
    return this.outline.text.slice(this.starts[from], this.starts[to]! - 1)
  }

  /** The length of `text(index)`. */
  size(index: number): number {
    return this.starts[index + 1]! - this.starts[index]! - 1
  }

  private valueStart(index: number): number {
    const start = this.starts[index]!
    return this.isObject ? endOfString(this.outline.text, start) + 1 : start
  }
}

export const NO_CHILDREN = new JsonNode('{}').children()
