/** The spelling of texts and integers in ordered keys; see docs/reference/ordered-keys.md. */

/** The characters up to `$`, which include the end of a part, and those around a tag's braces. */
const ESCAPED = /[^%-z~-\u{10ffff}]/gu
/** A letter gives the number of digits. */
export const DIGITS_MAX = 26

/** Only ASCII is escaped, so `text` may also be the bytes of a key. */
export function orderedText(text: string): string {
  return text.replace(ESCAPED, escape)
}

/**
 * `a` to `z` precede 1 to 26 digits. For a negative number, `Z` to `A` precede the nines'
 * complement of its digits. Returns undefined if there are more.
 */
export function orderedInteger(value: bigint): string | undefined {
  const digits = String(value < 0n ? -value : value)
  const { length } = digits
  if (length > DIGITS_MAX) return undefined
  if (value >= 0n) return String.fromCharCode(0x60 + length) + digits
  const complement = digits.replace(/\d/g, (digit) => String(9 - Number(digit)))
  return String.fromCharCode(0x5b - length) + complement
}

/** An escape starts with a character of the group that it stands for, so it sorts in its place. */
function escape(character: string): string {
  const hex = character.charCodeAt(0).toString(16).padStart(2, '0')
  return (character <= '$' ? '$' : '|') + hex
}
