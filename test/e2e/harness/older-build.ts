/** Builds the programs and the SDK of an earlier RingKV commit. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const SCRIPT = fileURLToPath(new URL('../../../scripts/older-build.mjs', import.meta.url))
const NO_HISTORY = 3

/**
 * Creates a host package, and returns its path; undefined without git history.
 * @param commit by default, that of the previous release
 */
export function olderPackage(directory: string, commit?: string): string | undefined {
  const args = [SCRIPT, directory, ...(commit === undefined ? [] : [commit]), '--package']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  rmSync(join(directory, 'sources'), { recursive: true, force: true })
  if (status === NO_HISTORY) return undefined
  if (status !== 0) throw new Error(`the older package cannot be built: ${stderr}`)
  return stdout.trim()
}

export interface OlderBuild {
  /** Absolute paths of the programs. */
  readonly kvd: string
  readonly kvctl: string
  /** The URL of the SDK's entry module. */
  readonly sdk: string
  remove(): void
}

/**
 * Returns undefined if the checkout has no git history.
 * @param commit by default, the last one that supports only an older cluster version
 */
export function olderBuild(commit?: string): OlderBuild | undefined {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-older-'))
  const remove = (): void => rmSync(directory, { recursive: true, force: true })
  const args = [SCRIPT, directory, ...(commit === undefined ? [] : [commit])]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  if (status !== 0) remove()
  if (status === NO_HISTORY) return undefined
  if (status !== 0) throw new Error(`the older version cannot be built: ${stderr}`)
  const programs = join(directory, 'dist', 'older', 'cli')
  const sdk = pathToFileURL(join(programs, '..', 'client', 'index.js')).href
  return { kvd: join(programs, 'kvd.js'), kvctl: join(programs, 'kvctl.js'), sdk, remove }
}
