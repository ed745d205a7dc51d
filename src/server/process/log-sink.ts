/**
 * A bounded queue between the logger and its output, so that logging never delays or ends the node.
 * While the output is slow, lines wait. When the queue is full, or the output returns an error,
 * they are dropped and counted, and a line reports the count once the output works again.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import { errorCodeOf } from '../../storage/file-system.ts'
import type { LogOutput, WriteResult } from './log-output.ts'

export interface LogSinkOptions {
  readonly output: LogOutput
  readonly scheduler: Scheduler
  /** Formats the line that reports `count` dropped lines. */
  readonly droppedLine: (count: number) => string
}

export const QUEUE_BYTES_MAX = 1 << 20
/** Pause before the next write to an output that is full. */
const FULL_RETRY_MS = 20
/** Pause before the next write to an output that is stalled or has returned an error. */
const FAILED_RETRY_MS = 500
/** An output that accepts nothing for this long counts as stalled. */
export const STALL_MS = 2_000

/** Lines that are written together. */
interface Batch {
  /** What remains to be written. */
  bytes: Buffer
  /** The number of dropped lines that this batch reports; 0 = it is a batch of ordinary lines. */
  readonly reportedDrops: number
  /** Whether the output ends in the middle of this batch's first remaining line. */
  isMidLine: boolean
}

const NEWLINE = 0x0a

export class LogSink {
  /** Lines lost since the start. */
  droppedLines = 0
  /** Whether a thread is stuck in a write: the process would wait for it at exit. */
  isHung = false
  private readonly options: LogSinkOptions
  /** Why the output does not accept lines; undefined while it does. */
  private failure: string | undefined
  private queue: Buffer[] = []
  private queuedBytes = 0
  private unreported = 0
  private batch: Batch | undefined
  /** A write or a reopen is in flight. */
  private isBusy = false
  private isPumping = false
  private retryTimer: Timer | undefined
  private stallTimer: Timer | undefined
  private onReopened: ((error: Error | null) => void) | undefined
  private waiters: (() => void)[] = []

  constructor(options: LogSinkOptions) {
    this.options = options
  }

  /** Why lines are not being written; undefined while they are. */
  get problem(): string | undefined {
    return this.failure ?? (this.unreported > 0 ? 'its output is too slow' : undefined)
  }

  /** `line` ends with a line feed. */
  write(line: string): void {
    const bytes = Buffer.from(line)
    if (this.queuedBytes + bytes.length > QUEUE_BYTES_MAX) this.drop(1)
    else {
      this.queue.push(bytes)
      this.queuedBytes += bytes.length
    }
    this.pump()
  }

  /** Opens the output again between two writes, if it is a file. */
  reopen(done: (error: Error | null) => void): void {
    if (this.options.output.reopen === undefined) return
    this.onReopened = done
    this.retryTimer?.cancel()
    this.retryTimer = undefined
    this.pump()
  }

