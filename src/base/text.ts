/**
 * Shortening text without damaging it. A JavaScript string counts UTF-16 code units, so `slice` can
 * split a surrogate pair. The result is not valid Unicode, and `encodeURI` throws on it.
 */

/** The longest prefix of at most `unitsMax` code units that does not split a surrogate pair. */
export function textPrefix(text: string, unitsMax: number): string {
  const splitsPair = (text.codePointAt(unitsMax - 1) ?? 0) > 0xffff
  return text.slice(0, splitsPair ? unitsMax - 1 : unitsMax)
}

/** As `textPrefix`, followed by an ellipsis if something was removed. */
export function truncated(text: string, unitsMax: number): string {
  return text.length > unitsMax ? `${textPrefix(text, unitsMax)}…` : text
}
