/**
 * A simulated disk with crash and fault injection. `MemoryDisk` outlives processes, `mount` models
 * a process that uses it, and `crash` models a power failure.
 *
 * The model is harsher than most real disks, and never more forgiving than the contract in
 * file-system.ts. Of a directory's unsynced changes, only a prefix survives a crash.
 * memory-inode.ts describes what happens to file contents.
 *
 * Calls in flight during a crash never settle. `DiskHooks` injects faults, and `flipBits` injects
 * bit rot.
 */
import { assert } from '../../../src/base/assert.ts'
import type { Scheduler } from '../../../src/base/clock.ts'
import type { Random } from '../../../src/base/random.ts'
import {
  directoryOf,
  type File,
  type FileSystem,
  type OpenOptions,
  writeFully,
} from '../../../src/storage/file-system.ts'
import { Inode } from './memory-inode.ts'

export type DiskOperation =
  | 'open'
  | 'write'
  | 'read'
  | 'fill'
  | 'sync'
  | 'rename'
  | 'unlink'
  | 'sync-directory'
  | 'metadata'

/** Hooks by which a simulator delays or fails disk operations. All are optional. */
export interface DiskHooks {
  /** If set, operations take effect and complete `latencyMs` after they start. */
  readonly scheduler?: Scheduler | undefined
  /** Milliseconds that an operation takes; 0 if undefined. */
  readonly latencyMs?: ((operation: DiskOperation, path: string) => number) | undefined
  /**
   * Called as each operation starts. A returned code (`EIO`, `ENOSPC` …) makes it fail with no
   * effect, except that parts of a failed `dataSync` write may appear after a crash. May call
   * `crash`.
   */
  readonly fault?: ((operation: DiskOperation, path: string) => string | undefined) | undefined
  /**
   * Size of the disk in bytes; unbounded if undefined. As on a real disk, a write that exceeds it
   * is short, and the next one fails with `ENOSPC`.
   */
  readonly capacityBytes?: (() => number) | undefined
}

class DiskError extends Error {
  readonly code: string

  constructor(code: string, operation: string, path: string) {
    super(`${code}: ${operation} '${path}'`)
    this.code = code
  }
}

/** A directory change that the next `syncDirectory` makes durable. */
interface NameChange {
  readonly directory: string
  readonly remove: string | undefined
  readonly add: string | undefined
  readonly inode: Inode
}

export class MemoryDisk {
  private readonly hooks: DiskHooks
  private names = new Map<string, Inode>()
  private durableNames = new Map<string, Inode>()
  private changes: NameChange[] = []
  private readonly directories = new Set<string>(['/', '.'])
  /** Incremented by every crash. Calls from an earlier boot never settle. */
  private boot = 0

  constructor(hooks: DiskHooks = {}) {
    this.hooks = hooks
  }

  /** Returns the current process's view of the disk, which stops responding at the next crash. */
  mount(): FileSystem {
    return new MemoryFileSystem(this, this.boot)
  }

  crash(random: Random): void {
    this.boot++
    const kept = new Map<string, number>()
    for (const change of this.changes) kept.set(change.directory, 0)
    for (const directory of kept.keys()) {
      const count = this.changes.filter((change) => change.directory === directory).length
      kept.set(directory, random.integer(0, count))
    }
    for (const change of this.changes) {
      const left = kept.get(change.directory)!
      if (left === 0) continue
      kept.set(change.directory, left - 1)
      applyChange(this.durableNames, change)
    }
    this.changes = []
    this.names = new Map(this.durableNames)
    for (const inode of new Set(this.names.values())) inode.crash(random)
  }

  /** Injects bit rot: XORs one byte of a file with `mask`. */
  flipBits(path: string, position: number, mask: number): void {
    this.inode(path, 'open').flipBits(position, mask)
  }

