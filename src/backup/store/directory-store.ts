/**
 * A store in a local or mounted directory. A file is written under a temporary name, synced, and
 * then hard-linked to its path, which fails if the path exists. Symbolic links inside the directory
 * are not listed or read.
 */
import { randomBytes } from 'node:crypto'
import { constants } from 'node:fs'
import { link, lstat, mkdir, open, readdir, rmdir, unlink } from 'node:fs/promises'
import { constants as system } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { messageOf } from '../../base/message-of.ts'
import { BackupError, damagedFile } from '../errors.ts'
import { FILE_BYTES_MAX, type Store, type StoredFile } from './store.ts'

/** A repository holds all data and the password hashes, so only its owner may read it. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700
const PERMANENT = ['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EEXIST', 'ELOOP', 'ENOTSUP']
const UNSUPPORTED = ['ENOTSUP', 'ENOSYS']
/**
 * Names that belong to the file system: its recovered files, its snapshots, and files that were
 * deleted on a network mount while they were open.
 */
const SYSTEM_NAME = /^(lost\+found|\.snapshot|\.zfs|\.(nfs|__smb|fuse_hidden)[0-9a-fA-F]+)$/
const STALE_ATTEMPTS = 3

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
        if (!(await linkIfAbsent(temporary, target))) return false
      } finally {
        await unless(['ENOENT', 'ESTALE'], unlink(temporary))
      }
      await syncDirectory(dirname(target))
      return true
    })
  }

  read(path: string): Promise<Buffer | undefined> {
    return this.ifPresent('read', path, async (target) => {
      // Without O_NONBLOCK, opening a named pipe would wait forever.
      const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
      const file = await open(target, flags)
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
    const names = await this.ifPresent('list', directory, (at) => readdir(at))
    for (const name of names ?? []) {
      if (SYSTEM_NAME.test(name)) continue
      const path = directory + name
      const status = await this.ifPresent('list', path, (at) => lstat(at))
      if (status?.isDirectory() === true) yield* this.list(`${path}/`)
      else if (status?.isFile() === true) yield { path, bytes: status.size }
    }
  }

  async delete(path: string): Promise<void> {
    await this.ifPresent('delete', path, async (target) => {
      await unless(['ENOENT'], unlink(target))
      // Top-level directories stay, since concurrent writes may be about to use them.
      if (path.split('/').length <= 2) return
      await unless(['ENOTEMPTY', 'EEXIST', 'EBUSY'], rmdir(dirname(target)))
    })
  }

  /**
   * Runs idempotent work, and resolves to undefined if the path does not exist. NFS reports ESTALE
   * for a file that another host deleted, but also for a broken mount; a new lookup tells which.
   */
  private ifPresent<Result>(
    verb: string,
    path: string,
    work: (target: string) => Promise<Result>,
  ): Promise<Result | undefined> {
    return this.attempt(verb, path, async (target) => {
      for (let attempt = 1; ; attempt++) {
        try {
          return await unless(['ENOENT'], work(target))
        } catch (error) {
          if (codeOf(error) !== 'ESTALE' || attempt === STALE_ATTEMPTS) throw error
        }
      }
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
      const code = codeOf(error)
      if (code === 'ENOSPC' || code === 'EDQUOT') {
        throw new BackupError(
          'full',
          `cannot ${verb} ${target}: the disk is full; free space, for example with "kvctl backup expire"`,
        )
      }
      const kind = PERMANENT.includes(code) ? 'rejected' : 'unavailable'
      const why = code === 'ESTALE' ? 'stale file handle; check the mount' : messageOf(error)
      throw new BackupError(kind, `cannot ${verb} ${target}: ${why}`)
    }
  }
}

function codeOf(error: unknown): string {
  const { code = '', errno } = error as NodeJS.ErrnoException
  // libuv has no names for these.
  return (['ESTALE', 'EDQUOT'] as const).find((name) => errno === -system.errno[name]) ?? code
}

/** Returns false if `target` is another file. */
async function linkIfAbsent(source: string, target: string): Promise<boolean> {
  try {
    await link(source, target)
    return true
  } catch (error) {
    // On NFS, a call that was retransmitted can fail although it made the link (link(2), BUGS).
    const own = await lstat(source, { bigint: true })
    const found = await unless(['ENOENT'], lstat(target, { bigint: true }))
    if (own.nlink > 1n || own.ino === found?.ino) return true
    if (codeOf(error) === 'EEXIST') return false
    if (![...UNSUPPORTED, 'EPERM'].includes(codeOf(error))) throw error
    throw new BackupError(
      'rejected',
      `cannot write ${target}: a repository needs a file system with hard links (${codeOf(error)})`,
    )
  }
}

/** Resolves to undefined if the call fails with one of these codes. */
async function unless<Result>(codes: string[], call: Promise<Result>): Promise<Result | undefined> {
  try {
    return await call
  } catch (error) {
    if (codes.includes(codeOf(error))) return undefined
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
    // Some network file systems cannot sync a directory, and leave that to their server.
    await unless([...UNSUPPORTED, 'EINVAL', 'EBADF'], directory.sync())
  } finally {
    await directory.close()
  }
}
