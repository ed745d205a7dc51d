/** Decodes the path and query of a request. Keys are bytes, so `URL` cannot do this. */
import { isUtf8 } from 'node:buffer'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { KEY_PARAMETERS } from './request-schemas.ts'

const BAD_ESCAPE = /%(?![\da-f]{2})/i
const ESCAPE = /%([\da-f]{2})/gi

/** Decodes once, to a string with one byte in each character. @throws RingKvError */
export function percentDecoded(text: string): string {
  if (!text.includes('%')) return text
  if (BAD_ESCAPE.test(text)) {
    throw invalid(
      'a "%" in the URL must be followed by two hexadecimal digits; write "%" itself as %25',
    )
  }
  return text.replace(ESCAPE, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}

/** The bytes of a decoded path or of a parameter in `KEY_PARAMETERS`. */
export function bytesOfParameter(decoded: string | undefined): Buffer | null {
  return decoded === undefined ? null : Buffer.from(decoded, 'latin1')
}

/** @throws RingKvError INVALID_ARGUMENT */
export function utf8Of(bytes: Buffer, what: string): string {
  if (isUtf8(bytes)) return bytes.toString()
  throw invalid(`${what} is not UTF-8 text`)
}

/** Editors on Windows start JSON files with a byte order mark, which RFC 8259 lets us ignore. */
export function withoutMark(json: string): string {
  return json.startsWith('\ufeff') ? json.slice(1) : json
}

export function jsonOfBody(body: Buffer): string {
  return withoutMark(utf8Of(body, 'the body'))
}

/** The query parameters of a request target. A `+` is a space. @throws RingKvError */
export function queryOf(url: string): Record<string, string> {
  if (url.includes('#')) throw invalid('write a "#" in the URL as %23')
  const query: Record<string, string> = {}
  const start = url.indexOf('?')
  if (start < 0) return query
  for (const pair of url
    .slice(start + 1)
    .replaceAll('+', ' ')
    .split('&')) {
    if (pair === '') continue
    const cut = pair.indexOf('=')
    const name = percentDecoded(cut < 0 ? pair : pair.slice(0, cut))
    const value = cut < 0 ? '' : percentDecoded(pair.slice(cut + 1))
    if (name === '__proto__') throw invalid('the query: "__proto__" is not known')
    if (Object.hasOwn(query, name)) throw invalid(`the query has ${describeTyped(name)} twice`)
    query[name] = KEY_PARAMETERS.has(name)
      ? value
      : utf8Of(bytesOfParameter(value)!, `${describeTyped(name)} in the query`)
  }
  return query
}
