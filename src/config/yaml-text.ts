/** Parses the YAML of configuration and topology files, and reports input that would be misread. */
import { LineCounter, parseDocument, visit, type Document } from 'yaml'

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
const SECOND_DOCUMENT = 'a second document begins here; put each in its own file'
export const FOREIGN_COMMENT = 'a comment begins with #, and not with // or /*'
/** Skips strings and comments, and captures a comment of JavaScript. `/*` is also a pointer. */
const TOKENS =
  /"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(?<!\S)#.*|(?<![^\s,{[\]}"])(?<!: +(?=\/\/\S))(\/\/|\/\*(?=[\s*][^]{0,1000}?\*\/))/g

/** The offset of the first comment in the style of JavaScript. */
export function foreignCommentAt(source: string): number | undefined {
  return [...source.matchAll(TOKENS)].find((match) => match[1] !== undefined)?.index
}

/** @param text from `decodeText`. Bytes of another encoding are harmless in comments only. */
export function parseYaml(text: string): YamlText {
  const lines = new LineCounter()
  // Pretty errors would repeat the text over several lines.
  const options = { lineCounter: lines, prettyErrors: false }
  const source = text.replace(/\r\n?/g, '\n')
  const document = parseDocument(source, options)
  const placeAt = (offset: number): string => {
    const { line, col } = lines.linePos(offset)
    return `${line}:${col}`
  }
  const problems = document.errors.map(
    ({ pos, code, message }) =>
      `${placeAt(pos[0])}: ${code === 'MULTIPLE_DOCS' ? SECOND_DOCUMENT : message}`,
  )
  const comment = problems.length > 0 ? foreignCommentAt(source) : undefined
  if (comment !== undefined) problems.unshift(`${placeAt(comment)}: ${FOREIGN_COMMENT}`)
  visit(document, {
    Alias(_key, alias) {
      if (alias.resolve(document) !== undefined) return
      problems.push(
        `${placeAt(alias.range?.[0] ?? 0)}: no anchor &${alias.source} comes before this; put text that begins with * in quotation marks`,
      )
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
