/**
 * Reads the JSON notation of values, for `kvctl` and the HTTP API. A string, an integer,
 * `{"int": digits}` and `{"bytes": base64}` are scalars, and an array of those is a list.
 * `{"json": …}` is the document that it encloses, and any other JSON is a document too.
 */
import { describeTyped, describeValue } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import type { Sliced } from '../../base/sliced.ts'
import { parseJson } from './canonicalize.ts'
import { encodable, JsonReader, parseLeaf, SLICE_LENGTH } from './reader.ts'
import { fitsInt64, fromUtf8 } from './text.ts'

/** Results have the form of the protocol's messages. */
type Scalar = { string: string } | { int: bigint } | { bytes: Buffer }
type Value = Scalar | { list: { elements: Scalar[] } } | { json: string }
/** Appends an element. It may keep the list in a more compact form. */
type AddElement = (list: Scalar[], element: Scalar) => void
type Tagged = readonly [tag: string, enclosed: string]

interface NotationOptions {
  readonly valueBytes: number
  readonly transactionBytes: number
}

const TAGS: ReadonlySet<string> = new Set(['int', 'bytes', 'json'])
const UNTAGGED: Tagged = ['', '']
const INTEGER = /^-?(?:0|[1-9]\d*)$/
/** Bounds the time to parse one request. An element takes at least two bytes in storage. */
const ELEMENTS_MAX = 1 << 19

/** Converts the values of one request, and bounds the work and memory that they take together. */
export class NotationReader {
  private readonly options: NotationOptions
  private readonly add: AddElement
  private elements = 0
  private documentBytes = 0
  private sliceLength = 0

  constructor(options: NotationOptions, add: AddElement = (list, element) => list.push(element)) {
    this.options = options
    this.add = add
  }

  /** @throws RingKvError INVALID_ARGUMENT, VALUE_TOO_LARGE, TXN_TOO_LARGE */
  *value(text: string): Sliced<Value> {
    const elements = text.startsWith('[') ? yield* this.scalars(text) : undefined
    const tagged = text.startsWith('{') ? yield* this.tagOf(text) : UNTAGGED
    if (this.endsSlice(text)) yield
    if (elements !== undefined) return { list: { elements } }
    const json = tagged[0] === 'json' ? tagged[1] : text
    return scalarReader(text, tagged)?.() ?? { json: this.canonical(json, 0) }
  }

  /** Any JSON, as canonical text. @param envelope levels of nesting around its values */
  *document(text: string, envelope: number): Sliced<string> {
    if (this.endsSlice(text)) yield
    return this.canonical(text, envelope)
  }

  private endsSlice(text: string): boolean {
    this.sliceLength += text.length
    if (this.sliceLength < SLICE_LENGTH) return false
    this.sliceLength = 0
    return true
  }

  /** Undefined if the array has an element that is not a scalar. */
  private *scalars(text: string): Sliced<Scalar[] | undefined> {
    const elementsMax = Math.max(ELEMENTS_MAX, this.options.valueBytes / 2)
    const reader = new JsonReader(text)
    const scalars: Scalar[] = []
    let problem: RingKvError | undefined
    for (let more = reader.open(']'); more; more = reader.next(']')) {
      const part = yield* reader.raw()
      const read = scalarReader(part, part.startsWith('{') ? yield* this.tagOf(part) : UNTAGGED)
      if (read === undefined) return undefined
      if (++this.elements > elementsMax) {
        const message = `the request has more than ${elementsMax} list elements`
        throw new RingKvError('VALUE_TOO_LARGE', message)
      }
      try {
        if (problem === undefined) this.add(scalars, read())
      } catch (error) {
        if (!(error instanceof RingKvError)) throw error
        // The array may still turn out to be a document, in which this element is valid.
        problem = error
      }
    }
    if (problem !== undefined) throw problem
    return scalars
  }

  /** The only member of an object, if it is a tag. */
  private *tagOf(text: string): Sliced<Tagged> {
    const reader = new JsonReader(text)
    let tagged = UNTAGGED
    for (let more = reader.open('}'); more; more = reader.next('}')) {
      const tag = reader.name()
      if (!TAGS.has(tag) || tagged !== UNTAGGED) return UNTAGGED
      tagged = [tag, yield* reader.raw()]
    }
    return tagged
  }

  /**
   * The gateway checks the exact limits, but parses all documents of a request in one step. These
   * looser ones bound that step.
   */
  private canonical(text: string, envelope: number): string {
    const { valueBytes, transactionBytes } = this.options
    const spare = envelope === 0 ? 0 : SLICE_LENGTH
    const { value } = parseJson(text, { bytes: valueBytes + spare, envelope })
    this.documentBytes += value.length
    if (this.documentBytes <= transactionBytes + valueBytes + spare) return fromUtf8(value)
    const message = `the documents exceed the limit of ${transactionBytes} bytes in one transaction; split it`
    throw new RingKvError('TXN_TOO_LARGE', message)
  }
}

/** Undefined if the text is not a form of a scalar. The function throws if it is an invalid one. */
function scalarReader(text: string, [tag, enclosed]: Tagged): (() => Scalar) | undefined {
  if (text.startsWith('"')) return () => ({ string: encodable(parseLeaf(text) as string) })
  if (INTEGER.test(text)) return () => ({ int: intOf(text) })
  if (tag === 'json' || !enclosed.startsWith('"')) return undefined
  if (tag === 'int') return () => ({ int: intOf(parseLeaf(enclosed) as string) })
  return () => ({ bytes: bytesOfBase64(parseLeaf(enclosed) as string) })
}

/** @throws RingKvError INVALID_ARGUMENT unless the text is an integer in the signed 64-bit range */
export function intOf(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text)) throw invalid(`${describeTyped(text)} is not an integer`)
  // Converting millions of digits would take minutes.
  const int = /[1-9]\d{19}/.test(text) ? undefined : BigInt(text)
  if (int !== undefined && fitsInt64(int)) return int
  throw invalid(`${describeValue(text)} does not fit a signed 64-bit integer`)
}

/**
 * Undefined unless the text is base64, in either alphabet and with or without padding. `Buffer`
 * skips what it cannot decode.
 */
export function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64')
  if (text === bytes.toString('base64url')) return bytes
  const padded = bytes.toString('base64')
  const given = text.replaceAll('-', '+').replaceAll('_', '/')
  return given === padded || given === padded.replaceAll('=', '') ? bytes : undefined
}

/** @param name of the text, for the error. @throws RingKvError INVALID_ARGUMENT */
export function bytesOfBase64(text: string, name?: string): Buffer {
  const bytes = decodeBase64(text)
  if (bytes !== undefined) return bytes
  throw invalid(`${name === undefined ? '' : `${name}: `}${describeTyped(text)} is not base64`)
}
