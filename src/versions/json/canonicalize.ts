/**
 * Validates JSON text (RFC 8259) and converts it to its canonical form (text.ts). `JSON.parse`
 * cannot do this, because it rounds integers and hides duplicate names.
 *
 * This runs at the gateway and in clients, never at apply, so replicas never format a double.
 */
import { invalid, RingKvError } from '../../base/errors.ts'
import { quoted } from '../../base/printable.ts'
import type { JsonValue } from '../value.ts'
import { isCanonicalWithin } from './canonical-check.ts'
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  DEPTH_MAX,
  describePath,
  endOfString,
  fitsInt64,
  fromUtf8,
  numberText,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  stringOf,
  toUtf8,
} from './text.ts'

export interface JsonLimits {
  /** Maximum size of the canonical text, in bytes. Default: none. */
  readonly bytes?: number
  /** Levels of nesting that enclose the documents in the text, and do not count. Default: 0. */
  readonly envelope?: number
}

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const FRACTION_OR_EXPONENT = /[.eE]/
const LITERALS = ['true', 'false', 'null']
/** An integer literal with up to this many characters fits in 64 bits; one with 21 never does. */
const SHORT_INTEGER_LENGTH = 18
const INTEGER_LENGTH_MAX = 20
/** Significant digits that identify any double. */
const DOUBLE_DIGITS = 17
const SPACE = 0x20

/**
 * The document that `text` denotes.
 * @throws RingKvError INVALID_ARGUMENT or VALUE_TOO_LARGE, with the path of the problem
 */
export function parseJson(text: string, limits: JsonLimits = {}): JsonValue {
  if (!text.isWellFormed()) {
    throw invalid('invalid JSON: the text has a lone surrogate')
  }
  const bytes = toUtf8(text)
  const { bytes: bytesMax = Infinity, envelope = 0 } = limits
  const isDone = bytes.length <= bytesMax && isCanonicalWithin(bytes, DEPTH_MAX + envelope)
  return { type: 'json', value: isDone ? bytes : new Canonicalizer(bytes, limits).document() }
}

/** Whether `bytes` are the canonical text of a document. */
export function isCanonical(bytes: string): boolean {
  try {
    return parseJson(fromUtf8(bytes)).value === bytes
  } catch (error) {
    if (error instanceof RingKvError) return false
    throw error
  }
}

function isInt64(literal: string): boolean {
  if (literal.length <= SHORT_INTEGER_LENGTH) return true
  return literal.length <= INTEGER_LENGTH_MAX && fitsInt64(BigInt(literal))
}

/**
 * Whether serializers write `double` as this integer literal: with all of its digits, or with the
 * shortest or the first 17 and then zeros. `JSON.stringify` uses no exponent below 10^21.
 */
function spellsDouble(literal: string, double: number): boolean {
  const integer = BigInt(literal)
  const padded = (text: string): bigint => {
    const [, whole, fraction = '', exponent] = /^(-?\d)(?:\.(\d+))?e\+(\d+)$/.exec(text)!
    return BigInt(whole! + fraction.padEnd(Number(exponent), '0'))
  }
  return (
    integer === padded(double.toExponential()) ||
    integer === BigInt(double) ||
    integer === padded(double.toExponential(DOUBLE_DIGITS - 1))
  )
}

/** A recursive-descent parser. Each rule returns canonical text, or undefined if it read that. */
class Canonicalizer {
  private readonly text: string
  private readonly bytesMax: number
  private readonly depthMax: number
  private readonly path: (string | number)[] = []
  private at = 0
  /** How many bytes shorter the canonical text is than the input up to `at`. */
  private saved = 0
  /** Number of runs of whitespace so far. */
  private spaces = 0

  constructor(text: string, { bytes = Infinity, envelope = 0 }: JsonLimits) {
    this.text = text
    this.bytesMax = bytes
    this.depthMax = DEPTH_MAX + envelope
  }

  document(): string {
    this.peek()
    const start = this.at
    const canonical = this.value() ?? this.text.slice(start, this.at)
    if (!Number.isNaN(this.peek())) throw this.unexpected('the end of the text')
    return canonical
  }

  private value(): string | undefined {
    const start = this.at
    const code = this.text.charCodeAt(start)
    let canonical: string | undefined
    if (code === OPEN_OBJECT) canonical = this.object()
    else if (code === OPEN_ARRAY) canonical = this.array()
    else canonical = code === QUOTE ? this.string() : this.numberOrLiteral()
    if (this.at - this.saved <= this.bytesMax) return canonical
    throw new RingKvError(
      'VALUE_TOO_LARGE',
      `the JSON exceeds the limit of ${this.bytesMax} bytes at ${describePath(this.path)}`,
    )
  }

