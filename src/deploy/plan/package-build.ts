/** Reads which build a release package contains, without unpacking or running it. */
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { buildIn, MANIFEST_FILE, type Build } from './manifest.ts'

const BLOCK_BYTES = 512

/** Undefined if the archive is damaged or no release package, which the hosts then report. */
export async function buildOfPackage(file: string): Promise<Build | undefined> {
  try {
    const tar = pipeline(createReadStream(file), createGunzip(), () => undefined)
    for await (const text of filesIn(tar, mayBeManifest)) {
      const build = buildIn(text)
      if (build !== undefined) return build
    }
  } catch {
    // Not an archive, or cut short.
  }
  return undefined
}

/** The archive may have a single top-level directory. */
function mayBeManifest(path: string): boolean {
  return path.replace(/^(\.\/)?([^/]+\/)?/, '') === MANIFEST_FILE
}

/**
 * The contents of the wanted files of a tar archive. The decoder of modern-tar 0.8 can stall when
 * entries are skipped.
 */
async function* filesIn(
  tar: AsyncIterable<Buffer>,
  isWanted: (path: string) => boolean,
): AsyncGenerator<string> {
  let unread = Buffer.alloc(0)
  /** The offset of the next header, which may lie beyond `unread`. */
  let at = 0
  for await (const chunk of tar) {
    unread = Buffer.concat([unread, chunk])
    while (at + BLOCK_BYTES <= unread.length) {
      const field = (start: number, bytes: number): string =>
        unread.toString('latin1', at + start, at + start + bytes).split('\0')[0]!
      const size = parseInt(field(124, 12), 8)
      if (!(size >= 0)) return
      const start = at + BLOCK_BYTES
      // A path that needs the prefix field is too long to be wanted.
      if (field(345, 155) === '' && isWanted(field(0, 100))) {
        if (start + size > unread.length) break
        yield unread.toString('utf8', start, start + size)
      }
      at = start + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES
    }
    const read = Math.min(at, unread.length)
    unread = unread.subarray(read)
    at -= read
  }
}
