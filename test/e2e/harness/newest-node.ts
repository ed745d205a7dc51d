/**
 * Provides the Node.js version that the release package bundles. The tests themselves run on an
 * older one.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addNode, canAddNode } from '../../../scripts/package/node-runtime.ts'

let program: string | undefined

/** Whether that version is available for this machine. */
export const hasNewestNode = canAddNode

/** Returns the absolute path of its executable, which exists until this process exits. */
export function newestNode(): string {
  if (program !== undefined) return program
  const folder = mkdtempSync(join(tmpdir(), 'ringkv-newest-node-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  // On the simulated hosts, another user runs it.
  chmodSync(folder, 0o755)
  addNode(folder)
  program = join(folder, 'bin', 'node')
  return program
}
