/** Writes a gzipped tar file as a stream, so that its size is not limited by memory. */
import { open, rm } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { createTarPacker } from 'modern-tar'

/** Adds a file to the archive. Calls may overlap. */
export type AddFile = (name: string, content: string | Uint8Array) => Promise<void>

/**
 * Creates the archive, readable only by its owner, with the files that `fill` adds below
 * `directory`. It never overwrites a file, and leaves none behind if it fails.
 */
export async function writeArchive<Result>(
  path: string,
  directory: string,
  fill: (add: AddFile) => Promise<Result>,
): Promise<Result> {
  const file = await open(path, 'wx', 0o600)
  const { readable, controller } = createTarPacker()
  const written = pipeline(Readable.fromWeb(readable), createGzip(), file.createWriteStream())
  const append: AddFile = async (name, content) => {
    const bytes = typeof content === 'string' ? Buffer.from(content) : content
    const header = { name: `${directory}/${name}`, size: bytes.length, mode: 0o600 }
    const writer = controller.add(header).getWriter()
    await writer.write(bytes)
    await writer.close()
  }
  let last = Promise.resolve()
  const filled = fill((name, content) => (last = last.then(() => append(name, content))))
  try {
    const [result] = await Promise.all([filled.finally(() => controller.finalize()), written])
    return result
  } catch (error) {
    await rm(path, { force: true })
    throw error
  }
}
