/**
 * Finds the totals and footers that spreadsheets and reports add to a table. They stop the load,
 * and are not skipped, because a company may be named Total.
 */
import type { CsvRow } from './csv-rows.ts'
import { FEW_ROWS } from './record.ts'
import { shapeOf } from './spellings.ts'

const WORDS =
  'totals?|totale|totaal|totalt|totaux|sum|summe|summa|suma|somme|soma|gesamt(?:summe|ergebnis)?|insgesamt|ergebnis|razem|celkem|toplam|итого|всего|合計|合计|总计|합계|average|mean'
/** Such as `Grand Total`, `Total:`, `Total (3 players)` and `red Total`. */
const LABEL = new RegExp(
  `^(?:.{1,40} (?=total)|sub-?|zwischen)?(?:${WORDS})(?: g[ée]n[ée]ral)? ?(?::|\\(.*\\))?$`,
  'i',
)
const LETTER = /\p{L}/u
/** The rows that must have filled a column before its empty cell stands out. */
const ROWS_MIN = 2

/** Whether a line without a delimiter is text such as `Total`, `(3 rows)` or `---`, not an id. */
export function isFooter(line: string): boolean {
  const text = line.trim()
  return LABEL.test(text) || !/^[-+]?[\p{L}\d{][^\s,;|]*$/u.test(text)
}

/**
 * Marks the suspect rows. Most are suspect only at the end of the table, so in a file they wait for
 * the next ordinary row.
 * @param cellsOf undefined for a line that is no row
 */
export async function* withTotals<Row extends CsvRow>(
  rows: AsyncIterable<Row>,
  cellsOf: (row: Row) => readonly string[] | undefined,
  isPipe: boolean,
): AsyncGenerator<[row: Row, isTotal: boolean]> {
  const table = new Table()
  const held: Row[] = []
  let suspects = 0
  for await (const row of rows) {
    const cells = cellsOf(row)
    const kind = cells && table.add(cells)
    held.push(row)
    if (kind === 'footer') suspects++
    const isTotal = kind === 'subtotal' || (kind === 'footer' && isPipe)
    if (!isTotal && kind !== 'ordinary' && suspects > 0 && suspects <= FEW_ROWS) continue
    for (const each of held.splice(0)) yield [each, isTotal]
    suspects = 0
  }
  for (const each of held) yield [each, true]
}

class Table {
  private rows = 0
  /** The columns in which an ordinary row has had an empty cell. */
  private readonly sparse = new Set<number>()
  /** The shapes of the cells with which ordinary rows have begun. */
  private readonly shapes = new Set<number>()

  add(cells: readonly string[]): 'ordinary' | 'subtotal' | 'footer' {
    const texts = cells.map((cell) => cell.trim())
    const words = texts.filter((text) => LETTER.test(text))
    const hasGap = texts.some((text, at) => text === '' && !this.sparse.has(at))
    const hasLabel = LABEL.test(words[0] ?? '') && texts.some((text) => /\d/.test(text))
    const first = texts.find((text) => text !== '') ?? ''
    const shape = shapeOf(first)
    // A gap alone is only a missing value.
    const isBare = words.length === 1 && hasGap && this.rows >= ROWS_MIN && !this.shapes.has(shape)
    if (this.rows > 0 && words[0] === first) {
      if (hasLabel && hasGap) return 'subtotal'
      if (isBare || (hasLabel && words.length === 1)) return 'footer'
    }
    this.rows++
    this.shapes.add(shape)
    for (const [at, text] of texts.entries()) if (text === '') this.sparse.add(at)
    return 'ordinary'
  }
}
