/**
 * Syncs RocksDB's write-ahead log files, and truncates them at their first gap before RocksDB
 * replays them.
 *
 * The binding cannot disable these files. RocksDB's recovery stops at a corrupt
 * record, but it skips zeroed blocks, and continues with the next file when one is short or
 * missing. The database could then contain a shard's applied index without the rows of earlier
 * entries.
 */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader } from '../base/bytes.ts'
import { BatchSequence } from './batch-sequence.ts'
import { errorCodeOf, readSmallFile, type File } from './file-system.ts'
import { nodeFileSystem } from './node-files.ts'
import { scanRecords } from './rocks-log-format.ts'

/** A batch begins with its first sequence number (u64) and its number of operations (u32). */
const BATCH_HEADER_BYTES = 12
/** Tags of the fields that RocksDB writes at the start of a manifest record, if it has them. */
const TAG = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  previousLogNumber: 9,
  minLogNumberToKeep: 10,
  maxColumnFamily: 203,
  databaseId: 8193,
} as const
const LEADING_TAGS: ReadonlySet<number> = new Set(Object.values(TAG))

/** The position of the last flush, according to the manifest. */
interface Flushed {
  /** Write-ahead files with a smaller number are obsolete. */
  logNumber: number
  lastSequence: number
}

interface Truncation {
  readonly path: string
  /** The size to which the file must be truncated. */
  readonly bytes: number
}

/**
 * Leaves a gapless prefix of the unflushed batches. The others are reapplied from the Raft log.
 * @param assertUnlocked throws if a process has the database open, in which case its files must not
 *   be modified
 */
export async function repairWriteAheadFiles(
  directory: string,
  assertUnlocked: () => Promise<void>,
): Promise<void> {
  // The scan runs without the lock, so it is repeated in case the files changed during it.
  for (;;) {
    const truncations = await findTruncations(directory)
    if (truncations.length === 0) return
    await assertUnlocked()
    for (const truncation of truncations) await truncateDurably(truncation)
  }
}

/**
 * Makes every batch durable that RocksDB has written. It passes each to the operating system before
 * the write resolves, and deletes a file only once a table has its rows.
 *
 * The binding's `flushWAL` would not do. If its sync fails, RocksDB rejects all later writes and
 * flushes. It also reports an I/O error after a write has met a full disk.
 */
export async function syncWriteAheadFiles(directory: string): Promise<void> {
  const names = await writeAheadNames(directory, 0)
  const files = names.map((name) => withFile(join(directory, name), (file) => file.sync()))
  await Promise.all([...files, nodeFileSystem.syncDirectory(directory)])
}

/** The files from this number on, oldest first. */
async function writeAheadNames(directory: string, firstNumber: number): Promise<string[]> {
  return (await nodeFileSystem.list(directory))
    .filter((name) => /^\d+\.log$/.test(name) && Number.parseInt(name) >= firstNumber)
    .sort((a, b) => Number.parseInt(a) - Number.parseInt(b))
}

async function findTruncations(directory: string): Promise<Truncation[]> {
  const flushed = await readFlushed(directory)
  // The database is new, or RocksDB will report what is wrong with it.
  if (flushed === undefined) return []
  const names = await writeAheadNames(directory, flushed.logNumber)
  const sequence = new BatchSequence(flushed.lastSequence)
  const follows = (head: Buffer): boolean =>
    head.length >= BATCH_HEADER_BYTES &&
    sequence.accept(Number(head.readBigUInt64LE(0)), head.readUInt32LE(8))
  const truncations: Truncation[] = []
  for (const name of names) {
    await withFile(join(directory, name), async (file) => {
      const bytes = await scanRecords(file, follows)
      if (bytes < (await file.size())) truncations.push({ path: file.path, bytes })
    })
  }
  return truncations
}

async function readFlushed(directory: string): Promise<Flushed | undefined> {
  const current = await readSmallFile(nodeFileSystem, join(directory, 'CURRENT'))
  const manifest = /^MANIFEST-\d+/.exec(current?.toString('latin1') ?? '')?.[0]
  if (manifest === undefined) return undefined
  return withFile(join(directory, manifest), async (file) => {
    const flushed: Flushed = { logNumber: 0, lastSequence: 0 }
    const bytes = await scanRecords(file, (head) => {
      readManifestRecord(head, flushed)
      return true
    })
    return bytes === 0 ? undefined : flushed
  })
}

/** A field is a tag (varint) and either a varint or a string with its length. */
function readManifestRecord(head: Buffer, into: Flushed): void {
  const reader = new ByteReader(head)
  while (reader.remaining > 0) {
    const tag = reader.varint()
    if (!LEADING_TAGS.has(tag)) return
    if (tag === TAG.comparator || tag === TAG.databaseId) {
      reader.bytes()
      continue
    }
    const value = reader.varint()
    if (tag === TAG.logNumber) into.logNumber = Math.max(into.logNumber, value)
    if (tag === TAG.lastSequence) into.lastSequence = Math.max(into.lastSequence, value)
  }
}

/** Undefined if the file does not exist. */
async function withFile<Result>(
  path: string,
  use: (file: File) => Promise<Result>,
): Promise<Result | undefined> {
  const file = await nodeFileSystem.open(path).catch((error: unknown) => {
    if (errorCodeOf(error) !== 'ENOENT') throw error
  })
  if (file === undefined) return undefined
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}

async function truncateDurably({ path, bytes }: Truncation): Promise<void> {
  const file = await open(path, 'r+')
  try {
    await file.truncate(bytes)
    await file.sync()
  } finally {
    await file.close()
  }
}
