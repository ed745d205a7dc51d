/**
 * Detects unbalanced quotes in CSV cells. The parser is lenient about quotes, because `5" disk` is
 * a valid cell. When a cell continues after its closing quote, the parser keeps the opening quote,
 * even if that cell has swallowed other rows.
 */
import { quoted } from '../base/printable.ts'
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'

/** `csv`: quotation marks enclose cells, as in RFC 4180. `literal`: they are text. */
export const QUOTE_MODES = ['csv', 'literal'] as const

/**
 * Spreadsheets quote TSV cells and databases do not, so a quotation mark that is still open at the
 * end of a line is ambiguous. It is text if every line that it would enclose is a complete row.
 * Returns those lines, or undefined.
 */
export function enclosedRows(rawRow: string, columns: number): string[] | undefined {
  const lines = rawRow.replace(/(?:\r\n?|\n)$/, '').split(/\r\n?|\n/)
  const isRow = (line: string): boolean => line.trim() === '' || line.split('\t').length >= columns
  return lines.every(isRow) ? lines : undefined
}

/**
 * Whether a TSV row of several lines shows that its writer quotes cells: its quotes are well
 * formed, and either a quotation inside is doubled, or a line has no key or too many columns.
 */
export function isQuotedRow(
  cells: readonly string[],
  rawRow: string,
  fields: readonly (string | undefined)[],
): boolean {
  const multiline = cells.filter((cell) => /[\r\n]/.test(cell))
  if (!multiline.every((cell) => rawRow.includes(inQuotes(cell)))) return false
  if (multiline.some((cell) => /"[^"\t\r\n]+"/.test(cell))) return true
  return rawRow.split(/[\r\n]/).some((line) => {
    const parts = line.trimEnd().split('\t')
    const isInvalid = parts.length > fields.length || parts[fields.indexOf('key')] === ''
    return isInvalid && line.trim() !== ''
  })
}

/** Returns the intended content of a cell. Throws a usage error if its quotes are unbalanced. */
export function checkedCell(cell: string, rawRow: string, delimiter: string): string {
  if (!cell.startsWith('"') || rawRow.includes(inQuotes(cell))) return cell
  // Most programs write TSV without any quoting.
  if (delimiter === '\t' && rawRow.split(/[\t\r\n]/).includes(cell)) return cell
  const bare = withoutPaddedQuotes(cell)
  if (bare !== cell && rawRow.includes(inQuotes(bare))) return bare
  const text = quoted(describeValue(cell))
  throw usageError(
    `unmatched quotation marks in ${text}: close the cell with one, and double those inside it, or use --quotes literal`,
  )
}

/** Returns `a` for `"a" `: the parser keeps the quotes when spaces follow the closing one. */
export function withoutPaddedQuotes(cell: string): string {
  const text = cell.trimEnd()
  return text !== cell && text.startsWith('"') && text.endsWith('"') ? text.slice(1, -1) : cell
}

export function inQuotes(cell: string): string {
  return `"${cell.replaceAll('"', '""')}"`
}
