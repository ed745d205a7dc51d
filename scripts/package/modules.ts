/** Copies the runtime npm dependencies for this machine's platform into a release package. */
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'

/** An entry of package-lock.json. */
interface LockedPackage {
  readonly version: string
  readonly dev?: boolean
  readonly optional?: boolean
}

/** The directory that holds a package's native builds, with one subdirectory per platform. */
const PREBUILDS = 'prebuilds'
const PLATFORM = `${process.platform}-${process.arch}`

/**
 * Copies the installed runtime dependencies into `target`.
 * @throws Error if an installed version differs from package-lock.json
 */
export function addModules(target: string): void {
  const lock = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
    readonly packages: Readonly<Record<string, LockedPackage>>
  }
  for (const [path, { version, dev = false, optional = false }] of Object.entries(lock.packages)) {
    if (path === '' || dev) continue
    // Builds for other platforms are optional dependencies, which npm does not install.
    if (optional && !existsSync(path)) continue
    const installed = installedVersion(path)
    if (installed !== version) {
      throw new Error(`${path} is ${installed ?? 'missing'}, not ${version}: run npm ci`)
    }
    cpSync(path, join(target, path), {
      recursive: true,
      filter: (source) => isNeeded(relative(path, source)),
    })
  }
}

function installedVersion(path: string): string | undefined {
  const file = join(path, 'package.json')
  if (!existsSync(file)) return undefined
  return (JSON.parse(readFileSync(file, 'utf8')) as { readonly version: string }).version
}

/** `path` is relative to its package. Nested packages have their own entries in the lock file. */
function isNeeded(path: string): boolean {
  if (path === 'node_modules') return false
  return basename(dirname(path)) !== PREBUILDS || basename(path) === PLATFORM
}
