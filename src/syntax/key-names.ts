/**
 * The command-line form of keys, used for both input and output so that any printed key can be
 * passed back: text, with `\xHH` for non-text bytes (`keyText` in base/ids.ts).
 */
import { keyBytes, keyOfName, keyText } from '../base/ids.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'

export const KEY_NAMES_HELP = `
Keys are text. Control characters and bytes that are not valid text are written as \\xHH (two
hexadecimal digits), in both arguments and output: kvctl get 'user:\\xff\\x00'.
A literal \\x41 in a key is therefore written \\x5cx41. In JSON, a key is its exact text, or
{"bytes":"<base64>"} if it is not valid UTF-8.`

/** Parses a key argument. */
export function keyOfArgument(name: string): KeyInput {
  return name.includes('\\x') ? bytesOfName(name) : name
}

/** Like `keyOfArgument`, but always returns bytes. */
export function bytesOfName(name: string): Uint8Array {
  return keyBytes(keyOfName(name))
}

/** Formats a key as a command-line argument. */
export function nameOfKey(key: KeyInput): string {
  return keyText(toKeyBound(key, 'the key'))
}
