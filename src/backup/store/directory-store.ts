/**
 * A store in a local or mounted directory. A file is written under a temporary name, synced, and
 * then hard-linked to its path, which fails if the path exists. Symbolic links inside the directory
 * are not listed or read.
 */
import { randomBytes } from 'node:crypto'
import { constants } from 'node:fs'
import { link, lstat, mkdir, open, readdir, rmdir, unlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { BackupError, damagedFile, messageOf } from '../errors.ts'
import { FILE_BYTES_MAX, type Store, type StoredFile } from './store.ts'

/** A repository holds all data and the password hashes, so only its owner may read it. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700
const PERMANENT = ['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EEXIST', 'ELOOP', 'ENOTSUP']

export class DirectoryStore implements Store {
  readonly location: string

  constructor(directory: string) {
    this.location = resolve(directory)
  }

  create(path: string, content: Buffer): Promise<boolean> {
    return this.attempt('write', path, async (target) => {
      const temporary = `${target}.${randomBytes(8).toString('hex')}.tmp`
      await makeDirectory(dirname(target))
      try {
        await writeSynced(temporary, content)
        const isNew = await unless(
          ['EEXIST'],
          link(temporary, target).then(() => true),
        )
        if (isNew === undefined) return false
      } finally {
        await unless(['ENOENT'], unlink(temporary))
      }
      await syncDirectory(dirname(target))
      return true
    })
  }

  read(path: string): Promise<Buffer | undefined> {
    return this.attempt('read', path, async (target) => {
      // Without O_NONBLOCK, opening a named pipe would wait forever.
      const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
      const file = await unless(['ENOENT'], open(target, flags))
      if (file === undefined) return undefined
      try {
        const status = await file.stat()
        if (!status.isFile()) throw damagedFile(path, 'it is not a regular file')
        if (status.size > FILE_BYTES_MAX) throw damagedFile(path, 'it is too large')
        return await file.readFile()
      } finally {
        await file.close()
      }
    })
  }

  async *list(directory: string): AsyncIterable<StoredFile> {
    const names = await this.attempt('list', directory, (at) => unless(['ENOENT'], readdir(at)))
    for (const name of names ?? []) {
      // At the root of a file system, and readable only by root.
      if (name === 'lost+found') continue
      const path = directory + name
      const status = await this.attempt('list', path, (at) => unless(['ENOENT'], lstat(at)))
      if (status?.isDirectory() === true) yield* this.list(`${path}/`)
      else if (status?.isFile() === true) yield { path, bytes: status.size }
    }
  }

  delete(path: string): Promise<void> {
    return this.attempt('delete', path, async (target) => {
      await unless(['ENOENT'], unlink(target))
      // Top-level directories stay, since concurrent writes may be about to use them.
      if (path.split('/').length > 2) await unless(['ENOTEMPTY', 'ENOENT'], rmdir(dirname(target)))
    })
  }

  private async attempt<Result>(
    verb: string,
    path: string,
    work: (target: string) => Promise<Result>,
  ): Promise<Result> {
    const target = join(this.location, path)
    try {
      return await work(target)
    } catch (error) {
      if (error instanceof BackupError) throw error
      const { code = '' } = error as NodeJS.ErrnoException
      if (code === 'ENOSPC' || code === 'EDQUOT') {
        throw new BackupError(
          'full',
          `cannot ${verb} ${target}: the disk is full; free space, for example with "kvctl backup expire"`,
        )
      }
      const kind = PERMANENT.includes(code) ? 'rejected' : 'unavailable'
      throw new BackupError(kind, `cannot ${verb} ${target}: ${messageOf(error)}`)
    }
  }
}

/** Resolves to undefined if the call fails with one of these codes. */
async function unless<Result>(codes: string[], call: Promise<Result>): Promise<Result | undefined> {
  try {
    return await call
  } catch (error) {
    if (codes.includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

async function makeDirectory(directory: string): Promise<void> {
  const first = await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })
  if (first === undefined) return
  for (let made = directory; made.length >= first.length; made = dirname(made)) {
    await syncDirectory(dirname(made))
  }
}

async function writeSynced(path: string, content: Buffer): Promise<void> {
  const file = await open(path, 'wx', FILE_MODE)
  try {
    await file.writeFile(content)
    await file.sync()
  } finally {
    await file.close()
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r')
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}
