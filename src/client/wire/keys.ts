/** Validates and normalizes the keys, key ranges and keyspace names that programs pass. */
import { types } from 'node:util'
import { invalid, RingKvError } from '../../base/errors.ts'
import { endOfPrefix, keyOfBytes, keyOfText, keyText, type Key } from '../../base/ids.ts'
import { KEY_BYTES_MAX } from '../../base/size-limits.ts'
import { checkText } from './texts.ts'

/**
 * A key: bytes, or a string that stands for its UTF-8 bytes. It must not be empty, and its length
 * is limited by the cluster setting `keyBytes`; otherwise calls throw `KEY_INVALID`.
 */
export type KeyInput = string | Uint8Array

/** Name of the keyspace that is used when none is specified. */
export const DEFAULT_KEYSPACE_NAME = 'default'

/**
 * The canonical name of a keyspace inside the client and on the wire, where empty means `default`,
 * so that one keyspace is never mistaken for two. Throws `INVALID_ARGUMENT` for a name that is not
 * well-formed text.
 */
export function keyspaceName(name: string): string {
  if (name === '' || name === DEFAULT_KEYSPACE_NAME) return ''
  checkText(name, "the keyspace's name")
  return name
}

/** The display name of a keyspace. */
export function shownKeyspace(name: string): string {
  return name === '' ? DEFAULT_KEYSPACE_NAME : name
}

/** Throws `KEY_INVALID` unless some cluster could store the key. `what` names it in the error. */
export function toKey(input: KeyInput, what = 'the key'): Key {
  const key = toKeyBound(input, what)
  if (key.length < 1 || key.length > KEY_BYTES_MAX) {
    throw new RingKvError(
      'KEY_INVALID',
      key.length === 0
        ? `${what} must not be empty`
        : `${what} "${keyText(key.slice(0, 40) as Key)}…" has ${key.length} bytes; the limit is the cluster setting keyBytes, at most ${KEY_BYTES_MAX}`,
    )
  }
  return key
}

/** Converts a scan's bound or prefix, which unlike a key may be empty. */
export function toKeyBound(input: KeyInput, what: string): Key {
  if (typeof input === 'string') {
    checkText(input, what, 'KEY_INVALID')
    return keyOfText(input)
  }
  if (types.isUint8Array(input)) return keyOfBytes(input)
  throw new RingKvError('KEY_INVALID', `${what} must be a string or a Uint8Array`)
}

/** A range of keys, selected by a prefix or by bounds. Without either, all keys. */
export interface KeyRange {
  /** Only keys with this prefix. Cannot be combined with `start` or `end`. */
  readonly prefix?: KeyInput | undefined
  /** Inclusive lower bound of the keys. Default: none. */
  readonly start?: KeyInput | undefined
  /** Exclusive upper bound of the keys. Default: none. */
  readonly end?: KeyInput | undefined
}

/**
 * The bounds of a range; an empty end means unbounded. Throws `INVALID_ARGUMENT` if both a prefix
 * and bounds are set.
 */
export function boundsOf({ prefix, start, end }: KeyRange): { start: Key; end: Key } {
  if (prefix === undefined) {
    return { start: toKeyBound(start ?? '', 'start'), end: toKeyBound(end ?? '', 'end') }
  }
  if (start !== undefined || end !== undefined) {
    throw invalid('specify either a prefix or start and end, not both')
  }
  const first = toKeyBound(prefix, 'the prefix')
  return { start: first, end: endOfPrefix(first) }
}
