/**
 * A progress bar on the last line of a terminal. It is not drawn if the stream is not a terminal.
 */
import { printableLines } from '../../../base/printable.ts'
import { formatSeconds } from '../../../syntax/units.ts'

const REDRAW_MS = 100
const BAR_WIDTH = 24

export interface ProgressState {
  /** Rows so far. */
  readonly rows: number
  /** From 0 to 1; undefined if the total is unknown. */
  readonly fraction: number | undefined
  /** The part of `fraction` that an earlier run did. */
  readonly resumedAt?: number | undefined
}

/** `[########----------------]  33 %  12,345 rows  4,321/s  ETA 12s`. */
export function renderProgress(state: ProgressState, elapsedMs: number): string {
  const rate = elapsedMs > 0 ? Math.round((state.rows * 1000) / elapsedMs) : 0
  const counts = `${state.rows.toLocaleString('en-US')} rows  ${rate.toLocaleString('en-US')}/s`
  const { fraction, resumedAt = 0 } = state
  if (fraction === undefined) return counts
  const filled = Math.round(Math.min(1, fraction) * BAR_WIDTH)
  const bar = '#'.repeat(filled) + '-'.repeat(BAR_WIDTH - filled)
  const percent = String(Math.floor(fraction * 100)).padStart(3)
  const [done, left] = [fraction - resumedAt, Math.max(0, 1 - fraction)]
  const eta = done > 0.001 ? formatSeconds((elapsedMs / 1000) * (left / done)) : '…'
  return `[${bar}] ${percent} %  ${counts}  ETA ${eta}`
}

export class ProgressLine {
  private readonly stream: NodeJS.WriteStream
  private readonly text: (elapsedMs: number) => string
  private readonly startedAt = performance.now()
  private readonly timer: NodeJS.Timeout | undefined

  /** @param text returns the current single-line status */
  constructor(stream: NodeJS.WriteStream, text: (elapsedMs: number) => string) {
    this.stream = stream
    this.text = text
    if (stream.isTTY) this.timer = setInterval(() => this.draw(), REDRAW_MS)
  }

  get elapsedMs(): number {
    return performance.now() - this.startedAt
  }

  /** Prints a message above the progress line. */
  printAbove(text: string): void {
    this.erase()
    this.stream.write(`${printableLines(text)}\n`)
  }

  /** Removes the line. Safe to call twice. */
  end(): void {
    clearInterval(this.timer)
    this.erase()
  }

  private draw(): void {
    this.stream.write(`\r\x1b[K${this.text(this.elapsedMs)}`)
  }

  private erase(): void {
    if (this.stream.isTTY) this.stream.write('\r\x1b[K')
  }
}
