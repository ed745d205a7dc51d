import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

const DIRECTORY_MODE = 0o700

/** Replaces a file atomically: readers see either the old or the new content. */
export function replaceFile(path: string, content: string, mode: number): void {
  const next = `${path}.new`
  mkdirSync(dirname(path), { recursive: true, mode: DIRECTORY_MODE })
  // A file left by a crash may have a different mode, which writing would not change.
  rmSync(next, { force: true })
  writeFileSync(next, content, { mode, flag: 'wx', flush: true })
  renameSync(next, path)
}
