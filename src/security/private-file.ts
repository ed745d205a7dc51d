/** Reads key and certificate files, rejecting a private key that other users can access. */
import { closeSync, fstatSync, openSync, readFileSync, type Stats } from 'node:fs'
import { RingKvError } from '../base/errors.ts'
import { FILE_NAME_WANTED, isSecretInPlaceOfPath } from '../base/secret-text.ts'
import { decodeText } from '../base/text-encoding.ts'

export const PRIVATE_MODE = 0o600
export const PUBLIC_MODE = 0o644
const GROUP_READ = 0o040
const OWNER_WRITE = 0o200
const GROUP_AND_OTHERS = 0o077

/**
 * Reads a private key file. A symbolic link is followed, and its target must be private. Throws
 * `NOT_FOUND`, or `PERMISSION_DENIED` if other users can access the file.
 */
export function readPrivate(path: string, what: string): string {
  const file = openFile(path, what)
  try {
    const stats = fstatSync(file)
    const problem = permissionProblem(stats, process.getuid?.())
    if (problem === 'mode') {
      const mode = (stats.mode & 0o777).toString(8)
      throw new RingKvError(
        'PERMISSION_DENIED',
        `other users can access ${what}, ${path} (mode ${mode}); run: chmod 600 ${path}, or chmod 440 to share it with its group`,
      )
    }
    if (problem === 'owner') {
      throw new RingKvError(
        'PERMISSION_DENIED',
        `${what}, ${path}, belongs to another user (${stats.uid}): it must belong to you or to root, or be shared with a group (mode 440)`,
      )
    }
    return decodeText(readFileSync(file), path)
  } finally {
    closeSync(file)
  }
}

/**
 * A key may be shared with its group for reading, as secret managers do: with mode 0440, or with
 * 0640 by another owner. The reader's own file with mode 0640 is more likely the result of a umask.
 */
export function permissionProblem(
  { mode, uid }: Pick<Stats, 'mode' | 'uid'>,
  reader: number | undefined,
): 'mode' | 'owner' | undefined {
  const isOwn = reader === undefined || uid === reader
  const access = mode & GROUP_AND_OTHERS
  if (access === 0) return isOwn || uid === 0 ? undefined : 'owner'
  const isShared = access === GROUP_READ && (!isOwn || (mode & OWNER_WRITE) === 0)
  return isShared ? undefined : 'mode'
}

/** Reads a file that need not be private. Throws `NOT_FOUND`. */
export function readPublic(path: string, what: string): string {
  const file = openFile(path, what)
  try {
    return decodeText(readFileSync(file), path)
  } finally {
    closeSync(file)
  }
}

function openFile(path: string, what: string): number {
  try {
    return openSync(path, 'r')
  } catch (error) {
    if (isSecretInPlaceOfPath(path))
      throw new RingKvError('NOT_FOUND', `cannot read ${what}: ${FILE_NAME_WANTED}`)
    const { code, message } = error as NodeJS.ErrnoException
    throw new RingKvError(
      code === 'EACCES' ? 'PERMISSION_DENIED' : 'NOT_FOUND',
      code === 'ENOENT'
        ? `${what} is missing: ${path} does not exist`
        : `cannot read ${what}: ${message}`,
    )
  }
}
