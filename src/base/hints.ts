/**
 * Builds the command lines that programs print for copying. Pasted into a POSIX shell, a hint
 * reaches the same cluster as the command that printed it, and each operand arrives unchanged.
 */
import { printable } from './printable.ts'

/** Options by long name, without dashes. `true` is a switch; `undefined` is left out. */
export type HintOptions = Readonly<Record<string, string | number | true | undefined>>

export class Hints {
  private readonly program: string
  private readonly context: HintOptions

  /** @param context options that every hint repeats; must not contain secrets */
  constructor(program: string, context: HintOptions = {}) {
    this.program = program
    this.context = context
  }

  /** @param name the subcommand, such as `task wait`; may be empty */
  command(
    name: string,
    operands: readonly (string | number)[] = [],
    options: HintOptions = {},
  ): string {
    const values = operands.map(String)
    const flags = flagsOf({ ...options, ...this.context })
    // After `--` nothing is an option, so the options must come first then.
    const words = values.some((value) => value.startsWith('-'))
      ? [...flags, '--', ...values]
      : [...values, ...flags]
    return [this.program, name, ...words.map(quotedWord)].filter((word) => word !== '').join(' ')
  }

  /** Adds the context to a command line that consists of fixed words and numbers only. */
  complete(line: string): string {
    if (!line.startsWith(`${this.program} `)) return line
    return [line, ...flagsOf(this.context).map(quotedWord)].join(' ')
  }

  /**
   * Completes each double-quoted command in a sentence. This is for messages produced without
   * knowledge of the command line, such as a node's errors.
   */
  within(sentence: string): string {
    return sentence.replace(
      /"([a-z][\w .:@=-]*)"/g,
      (_, line: string) => `"${this.complete(line)}"`,
    )
  }
}

function flagsOf(options: HintOptions): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    if (value === undefined) return []
    if (value === true) return [`--${name}`]
    // As a separate word, such a value could be parsed as a global option.
    return String(value).startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, String(value)]
  })
}

/** `text` as one word of a POSIX shell, quoted where necessary, and safe to print on a terminal. */
export function quotedWord(text: string): string {
  // zsh expands a leading `=`.
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(text)) return text
  if (printable(text) === text) return singleQuoted(text)
  // Command substitution drops trailing line feeds, so those are printed literally.
  const body = text.replace(/\n+$/, '')
  const escaped = body.replace(/[^]/gu, (character) =>
    character === '\\' || printable(character) !== character ? octal(character) : character,
  )
  const end = text.slice(body.length)
  return `"$(printf %b ${singleQuoted(escaped)})"${end === '' ? '' : singleQuoted(end)}`
}

/** Quotes any text as one shell word. */
export function singleQuoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`
}

/** The UTF-8 bytes of a character, as the escapes of `printf %b`. */
function octal(character: string): string {
  return [...Buffer.from(character)]
    .map((byte) => `\\${byte.toString(8).padStart(4, '0')}`)
    .join('')
}
