/**
 * Stalls writes before they enter RocksDB. RocksDB must not stall one itself: a stalled write holds
 * the write queue until a flush ends. If that flush fails on a full disk, the recovery needs the
 * queue, and the two wait for each other forever.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type RocksDB from 'rocksdb-native'
import { FULL_DISK_RETRY_MS } from './file-system.ts'
import type { CallGate } from './rocks-call-gate.ts'

/** Writes wait while this many memtables are full and not flushed. */
const FULL_MEMTABLES_MAX = 2
/** RocksDB's own limit, which the writes in flight do not reach. */
export const NATIVE_MEMTABLES_MAX = 64
const POLL_MS = 5
/** No row has this key, because every key starts with a table byte. */
const UNUSED_KEY = Buffer.alloc(0)

/** Rejects with the error of a failed flush or compaction, unless RocksDB has resumed since. */
export function probeWrite(database: RocksDB): Promise<void> {
  return database.delete(UNUSED_KEY)
}

/** Resolves when RocksDB can take a write at once. Rejects if it fails or is closed meanwhile. */
export async function awaitRoom(database: RocksDB, gate: CallGate): Promise<void> {
  const count = async (name: string): Promise<number> =>
    Number(await database.getProperty(`rocksdb.${name}`))
  for (let waitedMs = POLL_MS; ; waitedMs += POLL_MS) {
    const isFull = (await count('num-immutable-mem-table')) >= FULL_MEMTABLES_MAX
    if (!isFull && (await count('is-write-stopped')) === 0) return
    await sleep(POLL_MS)
    gate.check()
    if (waitedMs % FULL_DISK_RETRY_MS === 0) await probeWrite(database)
  }
}