  private object(): string | undefined {
    const { text, path, spaces } = this
    const names: string[] = []
    const members: string[] = []
    let [isSorted, isSame] = [true, true]
    for (let more = this.open(CLOSE_OBJECT); more; more = this.next(CLOSE_OBJECT)) {
      if (this.peek() !== QUOTE) throw this.unexpected('a member name')
      const start = this.at
      const changedName = this.string()
      const nameText = changedName ?? text.slice(start, this.at)
      const name = stringOf(nameText)
      path.push(name)
      if (this.peek() !== COLON) throw this.unexpected('":"')
      this.at++
      this.peek()
      const valueStart = this.at
      const changed = this.value()
      path.pop()
      isSame &&= changedName === undefined && changed === undefined
      isSorted &&= names.length === 0 || names[names.length - 1]! < name
      names.push(name)
      members.push(`${nameText}:${changed ?? text.slice(valueStart, this.at)}`)
    }
    if (isSorted && isSame && this.spaces === spaces) return undefined
    return `{${(isSorted ? members : this.sorted(names, members)).join(',')}}`
  }

  private sorted(names: readonly string[], members: readonly string[]): string[] {
    const byName = new Map<string, string>()
    names.forEach((name, i) => {
      if (byName.has(name)) throw this.invalid('the name occurs twice', [...this.path, name])
      byName.set(name, members[i]!)
    })
    return names.toSorted().map((name) => byName.get(name)!)
  }

  private array(): string | undefined {
    const { text, path, spaces } = this
    const elements: string[] = []
    let isSame = true
    for (let more = this.open(CLOSE_ARRAY); more; more = this.next(CLOSE_ARRAY)) {
      this.peek()
      const start = this.at
      path.push(elements.length)
      const changed = this.value()
      path.pop()
      isSame &&= changed === undefined
      elements.push(changed ?? text.slice(start, this.at))
    }
    return isSame && this.spaces === spaces ? undefined : `[${elements.join(',')}]`
  }

  /** Enters an object or array. Returns false, and leaves it, if it is empty. */
  private open(close: number): boolean {
    if (this.path.length >= this.depthMax) {
      throw this.invalid(`it is nested more than ${DEPTH_MAX} levels deep`)
    }
    this.at++
    if (this.peek() !== close) return true
    this.at++
    return false
  }

  /** Moves past a comma and returns true, or past the closing bracket. */
  private next(close: number): boolean {
    const code = this.peek()
    if (code !== COMMA && code !== close) {
      throw this.unexpected(`"," or "${String.fromCharCode(close)}"`)
    }
    this.at++
    return code === COMMA
  }

  private string(): string | undefined {
    const { text, at: start } = this
    for (let at = start + 1; ; at++) {
      const code = text.charCodeAt(at)
      if (code === QUOTE) {
        this.at = at + 1
        return undefined
      }
      // This includes the NaN at the end of the text.
      if (code === BACKSLASH || !(code >= SPACE)) return this.escapedString()
    }
  }

  private escapedString(): string | undefined {
    const given = this.text.slice(this.at, endOfString(this.text, this.at))
    let content: string
    try {
      content = JSON.parse(fromUtf8(given)) as string
    } catch {
      throw this.invalid('a string has a bad escape, a control character or no closing quote')
    }
    if (!content.isWellFormed()) throw this.invalid('a string has a lone surrogate')
    return this.replace(given, toUtf8(JSON.stringify(content)))
  }

  private numberOrLiteral(): string | undefined {
    const { text, at } = this
    NUMBER.lastIndex = at
    if (!NUMBER.test(text)) {
      const literal = LITERALS.find((each) => text.startsWith(each, at))
      if (literal === undefined) throw this.unexpected('a value')
      return this.replace(literal, literal)
    }
    const given = text.slice(at, NUMBER.lastIndex)
    const isInteger = given !== '-0' && !FRACTION_OR_EXPONENT.test(given)
    if (isInteger && isInt64(given)) return this.replace(given, given)
    const number = Number(given)
    if (!Number.isFinite(number)) throw this.invalid('the number is too large for a double')
    if (isInteger && !spellsDouble(given, number)) {
      throw this.invalid(
        'the integer does not fit in 64 bits, and a double would round it; store it as a string',
      )
    }
    return this.replace(given, numberText(number))
  }

  /** Moves past the token `given`. */
  private replace(given: string, canonical: string): string | undefined {
    this.at += given.length
    this.saved += given.length - canonical.length
    return canonical === given ? undefined : canonical
  }

  /** Skips whitespace, and returns the next byte; NaN at the end of the text. */
  private peek(): number {
    const { text, at: start } = this
    let code = text.charCodeAt(start)
    if (code > SPACE) return code
    let at = start
    while (code === SPACE || code === 0x0a || code === 0x0d || code === 0x09) {
      code = text.charCodeAt(++at)
    }
    if (at > start) this.spaces++
    this.saved += at - start
    this.at = at
    return code
  }

  private unexpected(expected: string): RingKvError {
    const [character] = fromUtf8(this.text.slice(this.at, this.at + 4))
    const found = character === undefined ? 'the text ends' : `found ${quoted(character)}`
    return this.invalid(`expected ${expected} at byte ${this.at}, but ${found}`)
  }

  private invalid(problem: string, path = this.path): RingKvError {
    return invalid(`invalid JSON at ${describePath(path)}: ${problem}`)
  }
}
