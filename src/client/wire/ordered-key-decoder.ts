/** Reads the parts of an ordered key; see docs/reference/ordered-keys.md. */
import { describeTyped } from '../../base/describe-value.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { END, orderedKey, type KeyPart } from './ordered-key.ts'

/** The type of one part, for `decodeOrderedKey`. */
export type KeyPartType =
  | 'string'
  | 'number'
  | 'bigint'
  | 'date'
  | { readonly tag: 'string' | 'number' | 'bigint' }

/** What `decodeOrderedKey` returns for a part of this type. */
export type KeyPartOf<Type> = Type extends { readonly tag: infer Tag }
  ? { tag: KeyPartOf<Tag> }
  : { string: string; number: number; bigint: bigint; date: Date }[Type &
      Exclude<KeyPartType, object>]

type Reader = (text: string) => KeyPart

/** These accept more than is valid. A part counts only if it encodes to the same text. */
const SCALARS = new Map<unknown, (text: string) => string | number | bigint>([
  ['string', (text) => text.replace(/[$|][0-9a-f]{2}/g, unescaped)],
  ['number', (text) => Number(integerOf(text))],
  ['bigint', integerOf],
])

/**
 * Returns the parts from which `orderedKey` has built `key`. A key does not record their types, so
 * pass one for each part.
 *
 * ```ts
 * decodeOrderedKey('{ada}#b42#', [{ tag: 'string' }, 'number']) // [{ tag: 'ada' }, 42]
 * ```
 * @throws `KEY_INVALID` if `orderedKey` does not produce this key from parts of these types.
 */
export function decodeOrderedKey<const Types extends readonly KeyPartType[]>(
  key: string,
  types: Types,
): { -readonly [At in keyof Types]: KeyPartOf<Types[At]> } {
  if (!Array.isArray(types) || types.length === 0) {
    throw invalid("pass the type of each part of the key, such as ['string', 'number']")
  }
  const readers = Array.from(types, readerOf)
  const texts = typeof key === 'string' ? key.split(END) : []
  if (texts.pop() !== '' || texts.length !== readers.length) {
    const message = `${describeTyped(key)} is not a key of ${readers.length} parts that each end with "${END}"`
    throw new RingKvError('KEY_INVALID', message)
  }
  const parts = texts.map((text, at) => {
    const part = partOf(text, readers[at]!)
    if (part !== undefined) return part
    const message = `part ${at + 1} of ${describeTyped(key)} is not of the type ${JSON.stringify(types[at])}`
    throw new RingKvError('KEY_INVALID', message)
  })
  return parts as { -readonly [At in keyof Types]: KeyPartOf<Types[At]> }
}

function readerOf(type: unknown): Reader {
  // oxlint-disable-next-line no-restricted-globals -- it does not read the clock
  if (type === 'date') return (text) => new Date(text)
  const tag = SCALARS.get((type as { tag?: unknown } | null | undefined)?.tag)
  const reader = tag
    ? (text: string): KeyPart => ({ tag: tag(text.slice(1, -1)) })
    : SCALARS.get(type)
  if (reader !== undefined) return reader
  throw invalid(
    `the type of a part is "string", "number", "bigint", "date" or { tag } with one of the first three, not ${describeTyped(type)}`,
  )
}

function partOf(text: string, read: Reader): KeyPart | undefined {
  const part = read(text)
  try {
    return orderedKey(part) === text + END ? part : undefined
  } catch {
    return undefined
  }
}

function unescaped(escape: string): string {
  return String.fromCharCode(Number.parseInt(escape.slice(1), 16))
}

function integerOf(text: string): bigint {
  const digits = /^.(\d{1,26})$/.exec(text)?.[1] ?? '0'
  return text >= 'a' ? BigInt(digits) : BigInt(digits) + 1n - 10n ** BigInt(digits.length)
}
