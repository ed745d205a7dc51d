/**
 * The file system interface used by the log and the data directory, so that the simulator can
 * substitute its own disk. Failures reject with an `Error` that has the system's `code` (`ENOSPC`,
 * `EIO`, `ENOENT` …). Callers convert it to a `FatalError` with an actionable message.
 *
 * Every implementation guarantees:
 * - data written to a file opened with `dataSync` is durable when `write` resolves;
 * - other data, and a file's size, are durable when the file's `sync` resolves;
 * - directory entries (created, renamed and removed files) are durable when `syncDirectory`
 *   resolves.
 *
 * After a crash, anything else may have survived completely, partially or not at all.
 */
export interface OpenOptions {
  /** Creates the file if it does not exist. */
  readonly create?: boolean
  /** Opens with O_DSYNC, so that a durable write takes one round trip to the thread pool. */
  readonly dataSync?: boolean
}

export interface File {
  readonly path: string
  /**
   * Writes all of `bytes` at `position`. After a rejection, some of them may have been written. The
   * bytes must not change until the call settles. A file may have only one write in flight.
   */
  write(bytes: Uint8Array, position: number): Promise<void>
  /**
   * Reads into `into` from `position`. Returns the number of bytes read, which is less than the
   * length of `into` only at the end of the file.
   */
  read(into: Uint8Array, position: number): Promise<number>
  /** Current size in bytes. */
  size(): Promise<number>
  /**
   * Appends `bytes` zeros, which forces the disk to allocate the space. Not durable before `sync`.
   * After a failure, some of them may have been appended.
   */
  addZeros(bytes: number): Promise<void>
  sync(): Promise<void>
  /** The file must have no call in flight. Idempotent. */
  close(): Promise<void>
}

export interface FileSystem {
  open(path: string, options?: OpenOptions): Promise<File>
  /** Replaces `to` if it exists. Both paths must be in one directory. */
  rename(from: string, to: string): Promise<void>
  unlink(path: string): Promise<void>
  /** Names in a directory, ascending, without `.` and `..`. */
  list(directory: string): Promise<string[]>
  /** Creates the directory and any missing parents. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** Whether there is a file or directory of that name. */
  exists(path: string): Promise<boolean>
  /** Free bytes that this process may still use on the disk of `path`. */
  freeBytes(path: string): Promise<number>
}

/** The system's code of a failed file operation, `''` if it has none. */
export function errorCodeOf(error: unknown): string {
  const code: unknown = error instanceof Error && 'code' in error ? error.code : undefined
  return typeof code === 'string' ? code : ''
}

/** Whether the failure, or one of its causes, is a lack of space on the disk. */
export function isDiskFull(error: unknown): boolean {
  return errorCodeOf(error) === 'ENOSPC' || (error instanceof Error && isDiskFull(error.cause))
}

/** Pause before a write that found the disk full is repeated, in milliseconds. */
export const FULL_DISK_RETRY_MS = 1000

/**
 * Repeats `writeSome`, which behaves like write(2), until all bytes are written. On a nearly full
 * disk a write is short; only the next one fails with `ENOSPC`.
 */
export function writeFully(
  writeSome: (bytes: Uint8Array, position: number) => Promise<number>,
  bytes: Uint8Array,
  position: number,
): Promise<void> {
  return writeSome(bytes, position).then((count) => {
    if (count === bytes.length) return undefined
    if (count === 0) throw new Error(`a write of ${bytes.length} bytes made no progress`)
    return writeFully(writeSome, bytes.subarray(count), position + count)
  })
}

export function joinPath(directory: string, name: string): string {
  return directory.endsWith('/') ? directory + name : `${directory}/${name}`
}

/** The directory part of a path; `.` if it has none. */
export function directoryOf(path: string): string {
  const slash = path.lastIndexOf('/')
  if (slash < 0) return '.'
  return slash === 0 ? '/' : path.slice(0, slash)
}

/** The whole content of a small file, or `undefined` if there is none. */
export async function readSmallFile(
  fileSystem: FileSystem,
  path: string,
): Promise<Buffer | undefined> {
  if (!(await fileSystem.exists(path))) return undefined
  const file = await fileSystem.open(path)
  try {
    const content = Buffer.alloc(await file.size())
    const count = await file.read(content, 0)
    return content.subarray(0, count)
  } finally {
    await file.close()
  }
}

/**
 * Atomically and durably replaces a small file with `content`: after a crash at any point, the file
 * has either the old or the new content. Writes a temporary file with the suffix `.new` and renames
 * it.
 */
export async function replaceSmallFile(
  fileSystem: FileSystem,
  path: string,
  content: Uint8Array,
): Promise<void> {
  const draft = `${path}.new`
  if (await fileSystem.exists(draft)) await fileSystem.unlink(draft)
  const file = await fileSystem.open(draft, { create: true })
  try {
    await file.write(content, 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await fileSystem.rename(draft, path)
  await fileSystem.syncDirectory(directoryOf(path))
}
