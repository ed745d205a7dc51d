/** Reads key and certificate files, rejecting a private key that other users can access. */
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import { RingKvError } from '../base/errors.ts'
import { decodeText } from '../base/text-encoding.ts'

export const PRIVATE_MODE = 0o600
const OTHERS = 0o077

/**
 * Reads a private key file. A symbolic link is followed, and its target must be private. Throws
 * `NOT_FOUND`, or `PERMISSION_DENIED` if other users can access the file.
 */
export function readPrivate(path: string, what: string): string {
  const file = openFile(path, what)
  try {
    const { mode, uid } = fstatSync(file)
    if ((mode & OTHERS) !== 0) {
      throw new RingKvError(
        'PERMISSION_DENIED',
        `other users can access ${what}, ${path} (mode ${(mode & 0o777).toString(8)}); run: chmod 600 ${path}`,
      )
    }
    const self = process.getuid?.()
    if (self !== undefined && uid !== self && uid !== 0) {
      throw new RingKvError(
        'PERMISSION_DENIED',
        `${what}, ${path}, belongs to another user (${uid}): it must belong to you or to root`,
      )
    }
    return decodeText(readFileSync(file))
  } finally {
    closeSync(file)
  }
}

/** Reads a file that need not be private. Throws `NOT_FOUND`. */
export function readPublic(path: string, what: string): string {
  const file = openFile(path, what)
  try {
    return decodeText(readFileSync(file))
  } finally {
    closeSync(file)
  }
}

function openFile(path: string, what: string): number {
  try {
    return openSync(path, 'r')
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw new RingKvError(
      code === 'EACCES' ? 'PERMISSION_DENIED' : 'NOT_FOUND',
      code === 'ENOENT'
        ? `${what} is missing: ${path} does not exist`
        : `cannot read ${what}: ${message}`,
    )
  }
}
