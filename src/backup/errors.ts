/** Failures of a backup repository. Failures of the cluster keep their `RingKvError`. */

export type BackupErrorKind =
  /** An option, a location or a key file is invalid. */
  | 'invalid'
  | 'no-repository'
  | 'newer-format'
  | 'wrong-key'
  | 'wrong-cluster'
  /** Another process writes to the repository. */
  | 'locked'
  | 'missing'
  | 'damaged'
  /** The store has no space left. */
  | 'full'
  /** The store rejected a request, and would reject it again. */
  | 'rejected'
  /** The store did not respond, or failed in a way that may pass. */
  | 'unavailable'
  /** The requested moment or keyspace does not exist. */
  | 'not-found'
  /** The state of the target cluster prevents a restore. */
  | 'blocked'
  /** The restored rows differ from those in the repository. */
  | 'mismatch'
  | 'interrupted'

export class BackupError extends Error {
  override readonly name = 'BackupError'
  readonly kind: BackupErrorKind
  /** The damaged file, if the error concerns one. */
  readonly path: string | undefined

  constructor(kind: BackupErrorKind, message: string, path?: string) {
    super(message)
    this.kind = kind
    this.path = path
  }
}

export function isBackupError(error: unknown, ...kinds: BackupErrorKind[]): error is BackupError {
  return error instanceof BackupError && kinds.includes(error.kind)
}

export function damagedFile(path: string, why: string): BackupError {
  return new BackupError('damaged', `${path} is damaged: ${why}`, path)
}
