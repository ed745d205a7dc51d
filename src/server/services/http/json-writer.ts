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
  if (Array.isArray(value)) return `[${value.map(jsonText).join(',')}]`
  let members = ''
  for (const [name, member] of Object.entries(value)) {
    if (member === undefined) continue
    members += `${members === '' ? '' : ','}${JSON.stringify(name)}:${jsonText(member)}`
  }
  return `{${members}}`
}
