/** Text files as editors save them: UTF-8 or UTF-16, with or without a byte order mark. */

export interface TextEncoding {
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be'
  /** Length of the byte order mark. */
  readonly markBytes: number
}

/** What a decoder leaves in place of bytes that are invalid in its encoding. */
export const REPLACEMENT = '\ufffd'

/**
 * Detects the encoding. Without a byte order mark, UTF-16 is recognized by the zero byte of a
 * leading ASCII character.
 */
export function encodingOf([first, second, third]: Uint8Array): TextEncoding {
  if (first === 0xef && second === 0xbb && third === 0xbf) return { name: 'utf-8', markBytes: 3 }
  if (first === 0xff && second === 0xfe) return { name: 'utf-16le', markBytes: 2 }
  if (first === 0xfe && second === 0xff) return { name: 'utf-16be', markBytes: 2 }
  if (first === 0) return { name: 'utf-16be', markBytes: 0 }
  return { name: second === 0 ? 'utf-16le' : 'utf-8', markBytes: 0 }
}

/**
 * Decodes the text and drops its byte order mark. The caller must check the parts that it uses for
 * `REPLACEMENT`.
 */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes).name).decode(bytes)
}
