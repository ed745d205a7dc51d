/** The destinations of the node's log. None of them blocks the event loop or throws on a write. */
import {
  close,
  constants,
  fstatSync,
  open,
  openSync,
  statSync,
  write,
  writeSync,
  type NoParamCallback,
} from 'node:fs'
import { FatalError } from '../../base/errors.ts'
import { errorCodeOf } from '../../storage/file-system.ts'

/** The number of bytes written, which may be fewer than given, or the system's error. */
export type WriteResult = number | Error

export interface LogOutput {
  /** Size in bytes up to which lines are joined into one write. */
  readonly batchBytes: number
  /** Whether journald reads the output, and so takes a priority from the start of each line. */
  readonly isJournal?: boolean
  /** Only one write may be in flight. `done` may run before this returns. */
  write(bytes: Buffer, done: (result: WriteResult) => void): void
  /** Writes synchronously, for an exiting process whose event loop will not run again. */
  writeSync(bytes: Buffer): WriteResult
  /**
   * Reopens the file by its path; after a failure the old file stays in use. Must not be called
   * during a write.
   */
  reopen?(done: NoParamCallback): void
}

const STDERR = 2
/** PIPE_BUF: a pipe does not mix a write up to this size with those of other processes. */
const STREAM_BATCH_BYTES = 4096
const FILE_BATCH_BYTES = 256 * 1024
/** O_NONBLOCK: a FIFO or terminal that is not read gives an error, and does not block the node. */
export const APPEND_FLAGS =
  constants.O_WRONLY |
  constants.O_APPEND |
  constants.O_CREAT |
  constants.O_NONBLOCK |
  constants.O_NOCTTY

/** The internal handle that Node.js has for a pipe, a socket or a terminal, but not for a file. */
interface StreamHandle {
  setBlocking(isBlocking: boolean): void
}

export function standardErrorOutput(): LogOutput {
  // Node.js prints its own warnings to this stream, and an error event would end the process.
  process.stderr.on('error', () => undefined)
  const { _handle: handle } = process.stderr as { readonly _handle?: StreamHandle }
  if (handle === undefined) return new FileOutput(STDERR)
  const writeNow = (bytes: Buffer): WriteResult => {
    // Set before every write, because all processes that share this descriptor can change its mode.
    handle.setBlocking(false)
    return tryWrite(STDERR, bytes)
  }
  return {
    batchBytes: STREAM_BATCH_BYTES,
    isJournal: isJournal(STDERR),
    write: (bytes, done) => done(writeNow(bytes)),
    writeSync: writeNow,
  }
}

/**
 * @throws FatalError `bad-configuration` if the file cannot be opened, and waiting will not help
 */
export function fileOutput(path: string): LogOutput {
  try {
    return new FileOutput(openSync(path, APPEND_FLAGS), path)
  } catch (error) {
    const code = errorCodeOf(error)
    const isDiskFull = code === 'ENOSPC' || code === 'EDQUOT'
    const hasNoReader = code === 'ENXIO' && statSync(path).isFIFO()
    if (isDiskFull || hasNoReader) return new FileOutput(undefined, path)
    const message = `cannot open the log file: ${(error as Error).message}`
    throw new FatalError('bad-configuration', message, { cause: error })
  }
}

/** Writes on the thread pool, because a regular file on a stalled disk blocks in any mode. */
class FileOutput implements LogOutput {
  readonly batchBytes = FILE_BATCH_BYTES
  /** Undefined while the file could not be opened: each write then tries again. */
  private descriptor: number | undefined
  private readonly path: string | undefined

  constructor(descriptor: number | undefined, path?: string) {
    this.descriptor = descriptor
    this.path = path
  }

  write(bytes: Buffer, done: (result: WriteResult) => void): void {
    if (this.descriptor === undefined) {
      this.reopen((error) => (error === null ? this.write(bytes, done) : done(error)))
    } else write(this.descriptor, bytes, (error, written) => done(error ?? written))
  }

  writeSync(bytes: Buffer): WriteResult {
    const { descriptor } = this
    return descriptor === undefined ? new Error('not open') : tryWrite(descriptor, bytes)
  }

  reopen(done: NoParamCallback): void {
    if (this.path === undefined) {
      done(null)
      return
    }
    open(this.path, APPEND_FLAGS, (error, descriptor) => {
      if (error === null) {
        if (this.descriptor !== undefined) close(this.descriptor, () => undefined)
        this.descriptor = descriptor
      }
      done(error)
    })
  }
}

/**
 * systemd puts the device and inode of the journal's socket in JOURNAL_STREAM (systemd.exec(5)).
 * The variable alone proves nothing, since a process with a redirected output inherits it too.
 */
function isJournal(descriptor: number): boolean {
  const { dev, ino } = fstatSync(descriptor, { bigint: true })
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`
}

function tryWrite(descriptor: number, bytes: Buffer): WriteResult {
  try {
    return writeSync(descriptor, bytes)
  } catch (error) {
    return error as Error
  }
}
