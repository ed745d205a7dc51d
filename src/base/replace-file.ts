import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'

const DIRECTORY_MODE = 0o700

/**
 * Replaces a file atomically and durably: readers see either the old or the new content, also after
 * a power failure. A node uses `replaceSmallFile` instead, whose file system can be simulated.
 */
export function replaceFile(path: string, content: string | Uint8Array, mode = 0o666): void {
  const next = `${path}.new`
  mkdirSync(dirname(path), { recursive: true, mode: DIRECTORY_MODE })
  // A file left by a crash may have a different mode, which writing would not change.
  rmSync(next, { force: true })
  writeFileSync(next, content, { mode, flag: 'wx', flush: true })
  renameSync(next, path)
  const directory = openSync(dirname(path), 'r')
  try {
    fsyncSync(directory)
  } finally {
    closeSync(directory)
  }
}
