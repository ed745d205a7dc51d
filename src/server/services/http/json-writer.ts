/** Writes JSON in which stored documents appear verbatim, so that their numbers stay exact. */

/** JSON text that stands for itself. */
export class RawJson {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Like `JSON.stringify`. The result is one line. */
export function jsonText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (value instanceof RawJson) return value.text
  // Unlike `join`, concatenation does not copy a large value at each level.
  let members = ''
  if (Array.isArray(value)) {
    for (const item of value) members += `${members === '' ? '' : ','}${jsonText(item)}`
    return `[${members}]`
  }
  for (const [name, member] of Object.entries(value)) {
    if (member === undefined) continue
    members += `${members === '' ? '' : ','}${JSON.stringify(name)}:${jsonText(member)}`
  }
  return `{${members}}`
}
