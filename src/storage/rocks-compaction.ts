/**
 * Manual RocksDB compactions, for ranges of deleted rows and for blob garbage collection
 * (blob-gc.ts).
 */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import RocksDB, { type CompactOptions } from 'rocksdb-native'
import type { BlobDatabase, BlobFile } from './blob-gc.ts'
import { nodeFileSystem } from './node-files.ts'
import type { CallGate } from './rocks-call-gate.ts'

/** Allowance for SSTables that a compaction reads in full although they extend beyond its range. */
const COMPACTION_OVERLAP_BYTES = 256 * 2 ** 20
/** Allowance for the memtables, for which RocksDB reserves disk space during a compaction. */
const COMPACTION_SPARE_BYTES = 256 * 2 ** 20

/**
 * Uses the binding's private `_state`, because its public method mistakes a `Buffer` end key for
 * the options and compacts up to the last key. test/storage/rocks-engine.test.ts fails if `_state`
 * changes.
 */
export async function compactRange(
  database: RocksDB,
  gte: Buffer,
  lt: Buffer,
  options: CompactOptions,
): Promise<void> {
  if (await mayCompact(database, gte, lt)) {
    await database._state.compactRange(database, gte, lt, options)
  }
}

/**
 * Once RocksDB has run out of space, it rejects a compaction whose input is larger than the free
 * space. That status has no message, and the binding crashes the process on it. After any
 * background error, a range is therefore compacted only if its input is certain to fit.
 */
async function mayCompact(database: RocksDB, gte: Buffer, lt: Buffer): Promise<boolean> {
  const numericProperty = async (name: string): Promise<number> =>
    Number(await database.getProperty(`rocksdb.${name}`))
  if ((await numericProperty('background-errors')) === 0) return true
  const all = await numericProperty('live-sst-files-size')
  const inRange = lt.length === 0 ? all : await database.approximateSize(gte, lt)
  // Doubled, because a background compaction may have reserved the same amount.
  const input = 2 * Math.min(all, inRange + COMPACTION_OVERLAP_BYTES)
  return (await nodeFileSystem.freeBytes(database.path)) >= input + COMPACTION_SPARE_BYTES
}

export function blobsOf(database: RocksDB, gate: CallGate): BlobDatabase {
  const { garbageCollectionPolicy, bottommostLevelCompaction } = RocksDB.constants
  const numericProperty = async (name: string): Promise<number> =>
    Number(await gate.run('property', () => database.getProperty(`rocksdb.${name}`)))
  return {
    sizes: async () => ({
      tables: await numericProperty('live-sst-files-size'),
      blobs: await numericProperty('live-blob-file-size'),
      dead: await numericProperty('live-blob-file-garbage-size'),
      blobFiles: await numericProperty('num-blob-files'),
    }),
    files: () => blobFilesIn(database.path),
    freeBytes: () => nodeFileSystem.freeBytes(database.path),
    tableBytes: (gte, lt) => gate.run('approximate size', () => database.approximateSize(gte, lt)),
    moveValues: (gte, lt, share) =>
      gate.run('compact', () =>
        compactRange(database, gte, lt, {
          blobGarbageCollectionPolicy: garbageCollectionPolicy.FORCE,
          blobGarbageCollectionAgeCutoff: share,
          bottommostLevelCompaction: bottommostLevelCompaction.FORCE,
        }),
      ),
  }
}

async function blobFilesIn(path: string): Promise<BlobFile[]> {
  const files: BlobFile[] = []
  for (const name of await readdir(path)) {
    if (!name.endsWith('.blob')) continue
    // RocksDB may have deleted it since.
    const found = await stat(join(path, name)).catch(() => undefined)
    if (found !== undefined) files.push({ number: Number.parseInt(name), bytes: found.size })
  }
  return files.sort((a, b) => a.number - b.number)
}
