/**
 * The S3 settings of a long-running process. They are read for each request, so that another
 * program can rotate the credentials. If it rewrites a file in place, a read can see any prefix of
 * the file.
 */
import { isDeepStrictEqual } from 'node:util'
import { isBackupError } from '../errors.ts'
import type { S3Settings } from './s3-settings.ts'

export class RotatingSettings {
  private readonly find: () => S3Settings
  private readonly notify: (message: string) => void
  /** The settings that the server last accepted, or else the first ones. */
  private known: S3Settings | undefined
  private isUnreadable = false

  constructor(find: () => S3Settings, notify: (message: string) => void) {
    this.find = find
    this.notify = notify
  }

  /** Throws only if the settings have never been valid. */
  current(): S3Settings {
    if (this.known === undefined) return (this.known = this.find())
    try {
      const found = this.find()
      this.isUnreadable = false
      // The endpoint is fixed: a file that is cut off before it would send the data to AWS.
      return { ...this.known, credentials: found.credentials, ca: found.ca || this.known.ca }
    } catch (error) {
      if (!isBackupError(error, 'invalid')) throw error
      if (!this.isUnreadable) this.notify(`keeping the previous S3 settings: ${error.message}`)
      this.isUnreadable = true
      return this.known
    }
  }

  onAccepted(settings: S3Settings): void {
    this.known = settings
  }

  /** Whether a rotation in progress may be the reason that the server denied these settings. */
  isRotating({ credentials }: S3Settings): boolean {
    const differs = (other?: S3Settings) => !isDeepStrictEqual(other?.credentials, credentials)
    return differs(this.known) || differs(this.current()) || this.isUnreadable
  }
}