  /** Resolves when every line is written, or the output has failed or stalled. */
  flushed(): Promise<void> {
    if (this.failure !== undefined || this.isIdle) return Promise.resolve()
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  /**
   * Removes and returns all that is neither written nor being written. For a process that exits.
   */
  takeUnwritten(): Buffer {
    const parts = this.isBusy || this.batch === undefined ? [] : [this.batch.bytes]
    if (this.unreported > 0) parts.push(Buffer.from(this.options.droppedLine(this.unreported)))
    const all = Buffer.concat([...parts, ...this.queue])
    if (!this.isBusy) this.batch = undefined
    this.queue = []
    this.queuedBytes = this.unreported = 0
    return all
  }

  private get isIdle(): boolean {
    return !this.isBusy && this.batch === undefined && this.queue.length + this.unreported === 0
  }

  /** A loop, not recursion: the output may complete a write before it returns. */
  private pump(): void {
    if (this.isPumping) return
    this.isPumping = true
    while (!this.isBusy && this.retryTimer === undefined && (!this.isIdle || this.onReopened))
      this.start()
    this.isPumping = false
    if (this.isIdle) this.resolveWaiters()
  }

  private start(): void {
    const { output, scheduler } = this.options
    const { onReopened } = this
    this.isBusy = true
    this.stallTimer ??= scheduler.after(STALL_MS, () => this.checkStall())
    if (onReopened === undefined) {
      const batch = (this.batch ??= this.nextBatch())
      output.write(batch.bytes, (result) => this.written(batch, result))
      return
    }
    this.onReopened = undefined
    output.reopen!((error) => {
      this.isBusy = this.isHung = false
      this.stopStallTimer()
      // The rest of a line belongs to the previous file.
      if (error === null && this.batch?.isMidLine === true) this.dropBatch(this.batch, 0)
      onReopened(error)
      this.pump()
    })
  }

  private nextBatch(): Batch {
    const { output, droppedLine } = this.options
    const reportedDrops = this.unreported
    // The queued lines are older than the dropped ones, so the report of the drops comes last.
    if (this.queue.length === 0) {
      this.unreported = 0
      return { bytes: Buffer.from(droppedLine(reportedDrops)), reportedDrops, isMidLine: false }
    }
    let size = 0
    const end = this.queue.findIndex(({ length }, at) => {
      size += length
      return at > 0 && size > output.batchBytes
    })
    const bytes = Buffer.concat(this.queue.splice(0, end < 0 ? this.queue.length : end))
    this.queuedBytes -= bytes.length
    return { bytes, reportedDrops: 0, isMidLine: false }
  }

  private written(batch: Batch, result: WriteResult): void {
    this.isBusy = this.isHung = false
    if (typeof result === 'number' && result > 0) {
      this.stopStallTimer()
      batch.isMidLine = batch.bytes[result - 1] !== NEWLINE
      batch.bytes = batch.bytes.subarray(result)
      if (batch.bytes.length === 0) {
        this.batch = undefined
        this.failure = undefined
      }
    } else if (typeof result === 'number' || errorCodeOf(result) === 'EAGAIN') {
      this.retryAfter(this.failure === undefined ? FULL_RETRY_MS : FAILED_RETRY_MS)
    } else this.failed(batch, result)
    this.pump()
  }

  private failed(batch: Batch, error: Error): void {
    this.stopStallTimer()
    // A partly written line is finished later; otherwise the next line would be appended to its
    // first half.
    this.dropBatch(batch, batch.isMidLine ? batch.bytes.indexOf(NEWLINE) + 1 : 0)
    this.drop(this.queue.length)
    this.queue = []
    this.queuedBytes = 0
    this.failure = error.message
    this.retryAfter(FAILED_RETRY_MS)
    this.resolveWaiters()
  }

  private dropBatch(batch: Batch, keptBytes: number): void {
    const lost = batch.bytes.subarray(keptBytes)
    if (batch.reportedDrops === 0) this.drop(lost.filter((byte) => byte === NEWLINE).length)
    else if (keptBytes === 0) this.unreported += batch.reportedDrops
    batch.bytes = batch.bytes.subarray(0, keptBytes)
    if (keptBytes === 0) this.batch = undefined
  }

  private drop(lines: number): void {
    this.droppedLines += lines
    this.unreported += lines
  }

  private retryAfter(delayMs: number): void {
    this.retryTimer = this.options.scheduler.after(delayMs, () => {
      this.retryTimer = undefined
      this.pump()
    })
  }

  /**
   * After a pause of the process, timers run before write completions, so the check waits for
   * those.
   */
  private checkStall(): void {
    const { stallTimer } = this
    this.options.scheduler.endOfTurn(() => {
      if (this.stallTimer !== stallTimer) return
      this.failure = STALLED
      this.isHung = this.isBusy
      this.resolveWaiters()
    })
  }

  private stopStallTimer(): void {
    this.stallTimer?.cancel()
    this.stallTimer = undefined
  }

  private resolveWaiters(): void {
    for (const resolve of this.waiters.splice(0)) resolve()
  }
}

const STALLED = `its output has accepted nothing for ${STALL_MS / 1000} s or more`
