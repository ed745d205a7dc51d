/** Contexts as text, in the form that the HTTP API uses. */
import { types } from 'node:util'
import { describeTyped } from '../../base/describe-value.ts'
import { invalid } from '../../base/errors.ts'
import { peekContext } from '../../versions/context.ts'
import { decodeBase64 } from '../../versions/json/notation.ts'

/**
 * Converts the `context` of a read or write to URL-safe text, for a form, a cookie or JSON. It is
 * the text of the HTTP API's `RingKV-Context` header.
 * @throws `INVALID_ARGUMENT` if the argument is not a context.
 */
export function contextToText(context: Uint8Array): string {
  if (types.isUint8Array(context) && peekContext(context) !== undefined) {
    return Buffer.from(context).toString('base64url')
  }
  throw invalid('contextToText takes the context of a read or of a committed write')
}

/**
 * The inverse of `contextToText`. The write that gets the result verifies its checksum, which
 * covers the key.
 * @throws `INVALID_ARGUMENT` if the text is empty, truncated or not a context.
 */
export function contextFromText(text: string): Uint8Array {
  const bytes = typeof text === 'string' ? decodeBase64(text) : undefined
  if (bytes !== undefined && peekContext(bytes) !== undefined) return new Uint8Array(bytes)
  throw invalid(
    `${describeTyped(text)} is not a context: pass the text unchanged, or read the key again`,
  )
}
