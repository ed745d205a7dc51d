/**
 * `revoked.json` in the data directory: the certificates of whose revocation this node has ever
 * heard. A node that starts must know them before it has talked to anybody.
 */
import { timestamp } from '../../base/ids.ts'
import type { RevokedSerial } from '../../net/grpc/revocations.ts'
import { joinPath, readSmallFile, replaceSmallFile } from '../../storage/file-system.ts'
import type { FileSystem } from '../../storage/file-system.ts'

const FORMAT_VERSION = 1
const REVOKED_FILE = 'revoked.json'

/**
 * Those that have not expired. A file that is missing or damaged is as good as an empty one.
 * @param nowMicros since 1970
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

/** Writes one after the other; the last one stays. */
export class RevokedFile {
  private readonly fileSystem: FileSystem
  private readonly directory: string
  private readonly failed: (error: unknown) => void
  private next: readonly RevokedSerial[] | undefined
  private writing: Promise<void> | undefined

  /** @param failed the file is as before; the node goes on */
  constructor(fileSystem: FileSystem, directory: string, failed: (error: unknown) => void) {
    this.fileSystem = fileSystem
    this.directory = directory
    this.failed = failed
  }

  keep(certificates: readonly RevokedSerial[]): void {
    this.next = certificates
    this.writing ??= this.write()
  }

  /** Resolves when everything is written. */
  async close(): Promise<void> {
    await this.writing
  }

  private async write(): Promise<void> {
    while (this.next !== undefined) {
      const fields = { formatVersion: FORMAT_VERSION, certificates: this.next }
      this.next = undefined
      const content = Buffer.from(`${JSON.stringify(fields)}\n`)
      const path = joinPath(this.directory, REVOKED_FILE)
      await replaceSmallFile(this.fileSystem, path, content).catch(this.failed)
    }
    this.writing = undefined
  }
}
