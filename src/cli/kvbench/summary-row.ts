/** A row of a run's summary, which is a line on a terminal and a table row in the report. */
import type { LatencyMs } from './histogram.ts'

export interface SummaryRow {
  readonly label: string
  readonly latencyMs?: LatencyMs
  /** The value, or a note after the latencies. */
  readonly text?: string
}

/** Aligns a table for a terminal: the first column to the left, the others to the right. */
export function tableLines(rows: readonly (readonly string[])[]): string[] {
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((cells) => cells[at]!.length)))
  const pad = (cell: string, at: number) => cell[at === 0 ? 'padEnd' : 'padStart'](widths[at]!)
  return rows.map((cells) => `  ${cells.map(pad).join('   ')}`)
}

export function lineOf({ label, latencyMs = {}, text }: SummaryRow): string {
  const latencies = Object.entries(latencyMs).map(([name, ms]) => `${name} ${ms.toFixed(2)}`)
  return `  ${label.padEnd(12)}${[...latencies, ...(text === undefined ? [] : [text])].join('  ')}`
}
