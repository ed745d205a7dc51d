/**
 * The syntax of the AWS configuration and credentials files:
 * https://docs.aws.amazon.com/sdkref/latest/guide/file-format.html
 */

/** Values by their lower-case names. A nested setting is named like `s3.endpoint_url`. */
export type Section = ReadonlyMap<string, string>

/** Settings whose values cannot contain `#` or `;`, so that a comment needs no space before it. */
const PLAIN_SETTINGS = ['region', 'endpoint_url']

/** Returns the sections by their titles, such as `profile prod`. Repeated sections are merged. */
export function parseProfiles(text: string): ReadonlyMap<string, Section> {
  const sections = new Map<string, Map<string, string>>()
  let section: Map<string, string> | undefined
  let parent: { readonly name: string; readonly indent: number } | undefined
  for (const line of text.split(/[\r\n]+/)) {
    const header = /^\s*\[([^\]]*)\]/.exec(line)
    if (header !== null) {
      const title = unquoted(header[1]!.trim()).replace(
        /^(profile|services)\s+(["']?)(.*)\2$/,
        '$1 $3',
      )
      section = sections.get(title) ?? new Map<string, string>()
      sections.set(title, section)
      parent = undefined
      continue
    }
    const setting = /^(\s*)([\w-]+)\s*[=:](.*)$/.exec(line)
    if (setting === null) continue
    const indent = setting[1]!.length
    const name = setting[2]!.toLowerCase()
    const value = valueOf(name, setting[3]!.trim())
    if (parent !== undefined && indent > parent.indent) {
      section?.set(`${parent.name}.${name}`, value)
    } else {
      section?.set(name, value)
      parent = value === '' ? { name, indent } : undefined
    }
  }
  return sections
}

/** Unlike the AWS tools, this also accepts the quotes and escapes of other INI files. */
function valueOf(name: string, text: string): string {
  const inner = unquoted(text)
  if (inner !== text) return inner
  const comment = PLAIN_SETTINGS.includes(name) ? /[#;].*/ : /\s[#;].*|^[#;](\s.*)?$/
  return text
    .replace(comment, '')
    .replace(/\\([\\#;])/g, '$1')
    .trim()
}

function unquoted(text: string): string {
  if (/^".*"$/.test(text)) return text.slice(1, -1).replace(/\\(["\\/])/g, '$1')
  return /^'.*'$/.test(text) ? text.slice(1, -1) : text
}
