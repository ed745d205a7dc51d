/**
 * The structured log of this process, as JSON lines, including the synchronous flush before an
 * exit.
 */
import { levels } from 'pino'
import { systemClock, systemScheduler } from '../../base/clock.ts'
import { FatalError } from '../../base/errors.ts'
import { inTime } from '../../base/sleep.ts'
import type { Config } from '../../config/config.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import type { ProcessAlarm } from '../common/context/environment.ts'
import type { NodeLog } from '../../base/node-log.ts'
import { LogAggregator } from './log-aggregator.ts'
import { LogFormat, withPriority, type LogEntry } from './log-format.ts'
import { fileOutput, type LogOutput } from './log-output.ts'
import { RecentLog } from './log-recent.ts'
import { LogSink, STALL_MS } from './log-sink.ts'

/** How long an exit waits for the reader of a full pipe, for each output. */
const EXIT_WAIT_MS = 500
const EXIT_RETRY_MS = 5

export class ProcessLog {
  readonly log: NodeLog = (level, message, fields) => this.aggregator.log(level, message, fields)
  private readonly output: LogOutput
  private readonly sink: LogSink
  private readonly levelMin: number
  private readonly recent = new RecentLog()
  private readonly aggregator = new LogAggregator(systemScheduler, (level, message, fields) =>
    this.write({ level, message, fields }),
  )
  private readonly format = new LogFormat()
  private nodeId: number | undefined

  /** @throws FatalError `bad-configuration` if the log file cannot be opened */
  constructor(config: Config, standardError: LogOutput) {
    this.nodeId = config.nodeId
    this.levelMin = levels.values[config.logLevel]!
    this.output = config.logFile === '' ? standardError : fileOutput(config.logFile)
    this.sink = new LogSink({
      output: this.output,
      scheduler: systemScheduler,
      droppedLine: (dropped) =>
        this.line({ level: 'warn', message: 'log lines were dropped', fields: { dropped } }),
    })
  }

  /** A joining node learns its id after its first lines. */
  setNodeId(nodeId: number): void {
    this.nodeId = nodeId
  }

  /** The latest lines of level `info` and above, whatever `logLevel` is, without user data. */
  recentLines(): readonly string[] {
    return this.recent.lines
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
    this.aggregator.flush()
    return inTime(systemScheduler, 2 * STALL_MS, this.sink.flushed())
  }

  /** Writes what is queued, and the reason for a fatal exit, without the event loop. */
  finish(fatal?: { readonly error: unknown }): void {
    if (this.sink.isHung) return
    this.aggregator.flush()
    const last = fatal && this.line(exitEntry(fatal.error))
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

  private write(entry: LogEntry): void {
    if (entry.level !== 'debug') this.recent.add(this.format.shareable(this.nodeId, entry))
    if (levels.values[entry.level]! >= this.levelMin) this.sink.write(this.line(entry))
  }

  private line(entry: LogEntry): string {
    return withPriority(this.output, entry.level, this.format.line(this.nodeId, entry))
  }
}

/** Whether the node exits because an administrator has removed it, which is not a failure. */
export function isRemoval(error: unknown): error is FatalError {
  return error instanceof FatalError && error.kind === 'node-removed'
}

function exitEntry(error: unknown): LogEntry {
  if (!isRemoval(error)) {
    const message = 'the node is exiting after a fatal error'
    return { level: 'fatal', message, fields: { err: error } }
  }
  const message = 'the node is exiting because it was removed from the cluster'
  return { level: 'info', message, fields: { reason: error.message } }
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
