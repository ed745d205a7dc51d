/**
 * Warns of the totals and footers that spreadsheets and reports add to a table. They are still
 * stored, because a company may be named Total.
 */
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

/**
 * Whether a line without a delimiter is text such as `Total`, `(3 rows)` or `---`, not an id.
 * @param line one character per byte
 */
export function isFooter(line: string): boolean {
  const text = Buffer.from(line, 'latin1').toString().trim()
  return LABEL.test(text) || !/^[-+]?[\p{L}\d{][^\s,;|]*$/u.test(text)
}

export class Totals {
  private readonly warn: ((text: string) => void) | undefined
  private rows = 0
  /** The columns in which an ordinary row has had an empty cell. */
  private readonly sparse = new Set<number>()
  /** The shapes of the cells with which ordinary rows have begun. */
  private readonly shapes = new Set<number>()
  /** The first of the suspect lines since the last ordinary row. */
  private footer: number | undefined
  private hasWarned = false

  constructor(warn?: (text: string) => void) {
    this.warn = warn
  }

  /** @param cells those of a valid row, one character per byte */
  add(line: number, cells: readonly string[]): void {
    const texts = cells.map((cell) =>
      (/[\x80-\xff]/.test(cell) ? Buffer.from(cell, 'latin1').toString() : cell).trim(),
    )
    const words = texts.filter((text) => LETTER.test(text))
    const hasGap = texts.some((text, at) => text === '' && !this.sparse.has(at))
    const hasLabel = LABEL.test(words[0] ?? '') && texts.some((text) => /\d/.test(text))
    const first = texts.find((text) => text !== '') ?? ''
    const shape = shapeOf(first)
    // A gap alone is only a missing value.
    const isBare = words.length === 1 && hasGap && this.rows >= ROWS_MIN && !this.shapes.has(shape)
    const startsWithWord = words[0] === first
    if (
      this.rows > 0 &&
      startsWithWord &&
      (isBare || (hasLabel && (hasGap || words.length === 1)))
    ) {
      this.footer ??= line
      // A subtotal, which other rows may follow.
      if (hasLabel && hasGap) this.report(line)
      return
    }
    this.footer = undefined
    this.rows++
    this.shapes.add(shape)
    for (const [at, text] of texts.entries()) if (text === '') this.sparse.add(at)
  }

  /** Call after the last row. */
  end(): void {
    if (this.footer !== undefined) this.report(this.footer)
  }

  private report(line: number): void {
    if (this.hasWarned) return
    this.hasWarned = true
    this.warn?.(
      `line ${line} looks like a total or a footer, but is read as a row; remove such lines from the file, and delete their keys`,
    )
  }
}
