/**
 * Finds the totals that spreadsheets and reports add to a table: rows that begin with a label such
 * as Total, and whose numbers are the sums of the rows above.
 */
import { DECIMAL_MARKS, spelledNumber } from './spellings.ts'

const WORDS =
  'totals?|totale|totaal|totalt|totaux|sum|summe|summa|suma|somme|soma|gesamt(?:summe|ergebnis)?|insgesamt|ergebnis|razem|celkem|toplam|итого|всего|合計|合计|总计|합계'
/** Such as `Grand Total`, `Total:`, `Total (3 players)` and `red Total`. */
const LABEL = new RegExp(
  `^(?:.{1,40} (?=total)|sub-?|zwischen)?(?:${WORDS})(?: g[ée]n[ée]ral)? ?(?::|\\(.*\\))?$`,
  'i',
)
const UNIT = /[\p{Sc}%]/gu
/** The accounting format of a negative number. */
const IN_PARENTHESES = /^\( *(.*?) *\)$/
/** A number that only repeats one other is no evidence of a sum. */
const TERMS_MIN = 2

/** Whether a line without a delimiter is text such as `Total`, `(3 rows)` or `---`, not an id. */
export function isFooter(line: string): boolean {
  const text = line.trim()
  return LABEL.test(text) || !/^[-+]?[\p{L}\d{][^\s,;|]*$/u.test(text)
}

/** The JSON of a cell's number under each decimal mark; empty if it is no number. */
type Amount = readonly (string | undefined)[]

export class Totals {
  /** The rows without a label, which a grand total sums. */
  private readonly table = new Sums()
  /** Those since the last label, which a subtotal sums. */
  private group = new Sums()

  /** Returns whether the row is a total. Call it for every row, in order. */
  add(cells: readonly string[]): boolean {
    const texts = cells.map((cell) => cell.trim())
    const amounts = texts.map(amountOf)
    // A company may be named Total, but its row describes it in other cells too.
    const words = texts.filter((text, at) => amounts[at]!.length === 0 && /\p{L}/u.test(text))
    const isBare = words.length === 1 || texts.includes('')
    if (!isBare || !LABEL.test(texts.find(Boolean) ?? '')) {
      this.table.add(amounts)
      this.group.add(amounts)
      return false
    }
    const isTotal = this.table.match(amounts) || this.group.match(amounts)
    this.group = new Sums()
    return isTotal
  }
}

class Sums {
  /** By column, and then by decimal mark. */
  private readonly columns: { sum: number; terms: number }[][] = []

  add(amounts: readonly Amount[]): void {
    for (const [column, amount] of amounts.entries()) {
      for (const [mark, json] of amount.entries()) {
        if (!Number(json)) continue
        const sums = (this.columns[column] ??= DECIMAL_MARKS.map(() => ({ sum: 0, terms: 0 })))
        sums[mark]!.sum += Number(json)
        sums[mark]!.terms++
      }
    }
  }

  /** Whether at least half of the numbers are sums. The others may be averages or ratios. */
  match(amounts: readonly Amount[]): boolean {
    const verdicts = amounts.flatMap((amount, column) => {
      const sums = this.columns[column]
      if (sums === undefined || amount.length === 0) return []
      return sums.some(({ sum, terms }, mark) => isSum(amount[mark], sum, terms))
    })
    return verdicts.includes(true) && 2 * verdicts.filter(Boolean).length >= verdicts.length
  }
}

function isSum(json: string | undefined, sum: number, terms: number): boolean {
  if (json === undefined || terms < TERMS_MIN) return false
  // A spreadsheet sums its numbers before it rounds them to the decimals that it shows.
  const decimals = /\.(\d+)$/.exec(json)?.[1]?.length
  const rounding = decimals === undefined ? 0 : Math.sqrt(terms) * 10 ** -decimals
  return Math.abs(Number(json) - sum) <= rounding + Math.abs(sum) * terms * Number.EPSILON
}

function amountOf(text: string): Amount {
  if (/^\d+$/.test(text)) return [text, text]
  if (!/^[-+−(\p{Sc} ]*[.,]?\d/u.test(text)) return []
  const spelled = spelledNumber(text.replace(UNIT, '').trim().replace(IN_PARENTHESES, '-$1'))
  if (spelled === undefined) return []
  return DECIMAL_MARKS.map((mark) =>
    typeof spelled === 'string' ? spelled : spelled.values.get(mark),
  )
}
