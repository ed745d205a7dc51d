/**
 * The fatal errors of the Raft log. Each message states in one line what happened, where, and what
 * to do.
 */
import { messageOf } from '../base/message-of.ts'
import { FatalError } from '../base/errors.ts'

const REBUILD =
  'move its data directory away, start it on an empty one with --join (without --node-id and --members), ' +
  'and remove its old id with kvctl node remove ID --lost; the other nodes still have its data'

/** The error for a log that has lost durable data. */
export function logCorrupt(path: string, offset: number, what: string): FatalError {
  return new FatalError(
    'log-corrupt',
    `Raft log ${path} is damaged at offset ${offset}: ${what}. Acknowledged writes or votes may be lost, so this ` +
      `node must not start on it: ${REBUILD}`,
  )
}

/** The error for an engine that has lost rows whose entries the log has already compacted. */
export function rowsMissing(logDirectory: string, what: string): FatalError {
  return new FatalError(
    'data-directory-unusable',
    `the storage engine next to the Raft log in ${logDirectory} has lost rows: ${what}. Acknowledged writes may be missing, so ` +
      `this node must not start on it: ${REBUILD}`,
  )
}

/** The error for a failed log write, after which the node must not acknowledge anything. */
export function logWriteFailed(path: string, error: unknown): FatalError {
  if (error instanceof FatalError) return error
  return new FatalError(
    'log-write-failed',
    `cannot write the Raft log at ${path}: ${messageOf(error)}; the disk may have lost data, so this process ` +
      'stops and acknowledges nothing more: check the disk, then restart the node',
    { cause: error },
  )
}

export function logFormatUnsupported(path: string, version: number): FatalError {
  return new FatalError(
    'format-unsupported',
    `Raft log ${path} has format ${version}, which this software does not support: run the version that wrote it, or a ` +
      'newer one',
  )
}
