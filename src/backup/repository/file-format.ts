/**
 * The container of every file but `repository.json`: compressed blocks, optionally encrypted, and a
 * checksum. See docs/internals/repository.md "Files".
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { BackupError, damagedFile } from '../errors.ts'

/** The format that this release writes, and the newest that it reads. */
export const REPOSITORY_FORMAT = 1

const MAGIC = Buffer.from('RKVB')
const HEADER_BYTES = MAGIC.length + 1
const NONCE_BYTES = 12
const TAG_BYTES = 16
const CHECKSUM_BYTES = 32
const LENGTH_BYTES = 4
/** Bounds the memory that decompression can take. */
const BLOCK_BYTES_MAX = 256 * 2 ** 20

/** What ties a file to its place, so that a moved or foreign file is not accepted. */
export interface FileIdentity {
  readonly repository: string
  readonly path: string
  readonly key: Buffer | undefined
}

export function compressBlock(block: Uint8Array): Buffer {
  // Quality 1 is several times faster than deflate.
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 1,
    // A window of 64 KiB takes about a third less time than the default, for similar sizes.
    [constants.BROTLI_PARAM_LGWIN]: 16,
    [constants.BROTLI_PARAM_SIZE_HINT]: block.length,
  }
  return brotliCompressSync(block, { params })
}

export function encodeFile(identity: FileIdentity, compressed: readonly Buffer[]): Buffer {
  const { key } = identity
  const bodyBytes = compressed.reduce((sum, block) => sum + LENGTH_BYTES + block.length, 0)
  const cipherBytes = key === undefined ? 0 : NONCE_BYTES + TAG_BYTES
  const file = Buffer.allocUnsafe(HEADER_BYTES + cipherBytes + bodyBytes + CHECKSUM_BYTES)
  let offset = file.writeUInt8(REPOSITORY_FORMAT, MAGIC.copy(file))
  const append = (bytes: Buffer): void => void (offset += bytes.copy(file, offset))
  const parts = compressed.flatMap((block) => [lengthOf(block), block])
  if (key === undefined) parts.forEach(append)
  else {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(placeOf(identity))
    append(nonce)
    for (const part of parts) append(cipher.update(part))
    append(cipher.final())
    append(cipher.getAuthTag())
  }
  append(checksumOf(identity, file.subarray(0, offset)))
  return file
}

/** The checksum that a file ends with, in hexadecimal. */
export function storedChecksum(file: Buffer): string {
  return file.subarray(-CHECKSUM_BYTES).toString('hex')
}

/** Checks the whole file, and returns its blocks, which are decompressed one at a time. */
export function decodeFile(identity: FileIdentity, file: Buffer): Iterable<Buffer> {
  const { path, key } = identity
  const content = file.subarray(0, -CHECKSUM_BYTES)
  if (content.length < HEADER_BYTES || !content.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw damagedFile(path, 'it does not start like a backup file')
  }
  if (!checksumOf(identity, content).equals(file.subarray(-CHECKSUM_BYTES))) {
    throw damagedFile(path, 'its checksum is wrong')
  }
  checkFormat(path, content[MAGIC.length]!)
  const body = content.subarray(HEADER_BYTES)
  return blocksOf(path, key === undefined ? body : decrypt(identity, key, body))
}

export function checkFormat(what: string, format: number): void {
  if (format <= REPOSITORY_FORMAT) return
  throw new BackupError(
    'newer-format',
    `${what} has backup format ${format}, and this release reads formats up to ${REPOSITORY_FORMAT}; use a newer release`,
  )
}

function decrypt(identity: FileIdentity, key: Buffer, body: Buffer): Buffer {
  try {
    const nonce = body.subarray(0, NONCE_BYTES)
    const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
    decipher.setAAD(placeOf(identity)).setAuthTag(body.subarray(-TAG_BYTES))
    const plain = decipher.update(body.subarray(NONCE_BYTES, -TAG_BYTES))
    decipher.final()
    return plain
  } catch {
    throw damagedFile(identity.path, 'it was not encrypted with the key of this repository')
  }
}

function* blocksOf(path: string, body: Buffer): Iterable<Buffer> {
  for (let offset = 0; offset < body.length;) {
    let block: Buffer
    try {
      const start = offset + LENGTH_BYTES
      offset = start + body.readUInt32BE(offset)
      block = brotliDecompressSync(body.subarray(start, offset), {
        maxOutputLength: BLOCK_BYTES_MAX,
      })
    } catch {
      throw damagedFile(path, 'a block cannot be decompressed')
    }
    yield block
  }
}

function lengthOf(block: Buffer): Buffer {
  const length = Buffer.allocUnsafe(LENGTH_BYTES)
  length.writeUInt32BE(block.length)
  return length
}

function placeOf({ repository, path }: FileIdentity): Buffer {
  return Buffer.from(`${repository}/${path}\n`)
}

function checksumOf(identity: FileIdentity, content: Buffer): Buffer {
  return createHash('sha256').update(placeOf(identity)).update(content).digest()
}
