/**
 * Text that can be written as UTF-8. A JavaScript string may hold half of a surrogate pair, which
 * has no UTF-8: encoders put U+FFFD in its place, and two different keys would become one. Such
 * text is refused where the program gives it.
 */
import { RingKvError, type ErrorCode } from '../../base/errors.ts'
import { textPrefix } from '../../base/text.ts'

const LONE_SURROGATE = /[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/

/** Characters of the text that an error shows. */
const SHOWN_MAX = 60

/**
 * Throws unless `text` is well-formed. `what` names the text in the error: `the key`, `the value of
 * "a"`.
 */
export function checkText(
  text: string,
  what: string | (() => string),
  code: ErrorCode = 'INVALID_ARGUMENT',
): void {
  if ((text as unknown as { isWellFormed(): boolean }).isWellFormed()) return
  const position = text.search(LONE_SURROGATE)
  const unit = text.charCodeAt(position).toString(16).toUpperCase()
  const name = typeof what === 'string' ? what : what()
  throw new RingKvError(
    code,
    `${name} is not well-formed text: half of a surrogate pair (U+${unit}) stands alone at position ${position} of ${shown(text)}; give bytes (a Uint8Array) for what is no text`,
  )
}

/** The text with its lone surrogates escaped, so that the message itself is well-formed. */
function shown(text: string): string {
  const cut = textPrefix(text, SHOWN_MAX)
  return `${JSON.stringify(cut)}${cut.length < text.length ? '…' : ''}`
}
