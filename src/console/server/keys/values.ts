/** Converts values and vector clocks to text of limited length. */
import { printable, printableJson, printableLines, quoted } from '../../../base/printable.ts'
import { textPrefix } from '../../../base/text.ts'
import { isDocument, stringifyExactly } from '../../../client/wire/documents.ts'
import { isList, typedValue, type AnyValue, type Scalar } from '../../../client/wire/values.ts'
import { describeActor } from '../../../versions/describe.ts'
import type { ClockEntry, ShownValue } from '../../api/data.ts'

const INT_BYTES = 8
/** Characters shown of a value in a table. */
const PREVIEW_LENGTH = 200

/** The whole value, with one line per element, field or 16 bytes. Not yet escaped. */
export function textOf(value: AnyValue): string {
  if (isDocument(value)) return printableJson(stringifyExactly(value, 2))
  if (isList(value)) return value.map(elementText).join('\n')
  if (!(value instanceof Uint8Array)) return String(value)
  return hexOf(value).replace(/(.{32})(?=.)/g, '$1\n')
}

function elementText(element: Scalar): string {
  if (element instanceof Uint8Array) return `0x${hexOf(element)}`
  return typeof element === 'string' ? quoted(element) : String(element)
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}

export function typeOf(value: AnyValue | undefined): ShownValue['type'] {
  return value === undefined ? 'deleted' : typedValue(value).type
}

function bytesOf(value: AnyValue): number {
  if (isDocument(value)) return Buffer.byteLength(stringifyExactly(value))
  if (isList(value)) return value.reduce<number>((sum, element) => sum + bytesOf(element), 0)
  return typeof value === 'bigint' ? INT_BYTES : Buffer.byteLength(value)
}

/** The first `lengthMax` characters of the value. */
export function shownValue(value: AnyValue | undefined, lengthMax: number): ShownValue {
  if (value === undefined) return { type: 'deleted', text: '', bytes: 0, isCut: false }
  const isWhole = typeof value === 'bigint' || isDocument(value)
  const text = textOf(isWhole ? value : value.slice(0, lengthMax + 1))
  return { type: typeOf(value), bytes: bytesOf(value), ...cutText(text, lengthMax) }
}

/** The beginning of the value, for a table. A document is not indented. */
export function previewOf(value: AnyValue | undefined): ShownValue {
  if (!isDocument(value)) return shownValue(value, PREVIEW_LENGTH)
  const text = stringifyExactly(value)
  const bytes = Buffer.byteLength(text)
  return { type: 'json', bytes, ...cutText(printableJson(text), PREVIEW_LENGTH) }
}

function cutText(text: string, lengthMax: number): Pick<ShownValue, 'text' | 'isCut'> {
  return { text: printableLines(textPrefix(text, lengthMax)), isCut: text.length > lengthMax }
}

/** Newest first. */
export function clockEntries(counters: Iterable<readonly [string, number]>): ClockEntry[] {
  return [...counters]
    .map(([actor, counter]) => ({ actor: printable(describeActor(actor)), counter }))
    .sort((a, b) => b.counter - a.counter)
}
