/**
 * Runs a benchmark on the Node.js version that the release package ships. The nodes that a
 * benchmark starts use its own executable, so it restarts itself with the right one.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import { addNode, canAddNode, NODE_VERSION } from '../scripts/package/node-runtime.ts'

export const NODE_FLAG = [
  '--node <executable>',
  `the Node.js to run on (default: ${NODE_VERSION}, as in the package; downloaded if necessary)`,
] as const

/**
 * Returns if this process runs on the wanted Node.js. Otherwise it runs the benchmark in a child
 * process, and exits with it.
 * @param chosen the value of `--node`
 */
export async function runOnShippedNode(program: Command, chosen?: string): Promise<void> {
  if (chosen === undefined && process.versions.node === NODE_VERSION) return
  if (chosen !== undefined && !existsSync(chosen)) program.error(`--node: ${chosen} does not exist`)
  const node = realpathSync(chosen ?? downloadedNode(program))
  if (node === realpathSync(process.execPath)) return
  const args = ['--enable-source-maps', ...process.argv.slice(1), '--node', node]
  const child = spawn(node, args, { stdio: 'inherit' })
  process.on('SIGTERM', () => child.kill())
  const [code] = (await once(child, 'exit')) as [number | null]
  process.exit(code ?? 1)
}

/** The Node.js version in use, for a report. */
export function nodeText(): string {
  const isShipped = process.versions.node === NODE_VERSION
  return `Node.js ${process.version} (${isShipped ? 'as in the package' : `the package has ${NODE_VERSION}`})`
}

function downloadedNode(program: Command): string {
  const directory = resolve('.compiled', `node-${NODE_VERSION}`)
  if (!existsSync(directory)) {
    if (!canAddNode()) {
      program.error(
        `downloading Node.js ${NODE_VERSION} needs micromamba: install it, or use --node`,
      )
    }
    process.stderr.write(`downloading Node.js ${NODE_VERSION}\n`)
    const partial = `${directory}.partial`
    rmSync(partial, { recursive: true, force: true })
    addNode(partial)
    renameSync(partial, directory)
  }
  return join(directory, 'bin', 'node')
}
