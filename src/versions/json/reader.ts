/**
 * Takes JSON text apart, in slices. `JSON.parse` would stall the event loop on a large text, round
 * integers, and hide a member that occurs twice.
 */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import type { Sliced } from '../../base/sliced.ts'
import { endOfString } from './text.ts'

/** Characters that are read in one slice. */
export const SLICE_LENGTH = 1 << 16

const WHITESPACE = /[ \t\n\r]*/y
const LITERAL = /[^ \t\n\r,\]}]*/y
const QUOTE_OR_BRACKET = /["[\]{}]/g

type Close = ']' | '}'

/** Its methods throw INVALID_ARGUMENT where the text is not JSON. */
export class JsonReader {
  private readonly text: string
  private at = 0
  private sliceStart = 0

  constructor(text: string) {
    this.text = text
  }

  /** Skips whitespace, and returns the next character. */
  peek(): string | undefined {
    if (this.text.charCodeAt(this.at) <= 0x20) this.skip(WHITESPACE)
    return this.text[this.at]
  }

  /** Enters an object or array. Returns false, and leaves it, if it is empty. */
  open(close: Close): boolean {
    this.at++
    if (this.peek() !== close) return true
    this.at++
    return false
  }

  /** Moves past a comma and returns true, or past the closing bracket. */
  next(close: Close): boolean {
    const found = this.peek()
    if (found !== ',' && found !== close) throw this.expected(`"," or "${close}"`)
    this.at++
    return found === ','
  }

  /** Reads the name of a member, with its colon. */
  name(): string {
    if (this.peek() !== '"') throw this.expected('a member name')
    const name = parseLeaf(this.leaf()) as string
    if (this.peek() !== ':') throw this.expected('":"')
    this.at++
    return name
  }

  /** The text of the next value. It is not validated. */
  *raw(): Sliced<string> {
    const first = this.peek()
    const start = this.at
    if (first !== '{' && first !== '[') this.leaf()
    else
      for (let depth = this.nextBracket(); depth > 0; depth += this.nextBracket()) {
        if (this.endsSlice()) yield
      }
    if (this.endsSlice()) yield
    return this.text.slice(start, this.at)
  }

  end(): void {
    if (this.peek() !== undefined) throw this.expected('the end of the text')
  }

  private endsSlice(): boolean {
    if (this.at - this.sliceStart < SLICE_LENGTH) return false
    this.sliceStart = this.at
    return true
  }

  /** Moves past the next bracket or string, and returns the change in depth. */
  private nextBracket(): number {
    QUOTE_OR_BRACKET.lastIndex = this.at
    if (!QUOTE_OR_BRACKET.test(this.text)) throw this.expected('a closing bracket')
    this.at = QUOTE_OR_BRACKET.lastIndex
    const found = this.text[this.at - 1]
    if (found !== '"') return found === '{' || found === '[' ? 1 : -1
    this.at = endOfString(this.text, this.at - 1)
    return 0
  }

  /** The text of the string, number or literal that `peek` has found. */
  leaf(): string {
    const start = this.at
    if (this.text[start] === '"') this.at = endOfString(this.text, start)
    else this.skip(LITERAL)
    if (this.at === start) throw this.expected('a value')
    return this.text.slice(start, this.at)
  }

  private skip(pattern: RegExp): void {
    pattern.lastIndex = this.at
    pattern.test(this.text)
    this.at = pattern.lastIndex
  }

  private expected(what: string): RingKvError {
    const rest = this.text.slice(this.at, this.at + 20)
    const found = rest === '' ? 'the end of the text' : describeTyped(rest)
    return invalidJson(`expected ${what}, but found ${found}`)
  }
}

/** A string, number or literal. @throws RingKvError INVALID_ARGUMENT */
export function parseLeaf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw invalidJson(`${describeTyped(text)} is not a value`)
  }
}

/** Refuses a string that UTF-8 cannot represent. @throws RingKvError INVALID_ARGUMENT */
export function encodable<Leaf>(leaf: Leaf): Leaf {
  if (typeof leaf !== 'string' || leaf.isWellFormed()) return leaf
  throw invalidJson('a string has a lone surrogate')
}

function invalidJson(problem: string): RingKvError {
  return invalid(`invalid JSON: ${problem}`)
}
