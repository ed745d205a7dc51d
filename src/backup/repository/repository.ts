/** An open repository: its descriptor, and checked reads and writes of its files. */
import { createHash, randomBytes } from 'node:crypto'
import { z } from 'zod'
import { printable } from '../../base/printable.ts'
import { BackupError, damagedFile } from '../errors.ts'
import type { Store } from '../store/store.ts'
import type { EncryptionKey } from './encryption-key.ts'
import {
  checkFormat,
  compressBlock,
  decodeFile,
  encodeFile,
  REPOSITORY_FORMAT,
  storedChecksum,
  type FileIdentity,
} from './file-format.ts'
import { DESCRIPTOR_PATH, LOCKS } from './paths.ts'

const DESCRIPTOR = z.object({
  format: z.int().min(1),
  id: z.string().regex(/^[0-9a-f]{16}$/),
  clusterId: z.string(),
  /** Null if the repository is not encrypted. */
  keyId: z.string().nullable(),
  /** The names of the keyspaces that it holds; null = all. */
  keyspaces: z.array(z.string()).nullable(),
})

export type Descriptor = z.infer<typeof DESCRIPTOR>

/** Identifies the exact content of a file. */
export interface FileDigest {
  readonly bytes: number
  readonly sha256: string
}

export class Repository {
  readonly store: Store
  readonly descriptor: Descriptor
  readonly #key: Buffer | undefined

  private constructor(store: Store, descriptor: Descriptor, key: EncryptionKey | undefined) {
    checkKey(store, descriptor, key)
    this.store = store
    this.descriptor = descriptor
    this.#key = key?.forRepository(descriptor.id)
  }

  static async open(store: Store, key: EncryptionKey | undefined): Promise<Repository> {
    return new Repository(store, await readDescriptor(store), key)
  }

  /** Creates a repository in an empty location. */
  static async create(
    store: Store,
    key: EncryptionKey | undefined,
    content: Pick<Descriptor, 'clusterId' | 'keyspaces'>,
  ): Promise<Repository> {
    await checkEmpty(store)
    await checkCreateOnly(store)
    const id = randomBytes(8).toString('hex')
    const fields = { format: REPOSITORY_FORMAT, id, keyId: key?.id ?? null, ...content }
    const text = JSON.stringify({ ...fields, sha256: checksumOf(fields) }, undefined, 2)
    // If another process wins the race, its descriptor is opened.
    await store.create(DESCRIPTOR_PATH, Buffer.from(`${text}\n`))
    return Repository.open(store, key)
  }

  /** Throws if the repository was deleted, unmounted or replaced since it was opened. */
  async checkPresent(): Promise<void> {
    if ((await readDescriptor(this.store)).id === this.descriptor.id) return
    throw new BackupError('no-repository', `${this.store.location} now holds another repository`)
  }

  /** Writes a file of compressed blocks under a path that no other process can choose. */
  async writeBlocks(
    path: string,
    blocks: readonly Buffer[],
    readBack: boolean,
  ): Promise<FileDigest> {
    const file = encodeFile(this.identityOf(path), blocks)
    if (!(await this.create(path, file, readBack))) throw damagedFile(path, 'it already exists')
    return { bytes: file.length, sha256: storedChecksum(file) }
  }

  async readBlocks(path: string, expected?: FileDigest): Promise<Iterable<Buffer>> {
    const file = await this.store.read(path)
    if (file === undefined) throw new BackupError('missing', `${path} is missing`)
    if (expected !== undefined && file.length !== expected.bytes) {
      throw damagedFile(path, `it has ${file.length} bytes instead of ${expected.bytes}`)
    }
    if (expected !== undefined && storedChecksum(file) !== expected.sha256) {
      throw damagedFile(path, 'its checksum differs from the one in its manifest')
    }
    return decodeFile(this.identityOf(path), file)
  }