  /** Returns a copy of a file's bytes as the process sees them. */
  contentOf(path: string): Buffer {
    const inode = this.inode(path, 'open')
    const content = Buffer.alloc(inode.size)
    inode.read(content, 0)
    return content
  }

  /** Durably overwrites part of a file, bypassing the mounted file system. */
  overwrite(path: string, bytes: Uint8Array, position: number): void {
    this.inode(path, 'open').writeThrough(bytes, position)
  }

  // The remaining methods are for the mounted file system only.

  isAlive(boot: number): boolean {
    return boot === this.boot
  }

  get diskHooks(): DiskHooks {
    return this.hooks
  }

  inode(path: string, operation: DiskOperation): Inode {
    const inode = this.names.get(path)
    if (inode === undefined) throw new DiskError('ENOENT', operation, path)
    return inode
  }

  create(path: string): Inode {
    const directory = directoryOf(path)
    if (!this.directories.has(directory)) throw new DiskError('ENOENT', 'open', path)
    const inode = new Inode()
    this.change({ directory, remove: undefined, add: path, inode })
    return inode
  }

  has(path: string): boolean {
    return this.names.has(path) || this.directories.has(path)
  }

  rename(from: string, to: string): void {
    const inode = this.inode(from, 'rename')
    assert(directoryOf(from) === directoryOf(to), `rename across directories: ${from} to ${to}`)
    this.change({ directory: directoryOf(from), remove: from, add: to, inode })
  }

  unlink(path: string): void {
    const inode = this.inode(path, 'unlink')
    this.change({ directory: directoryOf(path), remove: path, add: undefined, inode })
  }

  list(directory: string): string[] {
    if (!this.directories.has(directory)) throw new DiskError('ENOENT', 'metadata', directory)
    const prefix = directory.endsWith('/') ? directory : `${directory}/`
    const children = [...this.names.keys(), ...this.directories].filter(
      (path) => path !== directory && path.startsWith(prefix),
    )
    return [...new Set(children.map((path) => path.slice(prefix.length).split('/')[0]!))].sort()
  }

  makeDirectory(path: string): void {
    // Directories are created only once, when a node first starts, so their loss is not modeled.
    for (let at = path; !this.directories.has(at); at = directoryOf(at)) this.directories.add(at)
  }

  syncDirectory(directory: string): void {
    for (const change of this.changes) {
      if (change.directory === directory) applyChange(this.durableNames, change)
    }
    this.changes = this.changes.filter((change) => change.directory !== directory)
  }

  freeBytes(): number {
    const capacity = this.hooks.capacityBytes?.() ?? Number.MAX_SAFE_INTEGER
    let used = 0
    for (const inode of new Set(this.names.values())) used += inode.size
    return Math.max(0, capacity - used)
  }

  /** How many of the `bytes` to be written at `position` fit on the disk. */
  fitting(inode: Inode, position: number, bytes: number): number {
    if (position + bytes <= inode.size) return bytes
    return Math.max(0, Math.min(bytes, inode.size - position + this.freeBytes()))
  }

  private change(change: NameChange): void {
    applyChange(this.names, change)
    this.changes.push(change)
  }
}

function applyChange(names: Map<string, Inode>, change: NameChange): void {
  if (change.remove !== undefined) names.delete(change.remove)
  if (change.add !== undefined) names.set(change.add, change.inode)
}

class MemoryFileSystem implements FileSystem {
  private readonly disk: MemoryDisk
  private readonly boot: number

  constructor(disk: MemoryDisk, boot: number) {
    this.disk = disk
    this.boot = boot
  }

  isAlive(): boolean {
    return this.disk.isAlive(this.boot)
  }

