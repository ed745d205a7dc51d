/** Parses the YAML of configuration and topology files, and reports input that would be misread. */
import { LineCounter, parseDocument, visit, type Document } from 'yaml'
import { REPLACEMENT } from '../base/text-encoding.ts'

export interface YamlText {
  readonly document: Document.Parsed
  /** The plain data; undefined if there are problems. */
  readonly data: unknown
  /** Each starts with its location: `3:1: …`. */
  readonly problems: readonly string[]
  /** Line and column of an offset in the document, both from 1: `3:1`. */
  readonly placeAt: (offset: number) => string
}

/**
 * The library's default of 100 is too low for a topology whose hosts share an anchored node list.
 */
const ALIASES_MAX = 10_000

/** @param text from `decodeText`. Bytes of another encoding are harmless in comments only. */
export function parseYaml(text: string): YamlText {
  const lines = new LineCounter()
  // Pretty errors would repeat the text over several lines.
  const options = { lineCounter: lines, prettyErrors: false }
  const document = parseDocument(text.replace(/\r\n?/g, '\n'), options)
  const placeAt = (offset: number): string => {
    const { line, col } = lines.linePos(offset)
    return `${line}:${col}`
  }
  const problems = document.errors.map(({ pos, message }) => `${placeAt(pos[0])}: ${message}`)
  visit(document, {
    Alias(_key, alias) {
      if (alias.resolve(document) !== undefined) return
      problems.push(
        `${placeAt(alias.range?.[0] ?? 0)}: no anchor &${alias.source} comes before this; put text that begins with * in quotation marks`,
      )
    },
    Scalar(_key, { value, range }) {
      if (typeof value !== 'string' || !value.includes(REPLACEMENT)) return
      problems.push(`${placeAt(range?.[0] ?? 0)}: this is not UTF-8 text; save the file as UTF-8`)
    },
  })
  let data: unknown
  try {
    if (problems.length === 0) data = document.toJS({ maxAliasCount: ALIASES_MAX })
  } catch (error) {
    problems.push(`${placeAt(0)}: ${(error as Error).message}`)
  }
  return { document, data, problems, placeAt }
}
