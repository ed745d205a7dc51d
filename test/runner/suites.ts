/** Assigns the test files to suites, and orders the files of a run. */
import { readdirSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import type { Job } from './job.ts'
import { SLOW_FILES } from './slow-files.ts'

export const PROJECT = join(import.meta.dirname, '..', '..')

/** One sample of each slow kind of test, which `npm test` includes. */
export const SAMPLES = [
  'test/e2e/readme.test.ts',
  'test/e2e/kill-and-restore.test.ts',
  'test/sim/first-seeds.test.ts',
]

const SMOKE = ['readme', 'kill-and-restore', 'crashes', 'leader-kills'].map(
  (name) => `test/e2e/${name}.test.ts`,
)

/** These need the npm registry, or another product such as systemd, Chromium, nginx or Java. */
export const OUTSIDE = [
  'test/e2e/offline-edits.test.ts',
  ...[
    ...['installation', 'packaged-node', 'package', 'versions', 'migration', 'older-sdk'],
    ...['hosts', 'console', 'monitoring', 'nginx', 's3-store', 'hdr-histogram', 'chart'],
  ].map((name) => `test/operations/${name}.test.ts`),
]

/** Linux gives each of its dozen services as much CPU as a whole other test with its cluster. */
const EXCLUSIVE = 'test/operations/hosts.test.ts'

/** These use a core for less than a third of their time. */
const MOSTLY_WAITING = [
  ...['lock', 'deadlines'].map((name) => `test/e2e/${name}.test.ts`),
  ...['s3-store', 'backup-directory'].map((name) => `test/operations/${name}.test.ts`),
]

/** These files and directories start first, so that the workers finish together. */
const FIRST = [
  EXCLUSIVE,
  'test/operations/installation.test.ts',
  'test/operations/',
  'test/e2e/',
  'test/sim/',
  ...SLOW_FILES,
  'test/cluster/',
]

/** The slow files in these directories must not depend on real time: they may run starved. */
const SIMULATED = [
  ...['checkers', 'cluster', 'placement', 'raft', 'shard', 'sim', 'txn', 'versions'],
  ...['client/api', 'client/recipes', 'server/common', 'server/gateway', 'server/store'],
].map((name) => `test/${name}/`)

function kindOf(file: string): 'unit' | 'smoke' | 'e2e' | 'operations' {
  if (SMOKE.includes(file)) return 'smoke'
  if (file.startsWith('test/e2e/')) return 'e2e'
  return file.startsWith('test/operations/') ? 'operations' : 'unit'
}

function speedOf(file: string): 'quick' | 'slow' {
  if (SAMPLES.includes(file)) return 'quick'
  return kindOf(file) === 'unit' && !SLOW_FILES.includes(file) ? 'quick' : 'slow'
}

function suitesOf(file: string): string[] {
  return [kindOf(file), speedOf(file), OUTSIDE.includes(file) ? 'outside' : 'all']
}

/** The files that the selectors name. A selector is a suite, a directory or a file. */
export function selectFiles(selectors: readonly string[]): string[] {
  const all = readdirSync(join(PROJECT, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `test/${name}`)
  const selected = selectors.flatMap((selector) => {
    const path = `${relative(PROJECT, resolve(PROJECT, selector))}/`
    const files = all.filter(
      (file) => suitesOf(file).includes(selector) || `${file}/`.startsWith(path),
    )
    if (files.length === 0) throw new Error(`"${selector}" is no suite and has no test files`)
    return files
  })
  const rank = (file: string) => [...FIRST, ''].findIndex((prefix) => file.startsWith(prefix))
  return [...new Set(selected)].sort().sort((a, b) => rank(a) - rank(b))
}

/** Timeouts only end a test that hangs, so they leave room for a busy machine. */
export function jobOf(file: string): Job {
  const simulated = SLOW_FILES.includes(file) && SIMULATED.some((path) => file.startsWith(path))
  const isolated = kindOf(file) !== 'unit'
  const [exclusive, mostlyWaits] = [file === EXCLUSIVE, MOSTLY_WAITING.includes(file)]
  return { file, testTimeoutMs: 180_000, isolated, exclusive, simulated, mostlyWaits }
}
