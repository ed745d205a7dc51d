/**
 * Shortens canonical text to a prefix that is closed again, so that it is still a valid document.
 * The conflict log stores the result, so changing it requires a new evaluation version.
 */
import { BACKSLASH, COLON, COMMA, endOfScalar, QUOTE } from './text.ts'

const CLOSERS: Readonly<Record<string, string>> = { '{': '}', '[': ']' }

/** At most `maxBytes` bytes, except that a number is never cut and brackets or quotes remain. */
export function truncateJson(text: string, maxBytes: number): string {
  // A slice of a string would keep the whole document in memory.
  return structuredClone(prefixOf(text, maxBytes))
}

function prefixOf(text: string, maxBytes: number): string {
  if (text.length <= maxBytes) return text
  /** The brackets that close everything that is open at `at`. */
  let closers = ''
  let best: string | undefined
  for (let at = 0; at < text.length;) {
    const code = text.charCodeAt(at)
    const closer = CLOSERS[text.charAt(at)]
    let end = at + 1
    if (closer !== undefined) closers = closer + closers
    else if (closers.startsWith(text.charAt(at))) closers = closers.slice(1)
    else if (code !== COMMA && code !== COLON) end = endOfScalar(text, at)
    const isValueEnd = code !== COMMA && code !== COLON && text.charCodeAt(end) !== COLON
    if (end + closers.length > maxBytes) {
      const room = maxBytes - closers.length - 1
      if (code === QUOTE && isValueEnd && (room > at || best === undefined)) {
        return `${text.slice(0, cutInString(text, at, room))}"${closers}`
      }
      return best ?? text.slice(0, end) + closers
    }
    if (isValueEnd) best = text.slice(0, end) + closers
    at = end
  }
  return text
}

/** The last offset up to `limit` that splits no escape or character of the string at `start`. */
function cutInString(text: string, start: number, limit: number): number {
  for (let cut = start + 1; ;) {
    let next = cut + 1
    if (text.charCodeAt(cut) === BACKSLASH) next += text[next] === 'u' ? 5 : 1
    // The continuation bytes of a character look like 10xxxxxx.
    while ((text.charCodeAt(next) & 0xc0) === 0x80) next++
    if (next > limit) return cut
    cut = next
  }
}
