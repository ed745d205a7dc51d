/** Markdown helpers for the generated reference pages. */

const NOTICE = '<!-- Generated from the code by "npm run generate". Do not edit. -->'

/** Collects the blocks of one page, and the problems that prevent it from being written. */
export class PageBuilder {
  readonly problems: string[] = []
  private readonly blocks = [NOTICE]

  /** Appends headings, paragraphs, tables or code blocks. Empty blocks are skipped. */
  add(...blocks: readonly string[]): void {
    this.blocks.push(...blocks.map((block) => block.trim()).filter((block) => block !== ''))
  }

  /** Returns `description`, and records a problem if it is missing. */
  required(subject: string, description: string | undefined): string {
    const text = description?.trim() ?? ''
    if (text === '') this.problems.push(`${subject} has no description`)
    return text
  }

  text(): string {
    return `${this.blocks.join('\n\n')}\n`
  }
}

/** Returns an empty string if there are no rows. */
export function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  const cell = (text: string): string => text.replace(/\s*\n\s*/g, ' ').replaceAll('|', '\\|')
  return [titles, titles.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map(cell).join(' | ')} |`)
    .join('\n')
}

export function code(text: string): string {
  return `\`${text}\``
}

export function codeBlock(language: string, text: string): string {
  return `\`\`\`${language}\n${text}\n\`\`\``
}

/** A link to a heading of the same page, with the anchor that GitHub generates. */
export function link(text: string, heading: string): string {
  const anchor = heading.toLowerCase().replace(/[^\w -]/g, '')
  return `[${text}](#${anchor.replaceAll(' ', '-')})`
}

/** Converts terminal text to Markdown: flags and variables become code, and markup is escaped. */
export function fromPlainText(text: string): string {
  return text.replace(
    /`[^`]+`|(?<=^|[\s(])(--[a-z][a-z\d-]*|\$?RINGKV_[A-Z_]+)|[\\<*$~]/g,
    (match, name: string | undefined) => {
      if (name !== undefined) return code(name)
      return match.length === 1 ? `\\${match}` : match
    },
  )
}

/** Capitalizes a phrase and ends it with a period. */
export function sentence(phrase: string): string {
  return phrase.replace(/^[a-z]+\b(?![\w-]*[A-Z=])/, capitalize).replace(/(?<=[^.])$/, '.')
}

function capitalize(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1)
}
