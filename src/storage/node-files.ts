/**
 * The `FileSystem` implementation for Node.js. `write` and `read`, the log's hot path, use the
 * callback API on a raw descriptor, so each takes one round trip to the thread pool without the
 * promise overhead of a `FileHandle`.
 */
import { close, constants, fstat, fsync, open, read, write } from 'node:fs'
import { access, mkdir, readdir, rename, statfs, unlink } from 'node:fs/promises'
import { promisify } from 'node:util'
import {
  errorCodeOf,
  type File,
  type FileSystem,
  type OpenOptions,
  writeFully,
} from './file-system.ts'

const openDescriptor = promisify(open) as (
  path: string,
  flags: number,
  mode?: number,
) => Promise<number>
const closeDescriptor = promisify(close)
const syncDescriptor = promisify(fsync)
const stats = promisify(fstat) as (descriptor: number) => Promise<{ size: number }>

/** Only the user that runs the node may read the files. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700
const ZEROS = Buffer.alloc(1024 * 1024)

class NodeFile implements File {
  readonly path: string
  private readonly descriptor: number
  private closed = false

  constructor(path: string, descriptor: number) {
    this.path = path
    this.descriptor = descriptor
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return writeFully(this.writeOnce, bytes, position)
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    let count = 0
    while (count < into.length) {
      const more = await this.readOnce(into, count, position + count)
      if (more === 0) break
      count += more
    }
    return count
  }

  async size(): Promise<number> {
    return (await stats(this.descriptor)).size
  }

  async addZeros(bytes: number): Promise<void> {
    const begin = await this.size()
    for (let done = 0; done < bytes; done += ZEROS.length) {
      await this.write(ZEROS.subarray(0, Math.min(ZEROS.length, bytes - done)), begin + done)
    }
  }

  sync(): Promise<void> {
    return syncDescriptor(this.descriptor)
  }

  async close(): Promise<void> {
    if (this.closed) return
    this.closed = true
    await closeDescriptor(this.descriptor)
  }

  private readonly writeOnce = (bytes: Uint8Array, position: number): Promise<number> =>
    new Promise((resolve, reject) => {
      write(this.descriptor, bytes, 0, bytes.length, position, (error, count) => {
        if (error === null) resolve(count)
        else reject(error)
      })
    })

  private readOnce(into: Uint8Array, offset: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      read(this.descriptor, into, offset, into.length - offset, position, (error, count) => {
        if (error === null) resolve(count)
        else reject(error)
      })
    })
  }
}

export const nodeFileSystem: FileSystem = {
  async open(path: string, options: OpenOptions = {}): Promise<File> {
    const flags =
      constants.O_RDWR |
      (options.create === true ? constants.O_CREAT : 0) |
      (options.dataSync === true ? constants.O_DSYNC : 0)
    return new NodeFile(path, await openDescriptor(path, flags, FILE_MODE))
  },

  rename,
  unlink,

  async list(directory: string): Promise<string[]> {
    return (await readdir(directory)).sort()
  },

  async makeDirectory(path: string): Promise<void> {
    await mkdir(path, { recursive: true, mode: DIRECTORY_MODE })
  },

  async syncDirectory(path: string): Promise<void> {
    const descriptor = await openDescriptor(path, constants.O_RDONLY | constants.O_DIRECTORY)
    try {
      await syncDescriptor(descriptor)
    } finally {
      await closeDescriptor(descriptor)
    }
  },

  async exists(path: string): Promise<boolean> {
    try {
      await access(path)
      return true
    } catch (error) {
      if (errorCodeOf(error) === 'ENOENT') return false
      throw error
    }
  },

  async freeBytes(path: string): Promise<number> {
    const { bavail, frsize } = await statfs(path)
    return bavail * frsize
  },
}
