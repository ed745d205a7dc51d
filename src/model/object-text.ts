/** The text of a JSON object that is put into a collection was probably meant as a document. */

/** Judges by the ends, since the text can be large. */
export function looksLikeObject(value: unknown): boolean {
  return typeof value === 'string' && /^\s*\{\s*["}]/.test(value) && value.trimEnd().endsWith('}')
}

export function objectTextProblem(collection: string, remedy: string): string {
  return (
    'the value looks like a JSON object, but as a string the indexes and merge rules of ' +
    `collection "${collection}" would ignore it: ${remedy}`
  )
}
