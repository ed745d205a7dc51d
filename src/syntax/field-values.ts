/** The values of indexed fields, as a person types them for a query. */
import { documentOf, rootOf, type JsonData } from '../client/wire/documents.ts'
import { parseJson } from '../versions/json/canonicalize.ts'
import { fromUtf8 } from '../versions/json/text.ts'

const NUMBER_OR_LITERAL = /^(-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?|true|false|null)$/

/** JSON, or else a string. Text that starts like a JSON string, array or object must be one. */
export function fieldValueOf(text: string): JsonData {
  const isJson = NUMBER_OR_LITERAL.test(text) || /^["[{]/.test(text)
  return isJson ? rootOf(documentOf(fromUtf8(parseJson(text).value))) : text
}
