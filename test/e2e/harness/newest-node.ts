/**
 * Provides the Node.js version that the release package bundles, whichever runs the tests.
 */
import { join } from 'node:path'
import { canAddNode } from '../../../scripts/package/node-runtime.ts'
import { releasePackage, unpack } from './host-package.ts'

let program: string | undefined

/** Whether that version is available for this machine. */
export const hasNewestNode = canAddNode

/** Returns the absolute path of its executable, which exists until this process exits. */
export function newestNode(): string {
  return (program ??= join(unpack(releasePackage(true), 'node'), 'node', 'bin', 'node'))
}
