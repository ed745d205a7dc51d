/**
 * Splits a line into words like a shell. Whitespace separates words; '…' quotes literally; "…"
 * quotes literally except for \" and \\; a backslash escapes the next character. \xHH is always
 * preserved, because it denotes a byte of a key. Nothing is expanded or executed.
 */
import { usageError } from '../../../base/exit.ts'

/** The word separators. Other Unicode spaces are part of a word. */
const BLANK = /[ \t\r\n]/

export interface Word {
  readonly text: string
  /** Whether any part was quoted. A quoted word is never a flag. */
  readonly quoted: boolean
}

/** Throws a usage error for an unclosed quote or a trailing backslash. */
export function splitWords(line: string): Word[] {
  const words: Word[] = []
  let at = 0
  while (at < line.length) {
    if (BLANK.test(line[at]!)) {
      at++
      continue
    }
    const { word, end } = readWord(line, at)
    words.push(word)
    at = end
  }
  return words
}

function readWord(line: string, start: number): { word: Word; end: number } {
  let text = ''
  let quoted = false
  let at = start
  while (at < line.length && !BLANK.test(line[at]!)) {
    const character = line[at]!
    if (character === "'" || character === '"') {
      const close = closingQuote(line, at)
      const inside = line.slice(at + 1, close)
      text += character === '"' ? inside.replace(/\\(["\\])/g, '$1') : inside
      quoted = true
      at = close + 1
    } else if (/^\\x[\da-fA-F]{2}/.test(line.slice(at, at + 4))) {
      text += line.slice(at, at + 4)
      at += 4
    } else if (character === '\\') {
      if (at + 1 >= line.length) throw usageError(`a backslash ends the line: ${line}`)
      text += line[at + 1]!
      quoted = true
      at += 2
    } else {
      text += character
      at++
    }
  }
  return { word: { text, quoted }, end: at }
}

export function trimBlanks(line: string): string {
  return line.replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '')
}

function closingQuote(line: string, open: number): number {
  const quote = line[open]!
  for (let at = open + 1; at < line.length; at++) {
    if (quote === '"' && line[at] === '\\') at++
    else if (line[at] === quote) return at
  }
  throw usageError(`the quote ${quote} is not closed: ${line}`)
}
