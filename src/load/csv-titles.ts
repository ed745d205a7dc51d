/**
 * Tells titles above a CSV header from the rows of a table. A line that names the key column is not
 * always the header: ID is also the code of Idaho, and `key` a word in a list.
 */

/** The trimmed cells of each line. */
type Table = readonly (readonly string[])[]

const NUMBER = /^[-+]?[\d.,]+$/
/** A name, unlike the words that stand for a missing number. */
const NAME = /^(?!(?:null|none|na[nt]?|n\/a|unknown)$)\p{L}/iu

/**
 * The index of the first line above `at` that could be the header in its place, or undefined.
 * @param keyColumn where the line at `at` names the key column, or -1
 * @param namesValue whether it names the value column too, which a row hardly does
 */
export function rivalHeader(
  table: Table,
  at: number,
  keyColumn: number,
  namesValue: boolean,
): number | undefined {
  const line = table[at]!
  const width = widthOf(line)
  const isAsWide = (cells: readonly string[]): boolean =>
    widthOf(cells) >= width && cells.filter(Boolean).length > Math.max(1, width / 2)
  const rivals = table.slice(0, at).filter(isAsWide)
  if (rivals.length === 0 || (namesValue && rivals.length === 1)) return undefined
  // Such as `Exported,2026-01-31` above a line of words.
  const hasFigure = (cells: readonly string[]): boolean => cells.some((cell) => /^\d|:$/.test(cell))
  if (!namesValue && rivals.every(hasFigure) && !hasFigure(line)) return undefined
  const below = table.slice(at + 1)
  const rows = below.filter((cells) => widthOf(cells) > 0)
  const headsNumbers = line.some(
    (name, column) =>
      NAME.test(name) &&
      rows.some((cells) => cells[column]) &&
      rows.every((cells) => !cells[column] || NUMBER.test(cells[column])) &&
      !rivals.some((cells) => NUMBER.test(cells[column] ?? '')),
  )
  const isCode = (cells: readonly string[]): boolean =>
    cells[keyColumn]?.length === line[keyColumn]?.length && NAME.test(cells[keyColumn] ?? 'a')
  const isSetApart =
    widthOf(table[at - 1]!) === 0 &&
    rows.length > 0 &&
    below.slice(0, rows.length).every((cells) => widthOf(cells) > 0) &&
    (namesValue || !rows.every(isCode))
  return headsNumbers || isSetApart ? undefined : table.indexOf(rivals[0]!)
}

function widthOf(cells: readonly string[]): number {
  return cells.findLastIndex(Boolean) + 1
}
