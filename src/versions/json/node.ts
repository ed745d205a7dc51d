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
    const elements: JsonNode[] = []
    this.visitChildren((child) => elements.push(child))
    return elements
  }

  /** Calls `visit` for each member of an object, or with an empty name for each element. */
  visitChildren(visit: (child: JsonNode, name: string) => void): void {
    const outline = this.outlined()
    const { text, ends, following } = outline
    const { isObject } = this
    const close = this.start + this.text.length - 1
    let next = this.number + 1
    for (let at = this.start + 1; at < close;) {
      const start = isObject ? endOfString(text, at) + 1 : at
      const name = isObject ? stringOf(text.slice(at, start - 1)) : ''
      const code = text.charCodeAt(start)
      const isContainer = code === OPEN_OBJECT || code === OPEN_ARRAY
      const end = isContainer ? ends[next]! : endOfScalar(text, start)
      visit(new JsonNode(text.slice(start, end), outline, start, next), name)
      if (isContainer) next = following[next]!
      at = end + 1
    }
  }

  private outlined(): Outline {
    return (this.outline ??= new Outline(this.text))
  }
}
