/** Keeps the errors of a run, and prints them. */
import { shown, table } from '../../lib/report.ts'

/** Of each kind of operation and code, so that a flood of one error does not hide the others. */
const KEPT_MAX = 20

export class Failures {
  count = 0
  private readonly byCause = new Map<string, { count: number; readonly rows: string[][] }>()

  /** @param kind the operation, or the step of the benchmark, that has failed */
  add(kind: string, error: unknown): void {
    const { code = '', message = String(error) } = Object(error) as Partial<Record<string, unknown>>
    const name = `${kind} ${String(code)}`.trim()
    const cause = this.byCause.getOrInsertComputed(name, () => ({ count: 0, rows: [] }))
    this.count++
    if (++cause.count > KEPT_MAX) return
    const row = [new Date().toISOString(), kind, String(code), String(message)]
    cause.rows.push(row)
    console.error(row.join('  '))
  }

  /** The number of errors of each cause, and the first ones in the order of their times. */
  report(): string {
    if (this.count === 0) return 'No operation failed.'
    const counts = [...this.byCause].map(([name, { count }]) => `${name}: ${shown(count)}`)
    const rows = [...this.byCause.values()].flatMap(({ rows }) => rows)
    rows.sort(([a], [b]) => a!.localeCompare(b!))
    return `Failed: ${counts.join('; ')}.\n\n${table(['time', 'operation', 'code', 'message'], rows)}`
  }
}