  /** Runs `effect` when the operation is due. Never settles if the process has died by then. */
  run<Result>(operation: DiskOperation, path: string, effect: () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (!this.isAlive()) return
      const { scheduler, latencyMs, fault } = this.disk.diskHooks
      const code = fault?.(operation, path)
      if (!this.isAlive()) return
      const finish = (): void => {
        if (!this.isAlive()) return
        try {
          if (code !== undefined) throw new DiskError(code, operation, path)
          resolve(effect())
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)))
        }
      }
      if (scheduler === undefined) queueMicrotask(finish)
      else scheduler.after(latencyMs?.(operation, path) ?? 0, finish)
    })
  }

  open(path: string, options: OpenOptions = {}): Promise<File> {
    return this.run('open', path, () => {
      const create = options.create === true && !this.disk.has(path)
      const inode = create ? this.disk.create(path) : this.disk.inode(path, 'open')
      return new MemoryFile(this, this.disk, inode, path, options.dataSync ?? false)
    })
  }

  rename(from: string, to: string): Promise<void> {
    return this.run('rename', from, () => this.disk.rename(from, to))
  }

  unlink(path: string): Promise<void> {
    return this.run('unlink', path, () => this.disk.unlink(path))
  }

  list(directory: string): Promise<string[]> {
    return this.run('metadata', directory, () => this.disk.list(directory))
  }

  makeDirectory(path: string): Promise<void> {
    return this.run('metadata', path, () => this.disk.makeDirectory(path))
  }

  syncDirectory(path: string): Promise<void> {
    return this.run('sync-directory', path, () => this.disk.syncDirectory(path))
  }

  exists(path: string): Promise<boolean> {
    return this.run('metadata', path, () => this.disk.has(path))
  }

  freeBytes(path: string): Promise<number> {
    return this.run('metadata', path, () => this.disk.freeBytes())
  }
}

class MemoryFile implements File {
  readonly path: string
  private readonly fileSystem: MemoryFileSystem
  private readonly disk: MemoryDisk
  private readonly inode: Inode
  private readonly dataSync: boolean
  private open = true

  constructor(
    fileSystem: MemoryFileSystem,
    disk: MemoryDisk,
    inode: Inode,
    path: string,
    dataSync: boolean,
  ) {
    this.fileSystem = fileSystem
    this.disk = disk
    this.inode = inode
    this.path = path
    this.dataSync = dataSync
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return writeFully((part, at) => this.writeOnce(part, at), bytes, position)
  }

  private writeOnce(bytes: Uint8Array, position: number): Promise<number> {
    assert(this.open, `write to the closed file ${this.path}`)
    assert(
      !this.fileSystem.isAlive() || this.inode.inFlight === undefined,
      `two writes in flight to ${this.path}`,
    )
    if (this.dataSync && this.fileSystem.isAlive()) this.inode.inFlight = { bytes, position }
    return this.fileSystem.run('write', this.path, () => {
      this.inode.inFlight = undefined
      const part = bytes.subarray(0, this.disk.fitting(this.inode, position, bytes.length))
      if (part.length === 0 && bytes.length > 0) throw new DiskError('ENOSPC', 'write', this.path)
      if (this.dataSync) this.inode.writeThrough(part, position)
      else this.inode.write(part, position)
      return part.length
    })
  }

  read(into: Uint8Array, position: number): Promise<number> {
    assert(this.open, `read of the closed file ${this.path}`)
    return this.fileSystem.run('read', this.path, () => this.inode.read(into, position))
  }

  size(): Promise<number> {
    return this.fileSystem.run('metadata', this.path, () => this.inode.size)
  }

  addZeros(bytes: number): Promise<void> {
    return this.fileSystem.run('fill', this.path, () => {
      const count = this.disk.fitting(this.inode, this.inode.size, bytes)
      this.inode.size += count
      if (count < bytes) throw new DiskError('ENOSPC', 'write', this.path)
    })
  }

  sync(): Promise<void> {
    assert(this.open, `sync of the closed file ${this.path}`)
    return this.fileSystem.run('sync', this.path, () => this.inode.sync())
  }

  close(): Promise<void> {
    this.open = false
    return Promise.resolve()
  }
}
