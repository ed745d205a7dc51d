/**
 * Bounds the disk space of RocksDB's text log, `LOG`. RocksDB appends to it for every flush and
 * compaction, and keeps the logs of 1,000 earlier runs. The binding exposes no option for either.
 *
 * RocksDB never reopens the file, so a full log is copied and then truncated. RocksDB continues at
 * its old offset, which leaves a hole: the file's length keeps growing, but its disk usage does
 * not.
 */
import { open, readdir, rm, stat, writeFile, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { everyInBackground, systemClock, type Timer } from '../base/clock.ts'

/** Bytes at which the log is rotated, and the most that an old log may have. */
export const INFO_LOG_BYTES_MAX = 4 * 2 ** 20
export const OLD_INFO_LOGS_MAX = 4
const CHECK_INTERVAL_MS = 60_000
/** RocksDB's name for an earlier log. The number is the time of the rotation in microseconds. */
const OLD_LOG = /^LOG\.old\.\d+$/

export class InfoLog {
  private readonly directory: string
  private readonly timer: Timer
  /** Length of the hole at the start of the log, in bytes. */
  private holeBytes = 0
  /** Stays open, because a second process that tries to open the database renames the log. */
  private file: FileHandle | undefined
  private trimming = Promise.resolve()

  /** @param directory a database that this process has just opened */
  constructor(directory: string) {
    this.directory = directory
    this.timer = everyInBackground(CHECK_INTERVAL_MS, () => void this.trim())
  }

  /** Never rejects: the log is only a diagnostic aid, and the next check tries again. */
  trim(): Promise<void> {
    this.trimming = this.trimming
      .then(() => this.rotate())
      .then(() => this.trimOldLogs())
      .catch(() => undefined)
    return this.trimming
  }

  async close(): Promise<void> {
    this.timer.cancel()
    await this.trimming
    await this.file?.close()
  }

  private async rotate(): Promise<void> {
    this.file ??= await open(join(this.directory, 'LOG'), 'r+')
    const { size } = await this.file.stat()
    if (size - this.holeBytes < INFO_LOG_BYTES_MAX) return
    const tail = await tailOf(this.file, size)
    // Truncate first, so that this also works on a full disk.
    await this.file.truncate(0)
    this.holeBytes = size
    await writeFile(join(this.directory, `LOG.old.${systemClock.wallMicros()}`), tail)
  }

  private async trimOldLogs(): Promise<void> {
    const names = (await readdir(this.directory)).filter((name) => OLD_LOG.test(name))
    const paths = names.sort().map((name) => join(this.directory, name))
    for (const path of paths.slice(0, -OLD_INFO_LOGS_MAX)) await rm(path, { force: true })
    for (const path of paths.slice(-OLD_INFO_LOGS_MAX)) await keepTail(path)
  }
}

/** Shortens the log of an earlier run. */
async function keepTail(path: string): Promise<void> {
  const { size } = await stat(path)
  if (size <= INFO_LOG_BYTES_MAX) return
  const file = await open(path)
  const tail = await tailOf(file, size).finally(() => file.close())
  await writeFile(path, tail)
}

/** The end of a log that is at least `INFO_LOG_BYTES_MAX` long, without any part of its hole. */
async function tailOf(file: FileHandle, size: number): Promise<Buffer> {
  const tail = Buffer.alloc(INFO_LOG_BYTES_MAX)
  const { bytesRead } = await file.read(tail, 0, tail.length, size - tail.length)
  const text = tail.subarray(0, bytesRead)
  return text.subarray(text.lastIndexOf(0) + 1)
}
