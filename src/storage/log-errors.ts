/**
 * The errors with which the Raft log stops a node. Each text says in one line what happened, where,
 * and what to do.
 */
import { FatalError } from '../base/errors.ts'
import { fileErrorText } from './file-system.ts'

const REBUILD =
  'move its data directory away, and start it on an empty one with --join (without --node-id and --members), ' +
  'and remove its old id with kvctl node remove ID --lost; the other nodes still have its data'

/** The log has lost something that was durable. */
export function logCorrupt(path: string, offset: number, what: string): FatalError {
  return new FatalError(
    'log-corrupt',
    `Raft log ${path} is damaged at offset ${offset}: ${what}. Acknowledged writes or votes may be lost, so this ` +
      `node must not start on it: ${REBUILD}`,
  )
}

/** The engine has lost rows whose entries the log no longer holds. */
export function rowsMissing(logDirectory: string, what: string): FatalError {
  return new FatalError(
    'data-directory-unusable',
    `the engine beside the Raft log in ${logDirectory} has lost rows: ${what}. Acknowledged writes may be missing, so ` +
      `this node must not start on it: ${REBUILD}`,
  )
}

/** The log could not be written, so the node may acknowledge nothing more. */
export function logWriteFailed(path: string, error: unknown): FatalError {
  if (error instanceof FatalError) return error
  return new FatalError(
    'log-write-failed',
    `cannot write the Raft log at ${path}: ${fileErrorText(error)}; the disk may have lost data, so this process ` +
      'stops and acknowledges nothing more: check the disk, then start again',
    { cause: error },
  )
}

export function logFormatUnsupported(path: string, version: number): FatalError {
  return new FatalError(
    'format-unsupported',
    `Raft log ${path} has format ${version}, which this program does not know: run the version that wrote it, or a ` +
      'newer one',
  )
}
