/**
 * Hot reloading of TLS credentials, for processes that outlive their certificates. The files are
 * read again when any of them changes. New credentials are used only when all three files are
 * consistent; until then the last valid ones stay in use, since a server with a mismatched key
 * would reject all clients.
 */
import { unwatchFile, watchFile } from 'node:fs'
import { messageOf } from '../base/message-of.ts'
import type { CredentialFiles, Credentials } from './credentials.ts'

export interface RenewalOptions {
  readonly files: CredentialFiles
  /** Reads the files, and throws if they are inconsistent. */
  readonly read: (files: CredentialFiles) => Credentials
  /** A further check of changed files. They are used once it resolves, and rejected otherwise. */
  readonly verify?: (credentials: Credentials) => Promise<void>
  readonly onRenewed: (credentials: Credentials) => void
  /** Called when the changed files are invalid. The last valid credentials stay in use. */
  readonly onRejected: (reason: string) => void
}

/** The polling interval in milliseconds. File system events would miss replaced symbolic links. */
const POLL_INTERVAL_MS = 2_000

export class RenewedCredentials {
  private readonly options: RenewalOptions
  private latest: Credentials
  private lastRejection = ''
  /** The credentials being verified. A later reload supersedes them. */
  private candidate: Credentials | undefined
  private readonly changed = (): void => this.reload()

  /** Throws like `read` if the initial files are invalid. */
  constructor(options: RenewalOptions) {
    this.options = options
    this.latest = options.read(options.files)
  }

  /** The last valid credentials. */
  get current(): Credentials {
    return this.latest
  }

  /** Why the files were rejected at the last reload; empty if they were not. */
  get rejection(): string {
    return this.lastRejection
  }

  /** Starts polling the files. Does not keep the process alive. */
  watch(): void {
    for (const path of this.paths) {
      watchFile(path, { interval: POLL_INTERVAL_MS, persistent: false }, this.changed)
    }
  }

  /** Reads the files again, whether or not they have changed. */
  reload(): void {
    this.candidate = undefined
    let read: Credentials
    try {
      read = this.options.read(this.options.files)
    } catch (error) {
      this.reject(error)
      return
    }
    const { ca, certificate, key } = this.latest
    const { verify } = this.options
    if (read.ca === ca && read.certificate === certificate && read.key === key) {
      this.lastRejection = ''
    } else if (verify === undefined) {
      this.accept(read)
    } else {
      this.candidate = read
      verify(read).then(
        () => this.candidate === read && this.accept(read),
        (error: unknown) => this.candidate === read && this.reject(error),
      )
    }
  }

  close(): void {
    this.candidate = undefined
    for (const path of this.paths) unwatchFile(path, this.changed)
  }

  private accept(credentials: Credentials): void {
    this.lastRejection = ''
    this.latest = credentials
    this.options.onRenewed(credentials)
  }

  private reject(error: unknown): void {
    const reason = messageOf(error)
    if (reason !== this.lastRejection) this.options.onRejected(reason)
    this.lastRejection = reason
  }

  private get paths(): readonly string[] {
    const { ca, certificate, key } = this.options.files
    return [ca, certificate, key]
  }
}
