/**
 * Builds an earlier commit of RingKV as it was released: with its own build script, and with the
 * dependencies of its own lock file. An upgrade test thus also crosses versions of RocksDB. Each
 * commit is built once, and kept in `.cache/older/`.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** The commit of release 0.17.0. */
const PREVIOUS_RELEASE = 'bde04651'
const ROOT = resolve(import.meta.dirname, '../../..')
const CACHE = join(ROOT, '.cache', 'older')

export interface OlderBuild {
  /** The full hash of the commit. */
  readonly commit: string
  /** Absolute paths of the built checkout and its programs. Tests must not change them. */
  readonly root: string
  readonly kvd: string
  readonly kvctl: string
  /** The URL of the SDK's entry module. */
  readonly sdk: string
}

/** Returns undefined if the git history does not contain the commit, as in a shallow clone. */
export function olderBuild(revision = PREVIOUS_RELEASE): OlderBuild | undefined {
  const found = spawnSync('git', ['rev-parse', '--verify', `${revision}^{commit}`], { cwd: ROOT })
  if (found.status !== 0) return undefined
  const commit = found.stdout.toString().trim()
  const root = join(CACHE, commit)
  if (!existsSync(root)) build(commit, root)
  const kvd = join(root, 'dist/cli/kvd.js')
  const kvctl = join(root, 'dist/cli/kvctl.js')
  return { commit, root, kvd, kvctl, sdk: pathToFileURL(join(root, 'dist/client/index.js')).href }
}

/** Returns the path of a new host package of the previous release, without Node.js. */
export function olderPackage(directory: string): string | undefined {
  const older = olderBuild()
  const args = ['scripts/package.ts', '--no-node', '--out', resolve(directory)]
  return older && execFileSync(process.execPath, args, { cwd: older.root }).toString().trim()
}

function build(commit: string, root: string): void {
  mkdirSync(CACHE, { recursive: true })
  const cwd = mkdtempSync(`${root}-`)
  try {
    const input = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 2 ** 28 })
    execFileSync('tar', ['-x'], { cwd, input })
    // No program needs the type declarations, which take most of the time of a build.
    writeFileSync(join(cwd, 'scripts/declarations.mjs'), '')
    execFileSync('npm', ['ci', '--ignore-scripts', '--prefer-offline'], { cwd, stdio: 'pipe' })
    execFileSync('npm', ['run', 'build'], { cwd, stdio: 'pipe' })
    renameSync(cwd, root)
  } catch (error) {
    rmSync(cwd, { recursive: true })
    // Another worker may have finished the same build first.
    if (!existsSync(root)) throw error
  }
}
