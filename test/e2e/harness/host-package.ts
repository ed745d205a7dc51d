/** Builds the release package with the project's own script, once for all tests of this process. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VERSION } from '../../../src/base/version.ts'
import { hasNewestNode } from './newest-node.ts'
import { kvdProgram } from './program.ts'

const built = new Map<boolean, string>()

/** The file name that `npm run package` uses. */
export function packageName(version = VERSION): string {
  return `ringkv-${version}-linux-x64.tar.gz`
}

/**
 * Returns the path of the archive, which exists until this process exits.
 * @param withNode whether it bundles Node.js; by default, wherever that can be downloaded
 */
export function releasePackage(withNode = hasNewestNode()): string {
  if (!built.has(withNode)) {
    const folder = mkdtempSync(join(tmpdir(), 'ringkv-release-'))
    process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
    built.set(withNode, buildPackage(folder, withNode))
  }
  return built.get(withNode)!
}

/** Builds a package in `folder`, and returns its path. */
export function buildPackage(folder: string, withNode: boolean, umask = '022'): string {
  kvdProgram() // rebuilds dist/ if it is stale
  const script = [process.execPath, '--import', 'tsx', 'scripts/package.ts', '--out', folder]
  const flags = withNode ? [] : ['--no-node']
  execFileSync('sh', ['-c', 'umask "$0"; exec "$@"', umask, ...script, ...flags])
  return join(folder, packageName())
}
