/** Which fields of a row form its key: one column, several, or none if the rows are numbered. */
import { usageError } from '../base/exit.ts'
import { quoted } from '../base/printable.ts'
import type { KeyInput } from '../client/index.ts'
import { orderedKey } from '../client/wire/ordered-key.ts'
import { ID_FIELDS, type TargetCollection } from './target-collection.ts'

export interface KeyOptions {
  /** Several names are the parts of the key, in order. */
  readonly keyColumn?: string | readonly string[] | undefined
  /** Whether the key is the number of the row. Invalid rows count, but no other lines. */
  readonly numberRows?: boolean | undefined
  /** With `numberRows`: a name that sets the keys of this input apart from those of others. */
  readonly append?: string | undefined
  /** With `wholeRow`: the key is the id of a document of this collection. */
  readonly target?: TargetCollection | undefined
}

/** The sets of columns that may form the key, in order of preference. */
export function keyChoicesOf(options: KeyOptions): readonly (readonly string[])[] {
  const isDefault = (options.keyColumn ?? options.numberRows) === undefined
  return isDefault && options.target ? ID_FIELDS.map((name) => [name]) : [keyColumnsOf(options)]
}

export function keyColumnsOf({ keyColumn = 'key', numberRows }: KeyOptions): readonly string[] {
  if (numberRows === true) return []
  return typeof keyColumn === 'string' ? [keyColumn] : keyColumn
}

export function describeKeyColumns(options: KeyOptions): string {
  return keyChoicesOf(options)
    .map((names) => names.map(quoted).join(' and '))
    .join(' or ')
}

/** What precedes the number of a row in its key. */
export function numberPrefix({ append }: KeyOptions): string {
  return append === undefined ? '' : `${append}-`
}

/** @param number that of the row, which is the key if there are no parts */
export function keyOfParts(
  parts: readonly KeyInput[],
  number: number,
  options: KeyOptions,
): KeyInput {
  if (parts.length <= 1) return parts[0] ?? `${numberPrefix(options)}${number}`
  if (!parts.every((part) => typeof part === 'string'))
    throw usageError('bytes cannot be part of a key of several columns')
  if (parts.every((part) => part.trim() === '')) throw usageError('the key is empty')
  return orderedKey(...parts)
}
