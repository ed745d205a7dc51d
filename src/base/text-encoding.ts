/** Text is UTF-8. Invalid bytes are refused, since replacing them would store other text. */
import { invalid } from './errors.ts'

export const UTF8_ADVICE =
  'save it as UTF-8, or convert it with iconv, as in "iconv -f windows-1252 -t utf-8" or "iconv -f utf-16 -t utf-8"'

/**
 * Drops a byte order mark, unless `ignoreBOM` is set. Throws `INVALID_ARGUMENT`.
 * @param what names the input in the error
 */
export function decodeText(
  bytes: Uint8Array,
  what: string,
  { advice = UTF8_ADVICE, ignoreBOM = false } = {},
): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM }).decode(bytes)
  } catch {
    throw invalid(`${what} is not UTF-8 text; ${advice}`)
  }
}
