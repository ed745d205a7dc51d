/**
 * The audit log's file, with size-based rotation. It is reopened for each line, so that external
 * tools may move it, and only its owner can read it. Writes are synchronous, because an action must
 * be recorded before it starts.
 */
import { closeSync, openSync, renameSync, rmSync, statSync, writeSync } from 'node:fs'
import { APPEND_FLAGS } from './log-output.ts'

export interface AuditFileOptions {
  readonly path: string
  /** Size in bytes at which the file is rotated. */
  readonly bytesMax: number
  /** Number of rotated files to retain; `path.1` is the newest. */
  readonly filesMax: number
}

const MODE = 0o600
const NEWLINE = 0x0a

export class AuditFile {
  private readonly options: AuditFileOptions
  /** The last write failed part-way, as on a full disk. */
  private isMidLine = false

  constructor(options: AuditFileOptions) {
    this.options = options
  }

  /** Throws the system's error when the line cannot be written. */
  append(line: string): void {
    const { path, bytesMax } = this.options
    const { size } = statSync(path, { throwIfNoEntry: false }) ?? { size: 0 }
    if (size >= bytesMax) this.rotate()
    // The fragment gets a line of its own, so that this entry can be parsed.
    const bytes = Buffer.from(this.isMidLine ? `\n${line}` : line)
    const descriptor = openSync(path, APPEND_FLAGS, MODE)
    try {
      for (let written = 0; written < bytes.length;) {
        written += writeSync(descriptor, bytes, written)
        this.isMidLine = bytes[written - 1] !== NEWLINE
      }
    } finally {
      closeSync(descriptor)
    }
  }

  private rotate(): void {
    const { path, filesMax } = this.options
    const nameOf = (at: number) => (at === 0 ? path : `${path}.${at}`)
    rmSync(nameOf(filesMax), { force: true })
    for (let at = filesMax - 1; at >= 0; at--) {
      if (statSync(nameOf(at), { throwIfNoEntry: false }) === undefined) continue
      renameSync(nameOf(at), nameOf(at + 1))
    }
  }
}
