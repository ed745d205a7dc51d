/** A store in memory that can run out of space, and corrupt what it is given. */
import assert from 'node:assert/strict'
import { BackupError } from '../../src/backup/errors.ts'
import type { Store, StoredFile } from '../../src/backup/store/store.ts'

export class MemoryStore implements Store {
  readonly location = 'memory'
  readonly files: Map<string, Buffer>
  readonly archived = new Set<string>()
  capacity = Infinity
  /** Returns what is stored for an upload. */
  onUpload = (_path: string, content: Buffer): Buffer => content

  constructor(files: Iterable<[string, Buffer]> = []) {
    this.files = new Map(files)
  }

  get bytes(): number {
    return [...this.files.values()].reduce((sum, { length }) => sum + length, 0)
  }

  paths(pattern: RegExp): string[] {
    return [...this.files.keys()].filter((path) => pattern.test(path)).sort()
  }

  flipBit(path: string, offset = this.files.get(path)!.length >> 1): void {
    const content = Buffer.from(this.files.get(path) ?? assert.fail(`there is no ${path}`))
    content[offset]! ^= 1
    this.files.set(path, content)
  }

  create(path: string, content: Buffer): Promise<boolean> {
    if (this.files.has(path)) return Promise.resolve(false)
    if (this.capacity < Infinity && this.bytes + content.length > this.capacity) {
      return Promise.reject(new BackupError('full', `cannot write ${path}: the disk is full`))
    }
    this.files.set(path, this.onUpload(path, content))
    return Promise.resolve(true)
  }

  read(path: string): Promise<Buffer | undefined> {
    if (this.archived.has(path)) {
      return Promise.reject(new BackupError('rejected', `cannot read ${path}: InvalidObjectState`))
    }
    return Promise.resolve(this.files.get(path))
  }

  async *list(directory: string): AsyncIterable<StoredFile> {
    for (const path of this.paths(/./).filter((it) => it.startsWith(directory))) {
      const content = await Promise.resolve(this.files.get(path))
      if (content === undefined) continue
      yield { path, bytes: content.length, ...(this.archived.has(path) && { archived: true }) }
    }
  }

  delete(path: string): Promise<void> {
    this.files.delete(path)
    return Promise.resolve()
  }
}
