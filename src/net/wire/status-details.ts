/**
 * Sanitizes the text of a gRPC status, which is sent percent-encoded in the `grpc-message` trailer.
 */

/**
 * Bytes after percent-encoding, where one character takes up to 12. gRPC libraries accept 8 KiB of
 * trailers in all, and the encoded error beside this text takes up to 5.4 KiB.
 */
const ENCODED_BYTES_MAX = 2048
const ELLIPSIS_BYTES = encodeURI('…').length

/** Converts any text to one that gRPC can send: valid Unicode of bounded size. */
export function statusDetails(text: string): string {
  // A surrogate pair that this slice splits is beyond the size limit, so it is removed below.
  const valid = text.slice(0, ENCODED_BYTES_MAX + 1).toWellFormed()
  if (encodeURI(valid).length <= ENCODED_BYTES_MAX) return valid
  let kept = ''
  let bytes = ELLIPSIS_BYTES
  for (const character of valid) {
    bytes += encodeURI(character).length
    if (bytes > ENCODED_BYTES_MAX) break
    kept += character
  }
  return `${kept}…`
}
