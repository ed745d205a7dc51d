/**
 * Writes HdrHistogram's interval log (format 1.3), a line at a time, so that an interrupted run
 * leaves its log. Values are nanoseconds, which HdrHistogram's tools assume by default.
 * Comments are only in the header, because its C reader fails at any other.
 */
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { HistogramLogWriter } from 'hdr-histogram-js'
import { CliError, EXIT_FAILED } from '../../base/exit.ts'
import { messageOf } from '../../base/message-of.ts'
import { commentsOf, inNanoseconds } from './histogram.ts'
import type { Interval } from './intervals.ts'

const NANOS_PER_MS = 1_000_000
/** The C reader takes 127 bytes of a header line. This leaves room for `#[`, `]` and its end. */
const NOTE_PART = /\S.{0,122}(?=\s|$)|\S{123}/g

export class IntervalLog {
  private readonly path: string
  private hasHeader = false
  /** The message of the write that failed. */
  private failure: string | undefined

  constructor(path: string) {
    this.path = path
  }

  /** Appends an interval. A failed write ends the log but not the run; `finish` reports it. */
  add({ startMs, lengthMs, dateMs, latencies }: Interval): void {
    let text = ''
    const writer = new HistogramLogWriter((line) => (text += line))
    if (!this.hasHeader) writeHeader(writer, dateMs - startMs)
    const [start, end] = [startMs / 1000, (startMs + lengthMs) / 1000]
    writer.outputIntervalHistogram(inNanoseconds(latencies), start, end, NANOS_PER_MS)
    this.write(() => (this.hasHeader ? appendFileSync : writeFileSync)(this.path, text))
    this.hasHeader = true
  }

  /** Adds notes about the whole run to the header. Throws if the log is incomplete. */
  finish(notes: readonly string[]): void {
    const comments = commentsOf(notes.flatMap((note) => note.match(NOTE_PART) ?? []))
    this.write(() => {
      const text = readFileSync(this.path, 'utf8').replace(/^(?=")/m, () => comments)
      writeFileSync(`${this.path}.new`, text)
      renameSync(`${this.path}.new`, this.path)
    })
    if (this.failure === undefined) return
    throw new CliError(EXIT_FAILED, `cannot write ${this.path}: ${this.failure}`)
  }

  private write(change: () => void): void {
    if (this.failure !== undefined) return
    try {
      change()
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
