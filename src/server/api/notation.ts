/**
 * Keys and values in JSON, in the notation of `kvctl`. A string, an integer, `{"int": digits}` and
 * `{"bytes": base64}` are scalars, and an array of those is a list. `{"json": …}` is the document
 * that it encloses, and any other JSON is a document too.
 */
import { isUtf8 } from 'node:buffer'
import { describeTyped } from '../../base/describe-value.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Sliced } from '../../base/sliced.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import { invalid } from '../../net/wire/request-context.ts'
import { parseJson } from '../../versions/json/canonicalize.ts'
import { fitsInt64, fromUtf8 } from '../../versions/json/text.ts'
import { JsonReader, parseLeaf, SLICE_LENGTH } from './json-reader.ts'
import { RawJson } from './json-writer.ts'

type Value = wire.Value.$Properties
type Scalar = wire.Scalar.$Properties
type Bytes = Uint8Array | null | undefined
export type JsonKey = string | { readonly bytes: string }

interface SizeLimits {
  readonly valueBytes: number
  readonly transactionBytes: number
}

const TAGS: ReadonlySet<string> = new Set(['int', 'bytes', 'json'])
const INTEGER = /^-?(?:0|[1-9]\d*)$/
/** An element takes at least two bytes in storage, and many more in memory. */
const ELEMENTS_MAX = 1 << 19
/** Levels of a JSON Patch around its values. */
const PATCH_ENVELOPE = 2

/** Converts the values of one request, and bounds the work and memory that they take together. */
export class NotationReader {
  private readonly limits: SizeLimits
  private elements = 0
  private documentBytes = 0
  private sliceLength = 0

  constructor(limits: SizeLimits) {
    this.limits = limits
  }

  /** @throws RingKvError INVALID_ARGUMENT, VALUE_TOO_LARGE, TXN_TOO_LARGE */
  *value({ text }: RawJson): Sliced<Value> {
    yield* this.advance(text)
    if (text.startsWith('[')) {
      const elements = yield* this.scalars(text)
      return elements === undefined ? { json: this.document(text) } : { list: { elements } }
    }
    const tagged = yield* tagOf(text)
    const json = tagged?.tag === 'json' ? tagged.text : text
    return scalarReader(text, tagged)?.() ?? { json: this.document(json) }
  }

  *list(raw: RawJson): Sliced<Scalar[]> {
    const { list } = yield* this.value(raw)
    if (list) return list.elements!
    throw invalid('elements must be an array of strings, integers and {"bytes": …}')
  }

  *integer(raw: RawJson): Sliced<bigint> {
    const { int } = yield* this.value(raw)
    if (typeof int === 'bigint') return int
    throw invalid(`${describeTyped(raw.text)} is not an integer`)
  }

  *patch({ text }: RawJson): Sliced<string> {
    yield* this.advance(text)
    return this.document(text, PATCH_ENVELOPE)
  }

  private *advance(text: string): Sliced<void> {
    this.sliceLength += text.length
    if (this.sliceLength < SLICE_LENGTH) return
    this.sliceLength = 0
    yield
  }

  /** Undefined if the array has an element that is not a scalar. */
  private *scalars(text: string): Sliced<Scalar[] | undefined> {
    const elementsMax = Math.max(ELEMENTS_MAX, this.limits.valueBytes / 2)
    const reader = new JsonReader(text)
    const scalars: Scalar[] = []
    let problem: RingKvError | undefined
    for (let more = reader.open(']'); more; more = reader.next(']')) {
      const part = yield* reader.raw()
      const read = scalarReader(part, part.startsWith('{') ? yield* tagOf(part) : undefined)
      if (read === undefined) return undefined
      if (++this.elements > elementsMax) {
        throw new RingKvError(
          'VALUE_TOO_LARGE',
          `the request has more than ${elementsMax} list elements`,
        )
      }
      try {
        if (problem === undefined) scalars.push(read())
      } catch (error) {
        if (!(error instanceof RingKvError)) throw error
        // The array may still turn out to be a document, in which this element is valid.
        problem = error
      }
    }
    if (problem !== undefined) throw problem
    return scalars
  }

