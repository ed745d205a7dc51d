/**
 * `revoked.json` in the data directory: the local copy of the certificate revocation list. A
 * starting node needs it before its first connection, when it has no cluster map yet.
 */
import type { Scheduler, Timer } from '../../base/clock.ts'
import { timestamp } from '../../base/ids.ts'
import type { RevokedSerial } from '../../net/grpc/revocations.ts'
import {
  joinPath,
  readSmallFile,
  replaceSmallFile,
  type FileSystem,
} from '../../storage/file-system.ts'

const FORMAT_VERSION = 1
const REVOKED_FILE = 'revoked.json'
const RETRY_MS = 5_000

/**
 * Reads the revoked certificates that have not expired. A missing or corrupt file counts as empty.
 * @param nowMicros Unix time in microseconds
 */
export async function readRevoked(
  fileSystem: FileSystem,
  directory: string,
  nowMicros: number,
): Promise<readonly RevokedSerial[]> {
  const content = await readSmallFile(fileSystem, joinPath(directory, REVOKED_FILE))
  try {
    const stored = JSON.parse(content?.toString('utf8') ?? '') as Record<string, unknown>
    const { formatVersion, certificates } = stored
    if (formatVersion !== FORMAT_VERSION || !Array.isArray(certificates)) return []
    return (certificates as readonly Record<string, unknown>[])
      .map(({ serial, fingerprint, until }) => ({
        serial: String(serial),
        ...(typeof fingerprint === 'string' ? { fingerprint } : {}),
        until: timestamp(Number(until)),
      }))
      .filter(({ until }) => until > nowMicros)
  } catch {
    return []
  }
}

/** Serializes the writes, so that the latest list wins. A failed write is retried. */
export class RevokedFile {
  private readonly fileSystem: FileSystem
  private readonly scheduler: Pick<Scheduler, 'after'>
  private readonly directory: string
  private readonly failed: (error: unknown) => void
  private next: readonly RevokedSerial[] | undefined
  private writing: Promise<void> | undefined
  /** The list of the last write, if that failed. */
  private unwritten: readonly RevokedSerial[] | undefined
  private retry: Timer | undefined

  /**
   * @param failed called once per list that cannot be written; the file is unchanged, and the node
   *   continues
   */
  constructor(
    fileSystem: FileSystem,
    scheduler: Pick<Scheduler, 'after'>,
    directory: string,
    failed: (error: unknown) => void,
  ) {
    this.fileSystem = fileSystem
    this.scheduler = scheduler
    this.directory = directory
    this.failed = failed
  }

  save(certificates: readonly RevokedSerial[]): void {
    this.retry?.cancel()
    this.next = certificates
    this.writing ??= this.write()
  }

  /** Resolves when everything is written, or a last attempt has failed. */
  async close(): Promise<void> {
    await this.writing
    if (this.unwritten !== undefined) this.save(this.unwritten)
    await this.writing
    this.retry?.cancel()
  }

  private async write(): Promise<void> {
    while (this.next !== undefined) {
      const certificates = this.next
      this.next = undefined
      const fields = { formatVersion: FORMAT_VERSION, certificates }
      const content = Buffer.from(`${JSON.stringify(fields)}\n`)
      try {
        await replaceSmallFile(this.fileSystem, joinPath(this.directory, REVOKED_FILE), content)
        this.unwritten = undefined
      } catch (error) {
        if (certificates !== this.unwritten) this.failed(error)
        this.unwritten = certificates
      }
    }
    this.writing = undefined
    const { unwritten } = this
    if (unwritten !== undefined)
      this.retry = this.scheduler.after(RETRY_MS, () => this.save(unwritten))
  }
}
