/** Formats the results of benchmarks. */
import { cpus } from 'node:os'
import { median } from './statistics.ts'

type Cell = string | number

export function machineText(): string {
  return `${cpus().length} processors (${cpus()[0]?.model ?? 'unknown'}), Node.js ${process.version}`
}

/** Two decimals for a fraction below 100, and none otherwise. */
export function shown(value: number): string {
  const isWhole = value >= 100 || Number.isInteger(value)
  return isWhole ? Math.round(value).toLocaleString('en') : value.toFixed(2)
}

/** The median, with the range in parentheses. */
export function shownSpread(values: readonly number[]): string {
  return `${shown(median(values))} (${shown(Math.min(...values))}–${shown(Math.max(...values))})`
}

/** Returns a Markdown table, padded for a terminal. Columns of figures are aligned right. */
export function table(titles: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const columns = titles.map((title, at) => {
    const cells = rows.map((row) => (typeof row[at] === 'number' ? shown(row[at]) : row[at]!))
    const width = Math.max(3, title.length, ...cells.map((cell) => cell.length))
    const isText = cells.some((cell) => /[a-z]/i.test(cell))
    const rule = (isText ? '-' : ':').padStart(width, '-')
    return [title, rule, ...cells].map((cell) => cell[isText ? 'padEnd' : 'padStart'](width))
  })
  const line = (at: number): string => `| ${columns.map((cells) => cells[at]).join(' | ')} |`
  return columns[0]!.map((_, at) => line(at)).join('\n')
}
