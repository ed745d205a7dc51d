/** Escapes and terminates a key, so that it keeps its order when other bytes follow it. */
export const KEY_END = '\x00\x01'

/** Without the terminator, the result sorts before all escaped keys that start with `key`. */
export function escapeBytes(key: string): string {
  return key.includes('\x00') ? key.replaceAll('\x00', '\x00\xff') : key
}

export function escapeKey(key: string): string {
  return escapeBytes(key) + KEY_END
}
