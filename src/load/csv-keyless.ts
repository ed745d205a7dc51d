/** Finds the header of a CSV file whose rows are numbered, so that no key column identifies it. */
import { usageError } from '../base/exit.ts'
import { cellsOf, headerTexts, SAMPLE_LINES, type HeaderOptions } from './csv-header.ts'
import { isEvidentHeader } from './csv-titles.ts'
import { FEW_ROWS } from './record.ts'
import { lineEndsIn } from './text-stream.ts'

/** Excel's hint at the delimiter. */
const HINT = /^"?sep=."?$/
const BLANK = /^[\s,;|"]*$/
/** Such a line may be a header whose first column has no name. */
const INDENTED = /^(?:"")?[,;|\t]/

/**
 * The header is the first line with several cells, and lines of one cell above it are titles.
 * Throws a usage error if that is in doubt, or if the delimiter is.
 */
export function keylessHeader(
  head: string,
  delimiters: readonly string[],
  { headerLine, warn }: HeaderOptions,
): { headerLine: number; delimiter: string } {
  const lines = headerTexts(head, delimiters).map((text) => (HINT.test(text) ? '' : text))
  const isWide = (text: string): boolean =>
    delimiters.some((each) => cellsOf(text, each, true).filter((it) => it.trim()).length > 1)
  const at = headerLine === undefined ? lines.findIndex(isWide) : headerLine - 1
  const header = lines[at] ?? ''
  const below = lines.slice(at + 1 + lineEndsIn(header)).slice(0, SAMPLE_LINES)
  const fitting = delimiters.flatMap((delimiter) => {
    const { length } = cellsOf(header, delimiter, true)
    const rows = below.filter((text) => cellsOf(text, delimiter, true).length === length).length
    return length > 1 ? { delimiter, rows } : []
  })
  const [best, second] = fitting.toSorted((a, b) => b.rows - a.rows)
  const delimiter = best?.delimiter ?? delimiters[0]!
  if (headerLine === undefined) {
    const titles = lines.slice(0, at).filter((text) => !BLANK.test(text))
    const table = [header, ...below].map((text) => cellsOf(text, delimiter, false))
    const areTitles = titles.length <= FEW_ROWS && !titles.some((text) => INDENTED.test(text))
    if (at < 0 || !areTitles || !isEvidentHeader(table, titles.length > 0)) {
      throw usageError(
        'without a key column, the header cannot be told from a title or a row; name its line with --header-line',
      )
    }
    if (titles.length > 0) warn?.(`the lines above the header in line ${at + 1} are skipped`)
  }
  if (second !== undefined && second.rows === best!.rows)
    throw usageError(`line ${at + 1} has several delimiters; specify --delimiter`)
  return { headerLine: at + 1, delimiter }
}
