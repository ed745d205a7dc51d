/**
 * Writes HdrHistogram's interval log (format 1.3), a line at a time, so that an interrupted run
 * leaves its log. Values are nanoseconds, which HdrHistogram's tools assume by default.
 */
import { appendFileSync, writeFileSync } from 'node:fs'
import { HistogramLogWriter } from 'hdr-histogram-js'
import { CliError, EXIT_FAILED } from '../../base/exit.ts'
import { messageOf } from '../../base/message-of.ts'
import { counted } from '../../syntax/counted.ts'
import { commentsOf, inNanoseconds } from './histogram.ts'
import type { Interval } from './intervals.ts'

const NANOS_PER_MS = 1_000_000

export class IntervalLog {
  private readonly path: string
  private hasHeader = false
  /** The message of the write that failed. */
  private failure: string | undefined

  constructor(path: string) {
    this.path = path
  }

  /** Appends an interval. A failed write ends the log but not the run; `finish` reports it. */
  add({ startMs, lengthMs, dateMs, latencies, errors }: Interval): void {
    let text = ''
    const writer = new HistogramLogWriter((line) => (text += line))
    if (!this.hasHeader) writeHeader(writer, dateMs - startMs)
    const [start, end] = [startMs / 1000, (startMs + lengthMs) / 1000]
    writer.outputIntervalHistogram(inNanoseconds(latencies), start, end, NANOS_PER_MS)
    if (errors > 0)
      writer.outputComment(`[The interval above omits ${counted(errors, 'failed operation')}]`)
    this.write(text)
  }

  /** Appends notes about the whole run. Throws if the log is incomplete. */
  finish(notes: readonly string[]): void {
    this.write(commentsOf(notes))
    if (this.failure === undefined) return
    throw new CliError(EXIT_FAILED, `cannot write ${this.path}: ${this.failure}`)
  }

  private write(text: string): void {
    if (this.failure !== undefined) return
    try {
      if (this.hasHeader) appendFileSync(this.path, text)
      else writeFileSync(this.path, text)
      this.hasHeader = true
    } catch (error) {
      this.failure = messageOf(error)
    }
  }
}

function writeHeader(writer: HistogramLogWriter, dateMs: number): void {
  const seconds = `${(dateMs / 1000).toFixed(3)} (seconds since epoch)`
  writer.outputLogFormatVersion()
  // `outputStartTime` would add an empty line, which the format does not allow.
  writer.outputComment(`[StartTime: ${seconds}, ${new Date(dateMs).toISOString()}]`)
  writer.outputComment(`[BaseTime: ${seconds}]`)
  writer.outputComment('[Values are nanoseconds; Interval_Max is in milliseconds]')
  writer.outputComment('[Omits the warm-up and failed operations]')
  writer.outputLegend()
}
