/**
 * The parser is lenient about quotation marks, because `5" disk` is an ordinary cell. It keeps the
 * opening mark of a cell that goes on after its closing one, even if that has swallowed other rows.
 */
import { quoted } from '../../../base/printable.ts'
import { shown } from '../../../base/shown.ts'
import { usageError } from '../exit.ts'

/** The cell as it was meant. Throws a usage error if its quotation marks do not match. */
export function checkedCell(cell: string, rawRow: string, delimiter: string): string {
  if (!cell.startsWith('"') || rawRow.includes(inQuotes(cell))) return cell
  // Most programs write TSV without any quoting.
  if (delimiter === '\t' && rawRow.split(/[\t\r\n]/).includes(cell)) return cell
  const bare = withoutPaddedQuotes(cell)
  if (bare !== cell && rawRow.includes(inQuotes(bare))) return bare
  const text = quoted(shown(Buffer.from(cell, 'latin1').toString()))
  throw usageError(
    `unmatched quotation marks in ${text}: close the cell with one, and double those inside it`,
  )
}

/** `a` for `"a" `, which is what the parser makes of spaces after a closing mark. */
export function withoutPaddedQuotes(cell: string): string {
  const text = cell.trimEnd()
  return text !== cell && text.startsWith('"') && text.endsWith('"') ? text.slice(1, -1) : cell
}

function inQuotes(cell: string): string {
  return `"${cell.replaceAll('"', '""')}"`
}
