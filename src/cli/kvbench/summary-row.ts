/** A row of a run's summary, which is a line on a terminal and a table row in the report. */
import type { LatencyMs } from './histogram.ts'

export interface SummaryRow {
  readonly label: string
  readonly latencyMs?: LatencyMs
  /** The value, or a note after the latencies. */
  readonly text?: string
}

export function lineOf({ label, latencyMs = {}, text }: SummaryRow): string {
  const latencies = Object.entries(latencyMs).map(([name, ms]) => `${name} ${ms.toFixed(2)}`)
  return `  ${label.padEnd(12)}${[...latencies, ...(text === undefined ? [] : [text])].join('  ')}`
}
