/**
 * Tells titles above a CSV header from the rows of a table. A line that names the key column is not
 * always the header: ID is also the code of Idaho, and `key` a word in a list.
 */
import { shapeOf } from './spellings.ts'

/** The trimmed cells of a line. */
type Line = readonly string[]

const NUMBER = /^[-+]?[\d.,]+$/
/** A number in any notation, or what stands for a missing one. */
const VALUE = /^(?:\P{L}*\d\P{L}*|[-–—.…?]+|null|none|na[nt]?|#?n[/.]a\.?|\\N|unknown)$/iu
/** Names of columns that begin with a digit, such as 2024, 2023-24 and 1st. */
const NUMBERED_NAME = /^(?:(?:19|20)\d\d(?!\d)|\d+\p{L})/u
const DATE = /^\d{4}([-/.])\d\d?\1\d/
/** Unlike `#state`, with which a header may begin. */
const COMMENT = /^(?:#|\/\/|--).*[ :=]/
const CODE = /^(?:[A-Z]{2,3}|[a-z]{2})$/
/** This many lines like the rows are rows, whatever else is above the header. */
const ROWS_MIN = 3

/**
 * The index of the first line above `at` that could be the header in its place, or undefined.
 * @param keyColumn where the line at `at` names the key column, or -1
 * @param namesSeveral whether it names a second column of the key or value, which a row hardly does
 */
export function rivalHeader(
  table: readonly Line[],
  at: number,
  keyColumn: number,
  namesSeveral: boolean,
): number | undefined {
  const line = table[at]!
  const width = widthOf(line)
  const below = table.slice(at + 1)
  const rows = below.filter((cells) => widthOf(cells) > 0)
  const key = line[keyColumn] ?? ''
  const hasCode = ({ [keyColumn]: cell = '' }: Line): boolean =>
    CODE.test(cell) && cell.length === key.length && shapeOf(cell) === shapeOf(key)
  const isAmongCodes = !namesSeveral && rows.filter(hasCode).length > rows.length / 2
  // Data frames write no name for their first column.
  const isAsWide = (cells: Line): boolean =>
    (widthOf(cells) >= width && cells.filter(Boolean).length > Math.max(1, width / 2)) ||
    (isAmongCodes && keyColumn > 0 && widthOf(cells) >= Math.max(2, width - 1))
  const rivals = table.slice(0, at).filter(isAsWide)
  if (rivals.length === 0) return undefined
  const rival = table.indexOf(rivals[0]!)
  const isSetApart =
    widthOf(table[at - 1]!) === 0 &&
    rows.length > 0 &&
    below.slice(0, rows.length).every((cells) => widthOf(cells) > 0)
  const standsOut = isSetApart || headsNumbers(line, rivals, rows)
  if (namesSeveral) return !standsOut && areRows(rivals, rows) ? rival : undefined
  const followsCode = rivals.length > 1 && hasCode(rivals.at(-1)!)
  if (hasValue(line, rows) || (followsCode && (isAmongCodes || rows.length === 0))) return rival
  const isTitle = (cells: Line): boolean =>
    cells.some((cell) => cell.endsWith(':') || isFigure(cell)) ||
    (!isAmongCodes && COMMENT.test(cells[0]!)) ||
    (!isAmongCodes && widthOf(cells) === 2 && /^\d/.test(cells[1]!))
  if (rivals.every(isTitle) && !line.some((cell) => /^\d|:$/.test(cell))) return undefined
  const isHeader = standsOut || namesColumns(line, keyColumn, rivals, rows)
  return isHeader && !isAmongCodes ? undefined : rival
}

/**
 * Whether the first line can only be the header, where no name of a column is known.
 * @param table its cells are not trimmed
 */
export function isEvidentHeader(table: readonly Line[], isBelowTitle: boolean): boolean {
  const [line = [], ...below] = table.map((cells) => cells.map((cell) => cell.trim()))
  const rows = below.filter((cells) => widthOf(cells) > 0)
  const width = widthOf(line)
  const most = (test: (cells: Line) => boolean): boolean =>
    rows.filter(test).length > rows.length / 2
  const isTitle = (cell: string): boolean => /^[{[]|:$/.test(cell) || isFigure(cell)
  if (line.some(isTitle) || COMMENT.test(line[0] ?? '') || hasValue(line, rows)) return false
  const [next, ...rest] = rows
  if (next === undefined) return !isBelowTitle
  if (most((cells) => widthOf(cells) > width)) return false
  // Below a title, this line may also be a cell with a delimiter in a file of one column.
  if (isBelowTitle ? !most((cells) => cells.length > 1) : next.length === 1) return false
  const isSpaced = (cells: Line): boolean => cells.slice(1).every((cell) => cell.startsWith(' '))
  const isProse = isSpaced(table[0]!) && !isSpaced(table[below.indexOf(next) + 1]!)
  const isSetApart = below[0] !== next && widthOf(below[below.indexOf(next) + 1] ?? []) > 0
  const mayBeNames = next.every((cell) => cell !== '' && !VALUE.test(cell))
  return !isProse && !(mayBeNames && (isSetApart || headsNumbers(next, [], rest)))
}

/** Whether the line is unlike the rows in more than the cell that names the key column. */
function namesColumns(
  line: Line,
  keyColumn: number,
  above: readonly Line[],
  rows: readonly Line[],
): boolean {
  const names = line.slice(0, widthOf(line))
  const isUnlike = (name: string, column: number): boolean => {
    const cells = rows.map((it) => it[column] ?? '').filter(Boolean)
    const differs = (cell: string): boolean =>
      shapeOf(cell) !== shapeOf(name) || (column === keyColumn && /\d/.test(cell))
    return cells.length > 0 && cells.every(differs)
  }
  if (keyColumn < 0 || rows.length === 0 || areRows(above, rows)) return false
  const others = names.filter((name, at) => at !== keyColumn && isUnlike(name, at)).length
  const key = line[keyColumn]!
  // Labels and titles are phrases, which the names in a header seldom are.
  const isBelowPhrases = above.every((cells) => cells.some((cell) => cell.includes(' ')))
  const followsId = /^\S*\d\S*$/.test(above.at(-1)![keyColumn] ?? '')
  if (isUnlike(key, keyColumn)) return others > 0 || (isBelowPhrases && !followsId)
  return 2 * others >= names.length - 1 && names.every((name) => shapeOf(name) === shapeOf(key))
}

/** A number or a date, as in the title `Exported,2026-01-31`. */
function isFigure(cell: string): boolean {
  return /^\d/.test(cell) && (!NUMBERED_NAME.test(cell) || DATE.test(cell))
}

/** Whether a cell of the line cannot be the name of its column. */
function hasValue(line: Line, rows: readonly Line[]): boolean {
  return line.some((cell, column) =>
    cell === ''
      ? column > 0 && rows.some((cells) => cells[column])
      : VALUE.test(cell) && !NUMBERED_NAME.test(cell),
  )
}

/** Whether the line has a word where the numbers of a column begin. */
function headsNumbers(line: Line, above: readonly Line[], rows: readonly Line[]): boolean {
  return line.some(
    (name, column) =>
      /^\p{L}/u.test(name) &&
      rows.some((cells) => cells[column]) &&
      rows.every((cells) => !cells[column] || NUMBER.test(cells[column])) &&
      !above.some((cells) => NUMBER.test(cells[column] ?? '')),
  )
}

/** Whether the lines above a header resemble the rows, as in a file that was sorted. */
function areRows(above: readonly Line[], rows: readonly Line[]): boolean {
  const shape = (cells: Line): string => cells.slice(0, widthOf(cells)).map(shapeOf).join()
  const shapes = new Set((rows.length > 0 ? rows : above.slice(-1)).map(shape))
  const alike = above.filter((cells) => shapes.has(shape(cells))).length
  return above.length > 1 && alike >= Math.min(above.length, ROWS_MIN)
}

function widthOf(cells: Line): number {
  return cells.findLastIndex(Boolean) + 1
}