  /**
   * The gateway checks the exact limits, but parses all documents of a request in one step. These
   * looser ones bound that step.
   */
  private document(text: string, envelope = 0): string {
    const { valueBytes, transactionBytes } = this.limits
    const spare = envelope === 0 ? 0 : SLICE_LENGTH
    const { value } = parseJson(text, { bytes: valueBytes + spare, envelope })
    this.documentBytes += value.length
    if (this.documentBytes <= transactionBytes + valueBytes + spare) return fromUtf8(value)
    const message = `the documents exceed the limit of ${transactionBytes} bytes in one transaction; split it`
    throw new RingKvError('TXN_TOO_LARGE', message)
  }
}

interface Tagged {
  readonly tag: string
  readonly text: string
}

/** Undefined unless the text is an object whose only member is a tag. */
function* tagOf(text: string): Sliced<Tagged | undefined> {
  const reader = new JsonReader(text)
  if (reader.peek() !== '{' || !reader.open('}')) return undefined
  const tag = reader.name()
  if (!TAGS.has(tag)) return undefined
  const enclosed = yield* reader.raw()
  return reader.next('}') ? undefined : { tag, text: enclosed }
}

/** Undefined if the text is not a form of a scalar. The function throws if it is an invalid one. */
function scalarReader(text: string, tagged: Tagged | undefined): (() => Scalar) | undefined {
  if (text.startsWith('"')) return () => ({ string: parseLeaf(text) as string })
  if (INTEGER.test(text)) return () => ({ int: intOf(text) })
  if (tagged === undefined || tagged.tag === 'json' || !tagged.text.startsWith('"'))
    return undefined
  return () => {
    const content = parseLeaf(tagged.text) as string
    return tagged.tag === 'int'
      ? { int: intOf(content) }
      : { bytes: bytesOfBase64(content, 'bytes') }
  }
}

function intOf(digits: string): bigint {
  // The length is bounded first, because converting millions of digits would take minutes.
  const int = /^[+-]?\d{1,19}$/.test(digits) ? BigInt(digits) : undefined
  if (int !== undefined && fitsInt64(int)) return int
  throw invalid(`${describeTyped(digits)} is not a signed 64-bit integer`)
}

/**
 * Undefined unless the text is base64, in either alphabet. `Buffer` skips what it cannot decode.
 */
export function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64')
  const standard = bytes.toString('base64')
  const urlSafe = bytes.toString('base64url')
  const forms = [
    urlSafe,
    standard,
    standard.slice(0, urlSafe.length),
    urlSafe.padEnd(standard.length, '='),
  ]
  return forms.includes(text) ? bytes : undefined
}

/** @throws RingKvError INVALID_ARGUMENT */
export function bytesOfBase64(text: string, name: string): Buffer {
  const bytes = decodeBase64(text)
  if (bytes === undefined) throw invalid(`${name}: ${describeTyped(text)} is not base64`)
  return bytes
}

export function keyOfJson(key: JsonKey): Buffer {
  return typeof key === 'string' ? Buffer.from(key) : bytesOfBase64(key.bytes, 'key')
}

// ---- output -------------------------------------------------------------------------------------

function viewOf(bytes: Bytes): Buffer {
  return bytes ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) : Buffer.alloc(0)
}

export function jsonOfKey(key: Bytes): JsonKey {
  const bytes = viewOf(key)
  return isUtf8(bytes) ? bytes.toString() : { bytes: bytes.toString('base64') }
}

/** A context, cursor or resume token as base64url; undefined if it is empty. */
export function opaqueText(bytes: Bytes): string | undefined {
  return bytes?.length ? viewOf(bytes).toString('base64url') : undefined
}

export function jsonOfValue(value: Value | null | undefined): RawJson | undefined {
  if (!value) return undefined
  if (typeof value.json === 'string') return new RawJson(`{"json":${value.json}}`)
  return value.list ? jsonOfList(value.list.elements) : new RawJson(scalarText(value))
}

export function jsonOfList(elements: readonly Scalar[] | null | undefined): RawJson {
  return new RawJson(`[${(elements ?? []).map(scalarText).join(',')}]`)
}

/** An integer that a double cannot hold is tagged, so that no JSON library rounds it. */
function scalarText({ int, string, bytes }: Omit<Scalar, 'kind'>): string {
  if (typeof string === 'string') return JSON.stringify(string)
  if (bytes) return `{"bytes":"${viewOf(bytes).toString('base64')}"}`
  return Number.isSafeInteger(Number(int)) ? String(int) : `{"int":"${String(int)}"}`
}
