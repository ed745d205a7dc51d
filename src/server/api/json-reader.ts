/**
 * Reads the JSON of a request in slices. `JSON.parse` would stall the event loop on a large body,
 * round integers, and hide a member that occurs twice. Stored values are only delimited here, and
 * converted by notation.ts.
 */
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Sliced } from '../../base/sliced.ts'
import { invalid } from '../../net/wire/request-context.ts'
import { endOfString } from '../../versions/json/text.ts'
import { isWellFormedText } from '../../versions/value.ts'
import { RawJson } from './json-writer.ts'

/** Characters that are read in one slice. */
export const SLICE_LENGTH = 1 << 16
/** The members whose content is user data. */
const RAW_MEMBERS: ReadonlySet<string> = new Set(['value', 'elements', 'by', 'patch'])
/** Outside user data, no request is nested more deeply. */
const DEPTH_MAX = 6
/** Members of one object outside user data. The largest valid one has the 32 rules of a merge. */
const MEMBERS_MAX = 64
/** Enough for every member of an operation, or for all merge rules of a single write. */
const PARTS_PER_OPERATION = 16
const PARTS_SPARE = 256
/** Members and elements that are read in one slice, however short they are. */
const PARTS_PER_SLICE = 2048

const WHITESPACE = /[ \t\n\r]*/y
const LITERAL = /[^ \t\n\r,\]}]*/y
const QUOTE_OR_BRACKET = /["[\]{}]/g

type Close = ']' | '}'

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

  private leaf(): string {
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
    return invalid(`invalid JSON: expected ${what}, but found ${describeRest(this.text, this.at)}`)
  }
}

function describeRest(text: string, at: number): string {
  return at < text.length ? describeTyped(text.slice(at, at + 20)) : 'the end of the text'
}

/** A string, number or literal. @throws RingKvError INVALID_ARGUMENT */
export function parseLeaf(text: string): unknown {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw invalid(`invalid JSON: ${describeTyped(text)} is not a value`)
  }
  if (typeof value !== 'string' || isWellFormedText(value)) return value
  throw invalid('invalid JSON: a string has a lone surrogate')
}

/**
 * Parses the body of a request, with a `RawJson` in place of user data.
 * @param operationsMax the most operations in a transaction, which bounds all but user data
 * @throws RingKvError INVALID_ARGUMENT, TXN_TOO_LARGE
 */
export function* readEnvelope(text: string, operationsMax: number): Sliced<unknown> {
  const partsMax = PARTS_SPARE + PARTS_PER_OPERATION * operationsMax
  const reader = new JsonReader(text)
  let parts = 0
  function* read(depth: number, name = ''): Sliced<unknown> {
    if (++parts > partsMax) throw tooLarge(`${partsMax} members and elements`)
    if (parts % PARTS_PER_SLICE === 0) yield
    if (RAW_MEMBERS.has(name)) return new RawJson(yield* reader.raw())
    const first = reader.peek()
    if (first !== '{' && first !== '[') return parseLeaf(yield* reader.raw())
    if (depth === DEPTH_MAX) throw invalid('the request is nested too deeply')
    if (first === '[') {
      const elements: unknown[] = []
      for (let more = reader.open(']'); more; more = reader.next(']')) {
        if (elements.length === operationsMax)
          throw tooLarge(`${operationsMax} elements in an array`)
        elements.push(yield* read(depth + 1))
      }
      return elements
    }
    const members: Record<string, unknown> = {}
    let count = 0
    for (let more = reader.open('}'); more; more = reader.next('}')) {
      if (++count > MEMBERS_MAX) throw invalid(`an object has more than ${MEMBERS_MAX} members`)
      const member = reader.name()
      if (member === '__proto__') throw invalid('the request has an unknown member "__proto__"')
      if (Object.hasOwn(members, member))
        throw invalid(`the member ${describeTyped(member)} occurs twice`)
      members[member] = yield* read(depth + 1, member)
    }
    return members
  }
  const envelope = yield* read(0)
  reader.end()
  return envelope
}

function tooLarge(limit: string): RingKvError {
  return new RingKvError('TXN_TOO_LARGE', `the request has more than ${limit}; split it`)
}
