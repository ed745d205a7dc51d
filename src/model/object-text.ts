/** The text of a JSON object that is put into a collection was probably meant as a document. */

/** Judges by the ends, since the text can be large. */
export function looksLikeObject(text: string): boolean {
  return /^\s*\{\s*["}]/.test(text) && text.trimEnd().endsWith('}')
}

export function objectTextWarning(collection: string, remedy: string): string {
  return (
    `the value is stored as a string, so the indexes and merge rules of collection "${collection}" ` +
    `ignore it: to store a document, ${remedy}`
  )
}
