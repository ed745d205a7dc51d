/** Builds the programs of the last RingKV commit that supports only an older cluster version. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const SCRIPT = fileURLToPath(new URL('../../../scripts/older-build.mjs', import.meta.url))
const NO_HISTORY = 3

export interface OlderBuild {
  /** Absolute paths of the programs. */
  readonly kvd: string
  readonly kvctl: string
  remove(): void
}

/** Returns undefined if the checkout has no git history. */
export function olderBuild(): OlderBuild | undefined {
  const directory = mkdtempSync(join(tmpdir(), 'ringkv-older-'))
  const remove = (): void => rmSync(directory, { recursive: true, force: true })
  const { status, stderr } = spawnSync(process.execPath, [SCRIPT, directory], { encoding: 'utf8' })
  if (status !== 0) remove()
  if (status === NO_HISTORY) return undefined
  if (status !== 0) throw new Error(`the older version cannot be built: ${stderr}`)
  const programs = join(directory, 'dist', 'older', 'cli')
  return { kvd: join(programs, 'kvd.js'), kvctl: join(programs, 'kvctl.js'), remove }
}