  /** Writes a JSON document and reads it back. Returns false if the path exists. */
  writeDocument(path: string, document: object, readBack = true): Promise<boolean> {
    const block = compressBlock(Buffer.from(JSON.stringify(document)))
    return this.create(path, encodeFile(this.identityOf(path), [block]), readBack)
  }

  async readDocument<Document>(path: string, schema: z.ZodType<Document>): Promise<Document> {
    const [block = Buffer.alloc(0)] = await this.readBlocks(path)
    return validated(path, schema, parseJson(path, block))
  }

  private async create(path: string, file: Buffer, readBack: boolean): Promise<boolean> {
    if (!(await this.store.create(path, file))) return false
    if (!readBack || (await this.store.read(path))?.equals(file) === true) return true
    await this.store.delete(path)
    throw new BackupError(
      'damaged',
      `${this.store.location} accepted ${path} but does not return the same bytes; check the storage`,
    )
  }

  private identityOf(path: string): FileIdentity {
    return { repository: this.descriptor.id, path, key: this.#key }
  }
}

async function readDescriptor(store: Store): Promise<Descriptor> {
  const file = await store.read(DESCRIPTOR_PATH)
  if (file === undefined) {
    throw new BackupError(
      'no-repository',
      `${store.location} is not a backup repository: it has no ${DESCRIPTOR_PATH}`,
    )
  }
  const path = `${store.location}/${DESCRIPTOR_PATH}`
  const json = parseJson(path, file)
  const { sha256, ...fields } = validated(path, z.record(z.string(), z.unknown()), json)
  // Checked first, because a newer format may have other fields and another checksum.
  checkFormat(store.location, validated(path, DESCRIPTOR.pick({ format: true }), fields).format)
  if (sha256 !== checksumOf(fields)) throw damagedFile(path, 'its checksum is wrong')
  return validated(path, DESCRIPTOR, fields)
}

function checksumOf(fields: object): string {
  return createHash('sha256').update(JSON.stringify(fields)).digest('hex')
}

function parseJson(path: string, bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'))
  } catch {
    throw damagedFile(path, 'it is not valid JSON')
  }
}

export function validated<Document>(
  path: string,
  schema: z.ZodType<Document>,
  json: unknown,
): Document {
  const result = schema.safeParse(json)
  if (result.success) return result.data
  const issue = result.error.issues[0]!
  throw damagedFile(
    path,
    printable([issue.path.join('.'), issue.message].filter(Boolean).join(': ')),
  )
}

function checkKey(
  { location }: Store,
  { keyId }: Descriptor,
  key: EncryptionKey | undefined,
): void {
  if (keyId === (key?.id ?? null)) return
  const problem =
    keyId === null
      ? 'is not encrypted; omit the key file, or use a new repository'
      : key === undefined
        ? `is encrypted with key ${keyId}; pass its file with --key-file`
        : `is encrypted with key ${keyId}, but the key file holds key ${key.id}`
  throw new BackupError('wrong-key', `${location} ${problem}`)
}

async function checkEmpty(store: Store): Promise<void> {
  for await (const { path } of store.list('')) {
    // An interrupted or concurrent creation leaves these.
    if (path.startsWith(DESCRIPTOR_PATH) || path.startsWith(LOCKS)) continue
    throw new BackupError(
      'no-repository',
      `${store.location} is not a backup repository and is not empty: it has ${printable(path)} but no ${DESCRIPTOR_PATH}`,
    )
  }
}

/** Some S3-compatible servers ignore `If-None-Match`, on which locks and manifests rely. */
async function checkCreateOnly(store: Store): Promise<void> {
  const path = `${LOCKS}probe-${randomBytes(8).toString('hex')}`
  await store.create(path, Buffer.from('first'))
  const isOverwritten = await store.create(path, Buffer.from('second'))
  await store.delete(path)
  if (!isOverwritten) return
  throw new BackupError(
    'rejected',
    `${store.location} does not support create-only writes (If-None-Match), which a repository needs`,
  )
}
