/** Finds the Node.js version that the release package ships. */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { addNode, NODE_VERSION } from '../../scripts/package/node-runtime.ts'

/** Returns its executable, downloaded if necessary, or the running one if that is impossible. */
export function shippedNode(): string {
  if (process.versions.node === NODE_VERSION) return process.execPath
  const directory = resolve('.cache', `node-${NODE_VERSION}`)
  if (!existsSync(directory)) {
    console.error(`downloading Node.js ${NODE_VERSION}`)
    const partial = `${directory}.partial`
    rmSync(partial, { recursive: true, force: true })
    try {
      addNode(partial)
    } catch {
      console.error(`the download with micromamba failed: using Node.js ${process.version}`)
      return process.execPath
    }
    renameSync(partial, directory)
  }
  return join(directory, 'bin', 'node')
}
