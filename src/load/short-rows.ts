/**
 * Spreadsheets omit the empty cells at the end of a row, so a short row is read that way. But it
 * may have lost a cell in its middle. The complete rows show that: under `id,price,note`, the row
 * `k7,Ada` has text where they have only numbers, and they have text one column further.
 */
type Kind = 'number' | 'text'

export class ColumnKinds {
  private readonly columns: readonly Set<Kind>[]

  constructor(width: number) {
    this.columns = Array.from({ length: width }, () => new Set())
  }

  observe(cells: readonly string[]): void {
    if (cells.length < this.columns.length) return
    for (const [column, kinds] of this.columns.entries()) {
      const kind = kinds.size < 2 ? kindOf(cells[column]!) : undefined
      if (kind !== undefined) kinds.add(kind)
    }
  }

  /** The first cell of a short row that fits only a later column; -1 = none. */
  misplacedIn(cells: readonly string[]): number {
    const { columns } = this
    const missing = columns.length - cells.length
    return cells.findIndex((cell, column) => {
      const kind = kindOf(cell)
      if (kind === undefined || columns[column]!.size === 0 || columns[column]!.has(kind))
        return false
      return columns.slice(column + 1, column + 1 + missing).some((later) => later.has(kind))
    })
  }
}

/** Dates and amounts count as numbers. An empty cell or a dash has no kind. */
function kindOf(cell: string): Kind | undefined {
  if (/^\P{L}*\d/u.test(cell)) return 'number'
  return /\p{L}/u.test(cell) ? 'text' : undefined
}
