/**
 * The structured log of this process, as JSON lines, including the synchronous flush before an
 * exit.
 */
import { pino, type DestinationStream, type Logger } from 'pino'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import type { Config } from '../../config/config.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import type { NodeLog, ProcessAlarm } from '../context/environment.ts'
import { fileOutput, type LogOutput } from './log-output.ts'
import { LogSink, STALL_MS } from './log-sink.ts'

/** How long an exit waits for the reader of a full pipe, for each output. */
const EXIT_WAIT_MS = 500
const EXIT_RETRY_MS = 5

export class ProcessLog {
  readonly log: NodeLog = (level, message, fields) => this.logger[level](fields ?? {}, message)
  private readonly config: Config
  private readonly output: LogOutput
  private readonly sink: LogSink
  private readonly logger: Logger

  /** @throws FatalError `bad-configuration` if the log file cannot be opened */
  constructor(config: Config, standardError: LogOutput) {
    this.config = config
    this.output = config.logFile === '' ? standardError : fileOutput(config.logFile)
    this.sink = new LogSink({
      output: this.output,
      scheduler: systemScheduler,
      droppedLine: (dropped) => this.line('warn', 'log lines were dropped', { dropped }),
    })
    this.logger = this.loggerFor(this.sink, config.logLevel)
  }

  get droppedLines(): number {
    return this.sink.droppedLines
  }

  alarms(): readonly ProcessAlarm[] {
    const { problem, droppedLines } = this.sink
    if (problem === undefined) return []
    const text = `its log cannot be written (${problem}); lines dropped so far: ${droppedLines}`
    return [{ kind: 'log', text }]
  }

  /** Reopens the log file, for log rotation. */
  reopen(): void {
    this.sink.reopen((error) => {
      if (error === null) return
      this.log('warn', 'cannot reopen the log file', { reason: error.message })
    })
  }

  /** Resolves when the log is written, or cannot be. It waits for a slow reader only briefly. */
  flushed(): Promise<void> {
    const timeout = new Promise<void>((resolve) => systemScheduler.after(2 * STALL_MS, resolve))
    return Promise.race([this.sink.flushed(), timeout])
  }

  /** Writes what is queued, and the reason for a fatal exit, without the event loop. */
  finish(fatal?: { readonly error: unknown }): void {
    if (this.sink.isHung) return
    const last =
      fatal && this.line('fatal', 'the node is exiting after a fatal error', { err: fatal.error })
    writeBeforeExit(
      this.output,
      Buffer.concat([this.sink.takeUnwritten(), Buffer.from(last ?? '')]),
    )
  }

  /** Ends the process, even if a write to a stalled disk would keep `process.exit` waiting. */
  exit(code: number): never {
    if (this.sink.isHung) process.kill(process.pid, 'SIGKILL')
    process.exit(code)
  }

  /** One line that bypasses the queue and the log level. */
  private line(level: 'warn' | 'fatal', message: string, fields: object): string {
    let line = ''
    this.loggerFor({ write: (text) => (line = text) }, level)[level](fields, message)
    return line
  }

  private loggerFor(destination: DestinationStream, level: string): Logger {
    // JSON.stringify would turn an exception into `{}`.
    const serializers = { error: pino.stdSerializers.err, err: pino.stdSerializers.err }
    return pino({ level, base: { self: this.config.nodeId }, serializers }, destination)
  }
}

/** Writes as much as the output accepts within a short time. */
export function writeBeforeExit(output: LogOutput, bytes: Buffer): void {
  const giveUpMs = systemClock.monotonicMs() + EXIT_WAIT_MS
  let remaining = bytes
  while (remaining.length > 0) {
    const result = output.writeSync(remaining)
    if (typeof result === 'number') remaining = remaining.subarray(result)
    else if (errorCodeOf(result) !== 'EAGAIN') return
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, EXIT_RETRY_MS)
    if (systemClock.monotonicMs() > giveUpMs) return
  }
}
