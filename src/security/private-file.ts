/** Files with private keys: written for their owner only, and refused when others can read them. */
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import { RingKvError } from '../base/errors.ts'
import { decodeText } from '../base/text-encoding.ts'

export const PRIVATE_MODE = 0o600
const OTHERS = 0o077

/**
 * The text of a private key's file. A link is followed: what it leads to must be private. Throws
 * `NOT_FOUND`, and `PERMISSION_DENIED` if others can read or write it.
 */
export function readPrivate(path: string, what: string): string {
  const file = openFile(path, what)
  try {
    const { mode, uid } = fstatSync(file)
    if ((mode & OTHERS) !== 0) {
      throw new RingKvError(
        'PERMISSION_DENIED',
        `others can use ${what}, ${path} (mode ${(mode & 0o777).toString(8)}): chmod 600 ${path}`,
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

/** The text of a file that everybody may read. Throws `NOT_FOUND`. */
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
        ? `${what} is missing: there is no ${path}`
        : `cannot read ${what}: ${message}`,
    )
  }
}
