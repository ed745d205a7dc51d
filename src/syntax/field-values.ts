/** The values of indexed fields, as a person types them for a query and sees them in its rows. */
import type { FilterReader } from '../model/filter-reader.ts'
import { truncated } from '../base/text.ts'
import type { QueryFilter } from '../client/index.ts'
import {
  documentOf,
  isDocument,
  rootOf,
  stringifyExactly,
  type JsonData,
} from '../client/wire/documents.ts'
import { parseJson } from '../versions/json/canonicalize.ts'
import { fromUtf8, pathOf } from '../versions/json/text.ts'

const NUMBER_OR_LITERAL = /^(-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?|true|false|null)$/
const BOUNDS = ['gt', 'gte', 'lt', 'lte'] as const
/** In characters. A UUID fits, and so does a time with nanoseconds and an offset. */
const CELL_WIDTH = 40

export type FilterTexts = { readonly equals?: readonly string[] } & {
  readonly [Name in (typeof BOUNDS)[number] | 'startsWith']?: string | undefined
}

export function filterOf(texts: FilterTexts, reader: FilterReader): QueryFilter {
  const { equals = [], startsWith } = texts
  const bounds = BOUNDS.flatMap((name) => {
    const text = texts[name]
    return text === undefined
      ? []
      : [[name, fieldValueOf(reader.bound(equals.length, text) ?? text)] as const]
  })
  return {
    equals: equals.map((text, at) => fieldValueOf(reader.value(at, text) ?? text)),
    ...Object.fromEntries(bounds),
    startsWith,
  }
}

/** A field for a table; empty if it is missing. A string that looks like JSON gets quotes. */
export function fieldCell(document: unknown, pointer: string): string {
  const values = isDocument(document) ? valuesAt(rootOf(document), pathOf(pointer)!) : []
  const texts = values
    .slice(0, CELL_WIDTH)
    .map((value) =>
      typeof value === 'string' && value !== '' && !isLikeJson(value)
        ? value
        : stringifyExactly(value),
    )
  return truncated(texts.join(', '), CELL_WIDTH)
}

/** The values at a path of a decoded document. For `*`, a scalar is its own only element. */
export function valuesAt(value: unknown, [step, ...rest]: readonly string[]): unknown[] {
  if (step === undefined) return [value]
  if (typeof value !== 'object' || value === null) return step === '*' ? valuesAt(value, rest) : []
  if (step === '*') return Object.values(value).flatMap((child) => valuesAt(child, rest))
  // The length of an array is a property, but no element.
  const child = Object.getOwnPropertyDescriptor(value, step)
  return child?.enumerable === true ? valuesAt(child.value, rest) : []
}

/** JSON, or else a string. Text that starts like a JSON string, array or object must be one. */
export function fieldValueOf(text: string): JsonData {
  return isLikeJson(text) ? rootOf(documentOf(fromUtf8(parseJson(text).value))) : text
}

function isLikeJson(text: string): boolean {
  return NUMBER_OR_LITERAL.test(text) || /^["[{]/.test(text)
}
