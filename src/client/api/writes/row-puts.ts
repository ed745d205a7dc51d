/** Lets a program write back what it has read, as `{ ...row, value }`. */
import { types } from 'node:util'
import { invalid } from '../../../base/errors.ts'
import { keyOfBytes, keyString, keyText } from '../../../base/ids.ts'
import { quoted } from '../../../base/printable.ts'
import { isPlaceholder } from '../../wire/entries.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'

/** What the result of a `get`, a row of a scan or a collection, and a change add to a put. */
const READ_ONLY = { keyBytes: 1, timestamp: 1, author: 1, id: 1, type: 1, token: 1 }

interface Put extends Partial<
  Record<keyof typeof READ_ONLY | 'value' | 'expiry' | 'ttlMs', unknown>
> {
  readonly key: KeyInput
}

/**
 * The put for a row: its exact key, its context, and its expiry unless `ttlMs` replaces that. Other
 * objects are returned as they are, so that a `timestamp` meant as a condition is still refused.
 * @throws RingKvError INVALID_ARGUMENT if `key` and `keyBytes` are different keys, or the
 *   row lacks its value
 */
export function putOfRow<Given extends Put>(given: Given): Given {
  const { keyBytes, timestamp, author } = given
  if (keyBytes === undefined && (timestamp === undefined || author === undefined)) return given
  const put = Object.fromEntries(
    Object.entries(given).filter(([name]) => !Object.hasOwn(READ_ONLY, name)),
  )
  if (keyBytes !== undefined) put.key = exactKey(given.key, keyBytes)
  if (isPlaceholder(put.key as Uint8Array, given.value)) {
    throw invalid(
      'the row was read with keysOnly, so it would erase the value: read the values, or to store an empty string, omit keyBytes',
    )
  }
  if (given.ttlMs !== undefined && typeof given.expiry === 'number') put.expiry = undefined
  return put as unknown as Given
}

/** The `key` of a row is escaped text, which names another key if the bytes are not UTF-8. */
function exactKey(key: KeyInput, keyBytes: unknown): Uint8Array {
  if (!types.isUint8Array(keyBytes)) throw invalid('keyBytes must be the Uint8Array of a row')
  const exact = keyOfBytes(keyBytes)
  if (key === keyString(exact) || toKey(key) === exact) return keyBytes
  throw invalid(
    `the key ${quoted(keyText(toKey(key)))} is not that of keyBytes, ${quoted(keyText(exact))}: ` +
      'to write a row under another key, omit its keyBytes and its context',
  )
}
