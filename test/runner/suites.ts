/** Assigns every test file to exactly one suite, and orders the files of a run. */
import { readdirSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import type { Job } from './job.ts'

export const PROJECT = join(import.meta.dirname, '..', '..')

/** The tests with real processes that `npm test` includes. */
const SMOKE = ['first-use', 'readme', 'crashes', 'leader-kills'].map(
  (name) => `test/e2e/${name}.test.ts`,
)

/** Slow files and directories. They start first, so that the workers finish together. */
const SLOW = [
  'test/operations/hosts.test.ts',
  'test/operations/installation.test.ts',
  'test/operations/',
  'test/e2e/',
  'test/sim/',
  'test/backup/',
  'test/cluster/',
  'test/placement/',
]

function suiteOf(file: string): 'unit' | 'smoke' | 'e2e' | 'operations' {
  if (SMOKE.includes(file)) return 'smoke'
  if (file.startsWith('test/e2e/')) return 'e2e'
  return file.startsWith('test/operations/') ? 'operations' : 'unit'
}

/** The files that the selectors name. A selector is a suite, a directory or a file. */
export function selectFiles(selectors: readonly string[]): string[] {
  const all = readdirSync(join(PROJECT, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `test/${name}`)
  const selected = selectors.flatMap((selector) => {
    const path = `${relative(PROJECT, resolve(PROJECT, selector))}/`
    const files = all.filter((file) => suiteOf(file) === selector || `${file}/`.startsWith(path))
    if (files.length === 0) throw new Error(`"${selector}" is no suite and has no test files`)
    return files
  })
  const rank = (file: string) => [...SLOW, ''].findIndex((prefix) => file.startsWith(prefix))
  return [...new Set(selected)].sort().sort((a, b) => rank(a) - rank(b))
}

/** Timeouts only end a test that hangs, so they leave room for a busy machine. */
export function jobOf(file: string): Job {
  return { file, testTimeoutMs: 180_000, isolated: suiteOf(file) !== 'unit' }
}
