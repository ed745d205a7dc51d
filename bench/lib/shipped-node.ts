/** Finds the Node.js version that the release package ships. */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { addNode, canAddNode, NODE_VERSION } from '../../scripts/package/node-runtime.ts'

/** Returns its executable, downloaded if necessary, or the running one if that is impossible. */
export function shippedNode(): string {
  if (process.versions.node === NODE_VERSION) return process.execPath
  const directory = resolve('.compiled', `node-${NODE_VERSION}`)
  if (!existsSync(directory)) {
    if (!canAddNode()) {
      console.error(`using ${process.version}: Node.js ${NODE_VERSION} needs micromamba, linux-x64`)
      return process.execPath
    }
    console.error(`downloading Node.js ${NODE_VERSION}`)
    const partial = `${directory}.partial`
    rmSync(partial, { recursive: true, force: true })
    addNode(partial)
    renameSync(partial, directory)
  }
  return join(directory, 'bin', 'node')
}
